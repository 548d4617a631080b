// key_text: recognises a private key that was given in place of its file's path, so that no message
// repeats it.

#ifndef REDLOCK_LIB_UTIL_KEY_TEXT_H
#define REDLOCK_LIB_UTIL_KEY_TEXT_H

#include <algorithm>
#include <string>
#include <string_view>

namespace redlock::util {

// True for PEM, DER and JWK, and for a run of base64 or hexadecimal digits that could be a whole
// key. No valid host name is taken for one. An unusual path can be, so do not refuse a path for it.
[[nodiscard]] inline bool looks_like_key(std::string_view text) noexcept {
  for (const std::string_view mark : {"-----BEGIN", "PRIVATE KEY-", "\x02\x01", "\"kty\""}) {
    if (text.find(mark) != text.npos) return true;
  }
  constexpr std::string_view base64 =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  constexpr std::size_t key_bytes_min = 48;  // Ed25519 as DER
  while (!text.empty()) {
    const std::string_view run = text.substr(0, text.find_first_not_of(base64));
    // A path can consist of the same characters, but has slashes and few capitals.
    const auto capitals = std::ranges::count_if(run, [](char c) { return c >= 'A' && c <= 'Z'; });
    if (run.size() >= key_bytes_min * 4 / 3 && 5 * capitals >= std::ssize(run)) return true;
    if (run.size() >= key_bytes_min * 2 && run.find('/') == run.npos) return true;
    text.remove_prefix(std::min(run.size() + 1, text.size()));
  }
  return false;
}

// Returns the path as a message may show it.
[[nodiscard]] inline std::string shown_path(const std::string& path) {
  return looks_like_key(path) ? "(not shown, since it looks like a key instead of a path)" : path;
}

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_KEY_TEXT_H
