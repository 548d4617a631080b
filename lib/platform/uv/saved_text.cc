// The conversion from UTF-16.

#include "platform/uv/saved_text.h"

#include <filesystem>
#include <optional>
#include <stdexcept>

#include "util/user_input.h"

namespace redlock::platform::uv {
namespace {

std::optional<std::string> from_utf16(std::string_view bytes, bool is_big_endian) {
  if (bytes.size() % 2 != 0) return {};
  std::u16string units;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    const unsigned first = static_cast<unsigned char>(bytes[i]);
    const unsigned second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(is_big_endian ? first << 8 | second : second << 8 | first);
  }
  try {
    // This is the standard library's only conversion that is not deprecated, and it opens no file.
    // iconv would need a module that static programs and minimal containers lack.
    return std::filesystem::path(units).string();
  } catch (const std::runtime_error&) {
    return {};
  }
}

}  // namespace

std::string to_utf8(std::string_view bytes) {
  const bool is_big_endian = bytes.starts_with("\xFE\xFF");
  if (is_big_endian || bytes.starts_with("\xFF\xFE")) {
    if (const auto text = from_utf16(bytes.substr(2), is_big_endian)) return *text;
  }
  if (bytes.starts_with(util::byte_order_mark)) bytes.remove_prefix(util::byte_order_mark.size());
  return std::string(bytes);
}

}  // namespace redlock::platform::uv
