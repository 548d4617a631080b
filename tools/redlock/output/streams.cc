#include "output/streams.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <string>
#include <system_error>

#include "exit_code.h"
#include "output/message_queue.h"
#include "process/signals.h"

namespace redlock::tool {
namespace {

constexpr std::size_t error_bytes_max = std::size_t{1} << 20;
constexpr std::chrono::seconds error_patience{1};

message_queue& error_queue() {
  // Never destroyed, because a thread of the library may still warn at exit.
  static auto* const queue = new message_queue(STDERR_FILENO, error_bytes_max);
  return *queue;
}

bool write_all(int fd, std::string_view text) noexcept {
  while (!text.empty()) {
    const ssize_t n = ::write(fd, text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return false;
    text.remove_prefix(static_cast<std::size_t>(n));
  }
  return true;
}

}  // namespace

void occupy_standard_descriptors() noexcept {
  for (int fd = 0; fd <= 2; ++fd) {
    if (::fcntl(fd, F_GETFD) != -1 || errno != EBADF) continue;
    // The lowest free descriptor is this one. The wrong way round, so that its use still fails.
    if (::open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY) != fd) ::_exit(exit_code::system);
  }
}

void print(std::string_view text) {
  if (!write_all(STDOUT_FILENO, text)) {
    throw failed(exit_code::output, fmt::format("cannot write to standard output: {}",
                                                std::generic_category().message(errno)));
  }
}

bool await_output(int other) {
  // A descriptor that is not open for writing never has room, and print() reports it.
  if ((::fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) == O_RDONLY) return true;
  std::array<pollfd, 2> both{{{STDOUT_FILENO, POLLOUT, 0}, {other, POLLIN, 0}}};
  if (::poll(both.data(), both.size(), -1) < 0 && errno != EINTR) throw system_failure("poll");
  return both[0].revents != 0;
}

void print_error(std::string_view text) noexcept {
  try {
    error_queue().push(std::string(text));
  } catch (const std::bad_alloc&) {
    // The tool's work matters more than the message.
  }
}

void warn(std::string_view text) noexcept {
  try {
    print_error(fmt::format("redlock: {}\n", text));
  } catch (const std::bad_alloc&) {
    // As in print_error().
  }
}

bool flush_errors() noexcept {
  try {
    return error_queue().flush(error_patience, is_termination_pending);
  } catch (const std::bad_alloc&) {
    return false;
  }
}

}  // namespace redlock::tool
