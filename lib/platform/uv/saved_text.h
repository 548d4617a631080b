// The encodings in which editors and shells save text.

#ifndef REDLOCK_LIB_PLATFORM_UV_SAVED_TEXT_H
#define REDLOCK_LIB_PLATFORM_UV_SAVED_TEXT_H

#include <string>
#include <string_view>

namespace redlock::platform::uv {

// Removes a leading byte order mark, and converts valid UTF-16 that has one. Returns any other
// bytes unchanged.
[[nodiscard]] std::string to_utf8(std::string_view bytes);

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_SAVED_TEXT_H
