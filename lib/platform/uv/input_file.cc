// The text of a pipe is kept per process, because all lock_managers and connections need it.

#include "platform/uv/input_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>

#include "platform/uv/process_gate.h"
#include "platform/uv/saved_text.h"
#include "platform/uv/system_calls.h"

namespace redlock::platform::uv {
namespace {

using file_status = struct stat;

constexpr std::size_t file_bytes_max = std::size_t{16} << 20;
constexpr std::size_t remembered_pipes_max = 64;
constexpr int new_writer_timeout_ms = 250;

[[noreturn]] void throw_file_error(int error) {
  throw std::system_error(error, std::generic_category());
}

class open_file {
 public:
  open_file(const std::string& path, int flags) {
    while ((fd_ = ::open(path.c_str(), flags | O_CLOEXEC | O_NOCTTY)) < 0) {
      if (errno != EINTR) throw cannot_open(errno, std::generic_category());
    }
  }
  open_file(const open_file&) = delete;
  open_file& operator=(const open_file&) = delete;
  ~open_file() { ::close(fd_); }

  // Returns nothing only with O_NONBLOCK, if the writer stays silent.
  std::optional<std::string> read(file_extent extent) const {
    std::string text;
    std::array<char, 16384> buffer{};
    while (text.size() <= file_bytes_max) {
      // A pipe delivers its text once, so its other readers must wait for this one.
      // NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection)
      const ssize_t count = ::read(fd_, buffer.data(), buffer.size());
      if (count == 0) return text;
      if (count > 0) {
        const std::string_view part(buffer.data(), static_cast<std::size_t>(count));
        text += part;
        if (extent == file_extent::first_line && part.contains('\n')) return text;
      } else if (errno == EAGAIN) {
        pollfd readable{.fd = fd_, .events = POLLIN, .revents = 0};
        if (::poll(&readable, 1, new_writer_timeout_ms) == 0) return {};
      } else if (errno != EINTR) {
        throw_file_error(errno);
      }
    }
    throw_file_error(EFBIG);
  }

 private:
  int fd_ = -1;
};

// A pipe or terminal, and the text that it delivered last. Thread safety: any thread.
class remembered_pipe {
 public:
  remembered_pipe(const std::string& path, const file_status& status)
      : path_(path),
        status_(status),
        expects_writers_(S_ISFIFO(status.st_mode) && is_named_pipe(path)),
        pin_(expects_writers_ ? pin_named_pipe(path) : -1) {}
  remembered_pipe(const remembered_pipe&) = delete;
  remembered_pipe& operator=(const remembered_pipe&) = delete;
  ~remembered_pipe() {
    if (pin_ >= 0) ::close(pin_);
  }

  // Without a status the path is gone, as when a script removes its pipe after writing to it.
  bool matches(const std::string& path, const file_status* status) const {
    if (status == nullptr) return path == path_;
    return status->st_dev == status_.st_dev && status->st_ino == status_.st_ino;
  }

  std::string read(const std::string& path, file_extent extent) {
    const std::lock_guard lock(*mutex_);
    if (text_.empty()) {
      set_text(*open_file(path, O_RDONLY).read(extent));
    } else if (expects_writers_) {
      refresh(path, extent);
    }
    return text_;
  }

  // A thread that waited for a writer during a fork() holds the mutex in the child for ever.
  void renew_mutex_in_child() {
    if (process_ == ::getpid()) return;
    process_ = ::getpid();
    [[maybe_unused]] const std::mutex* const abandoned = mutex_.release();
    mutex_ = std::make_unique<std::mutex>();
  }

 private:
  void set_text(std::string text) {
    const process_gate gate(gate_section::setup);
    text_ = std::move(text);
  }

  void refresh(const std::string& path, file_extent extent) {
    try {
      const auto fresh = open_file(path, O_RDONLY | O_NONBLOCK).read(extent);
      if (fresh && !fresh->empty()) set_text(*fresh);
      // A writer that merely keeps the pipe open must not delay every connection.
      expects_writers_ = fresh.has_value();
    } catch (const std::system_error&) {
      // The pipe was removed; its text still applies.
    }
  }

  const std::string path_;
  const file_status status_;
  pid_t process_ = ::getpid();
  std::unique_ptr<std::mutex> mutex_ = std::make_unique<std::mutex>();
  std::string text_;
  bool expects_writers_;
  const int pin_;  // keeps the inode number from being reused by another pipe
};

// Returns null for a missing path that never was a pipe.
std::shared_ptr<remembered_pipe> pipe_at(const std::string& path, const file_status* status) {
  struct registry {
    std::mutex mutex;
    std::deque<std::shared_ptr<remembered_pipe>> pipes;
  };
  const process_gate gate(gate_section::setup);
  static auto* const all = new registry;  // never destroyed: readers may still run at exit
  const std::lock_guard lock(all->mutex);
  for (const auto& known : all->pipes) {
    if (!known->matches(path, status)) continue;
    known->renew_mutex_in_child();
    return known;
  }
  if (status == nullptr) return nullptr;
  if (all->pipes.size() == remembered_pipes_max) all->pipes.pop_back();
  return all->pipes.emplace_front(std::make_shared<remembered_pipe>(path, *status));
}

}  // namespace

std::string read_input_file(const std::string& path, file_extent extent) {
  file_status status{};
  const bool exists = ::stat(path.c_str(), &status) == 0;
  if (!exists || S_ISFIFO(status.st_mode) || S_ISCHR(status.st_mode)) {
    if (const auto source = pipe_at(path, exists ? &status : nullptr)) {
      return to_utf8(source->read(path, extent));
    }
  }
  return to_utf8(*open_file(path, O_RDONLY).read(extent));
}

}  // namespace redlock::platform::uv
