// The credentials and TLS settings of masters and of Sentinels.

#ifndef REDLOCK_LIB_API_CONFIG_ACCESS_H
#define REDLOCK_LIB_API_CONFIG_ACCESS_H

#include <string>

#include "client/settings.h"
#include "redlock/result.h"

namespace redlock::detail {

[[nodiscard]] result<void> check_access(const options& o);

// REQUIRES: check_access() has passed.
[[nodiscard]] client::access_settings access_to_masters(const options& o);
[[nodiscard]] client::access_settings access_to_sentinels(const options& o);

// Returns the first line of the file, without its end. Throws std::runtime_error with a message
// that names the file and contains nothing of its text. Blocks like
// platform::uv::read_input_file().
[[nodiscard]] std::string read_password(const std::string& path);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_CONFIG_ACCESS_H
