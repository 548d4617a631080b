#include "protocol/queue_entry.h"

#include "protocol/token.h"
#include "redlock/options.h"
#include "util/number.h"
#include "util/words.h"

namespace redlock::protocol {
namespace {

constexpr std::string_view entry_digits = "0123456789abcdef";
constexpr std::size_t since_digits = since_bits / 4;

void append_digits(std::string& to, std::uint64_t number, std::size_t count) {
  while (count-- > 0) to += entry_digits[(number >> (4 * count)) & 15U];
}

// REQUIRES: `hints` has only hexadecimal digits.
void read_waiter_hints(std::string_view hints, queue_entry& to) {
  if (hints.size() <= since_digits || hints.size() % 2 != 0 ||
      hints.size() > since_digits + 2 * client_name_bytes_max) {
    return;
  }
  const auto number_at = [hints](std::size_t at, std::size_t count) {
    return util::number_in<std::int64_t, 16>(hints.substr(at, count)).value_or(0);
  };
  to.since = core::milliseconds{number_at(0, since_digits)};
  for (std::size_t at = since_digits; at < hints.size(); at += 2) {
    to.client_name += static_cast<char>(number_at(at, 2));
  }
}

}  // namespace

void append_waiter_hints(std::string& to, std::uint64_t since, std::string_view client_name) {
  append_digits(to, since, since_digits);
  for (const char byte : client_name) append_digits(to, static_cast<unsigned char>(byte), 2);
}

std::optional<queue_entry> parse_queue_entry(std::string_view text) {
  const std::string_view first = util::take_word(text, ' ');
  std::string_view channel = util::take_word(text, ' ');
  if (first.size() < base_digits || first.find_first_not_of(entry_digits) != first.npos) return {};
  if (channel.starts_with('{')) channel.remove_prefix(channel.find('}') + 1);  // a vote's hash tag
  if (channel.empty()) return {};

  queue_entry entry{.manager = std::string(channel), .is_shared = text == "r"};
  if (text.starts_with('p')) {
    entry.permits = util::number_in<std::uint32_t>(text.substr(1)).value_or(0);
  }
  read_waiter_hints(first.substr(base_digits), entry);
  if (channel == "0") {
    entry.manager.append(1, ' ').append(entry.since ? std::string_view(entry.client_name) : first);
  }
  return entry;
}

}  // namespace redlock::protocol
