// Reads a password from a file.

#ifndef REDLOCK_LIB_API_CONFIG_PASSWORD_FILE_H
#define REDLOCK_LIB_API_CONFIG_PASSWORD_FILE_H

#include <string>

namespace redlock::detail {

// Returns the first line of the file, without its end. Throws std::runtime_error with a message
// that names the file and contains nothing of its text. Blocks like
// platform::uv::read_input_file().
[[nodiscard]] std::string read_password(const std::string& path);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_PASSWORD_FILE_H
