// Escapes text from users and servers for terminals, shells and patterns, and reads parts of it.

#ifndef REDLOCK_TOOLS_TEXT_H
#define REDLOCK_TOOLS_TEXT_H

#include <string>
#include <string_view>
#include <utility>

namespace redlock::tool {

// `bytes` with everything that a terminal might act on, or that is no UTF-8, written as \xNN, and a
// backslash as two. The names of resources and holders, and whatever servers say, go through here.
[[nodiscard]] std::string printable(std::string_view bytes);

// The same for a message of the library, whose own escapes keep their single backslash.
[[nodiscard]] std::string printable_message(std::string_view message);

// Printable text in at most `bytes` bytes, with ".." for what is left out. Most of the rest is the
// end, since similar names usually differ there.
[[nodiscard]] std::string shortened(std::string_view text, std::size_t bytes);

// The first two numbers of a version such as "8.4.1". A missing one is 0.
[[nodiscard]] std::pair<int, int> version_in(std::string_view text) noexcept;

// As one word for a shell, in quotes if it needs them.
[[nodiscard]] std::string shell_word(std::string_view text);

// As a pattern of SCAN or of an ACL that matches just this text.
[[nodiscard]] std::string glob_escaped(std::string_view text);

// Whom a token names: what is behind the "@" in ours, all of it in another library's.
[[nodiscard]] std::string_view holder_in(std::string_view token) noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_TEXT_H
