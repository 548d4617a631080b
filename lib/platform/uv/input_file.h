// Reads password and certificate files, which may be pipes.

#ifndef REDLOCK_LIB_PLATFORM_UV_INPUT_FILE_H
#define REDLOCK_LIB_PLATFORM_UV_INPUT_FILE_H

#include <cstdint>
#include <string>
#include <system_error>

namespace redlock::platform::uv {

// `first_line` may return more than one line, but does not wait for more.
enum class file_extent : std::uint8_t { first_line, all };

class cannot_open final : public std::system_error {
 public:
  using std::system_error::system_error;
};

// Returns the file's text as to_utf8() converts it. A regular file is read on every call. A pipe or
// terminal delivers its text only once, so the process remembers it; a new writer of a named pipe
// replaces that text.
//
// Blocks as long as the file system or a pipe's first writer does. Throws cannot_open, or
// std::system_error if reading fails or gives more than 16 MiB. Thread safety: any thread.
[[nodiscard]] std::string read_input_file(const std::string& path, file_extent extent);

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_INPUT_FILE_H
