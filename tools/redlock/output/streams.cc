#include "output/streams.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "exit_code.h"

namespace redlock::tool {
namespace {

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

bool print_error(std::string_view text) noexcept { return write_all(STDERR_FILENO, text); }

bool warn(std::string_view text) noexcept {
  try {
    return print_error(fmt::format("redlock: {}\n", text));
  } catch (const std::bad_alloc&) {
    return false;
  }
}

}  // namespace redlock::tool
