#include "protocol/stored_format.h"

#include <array>
#include <charconv>
#include <cstring>
#include <limits>

#include "core/safety/types.h"
#include "protocol/wire.h"
#include "redlock/options.h"
#include "util/text.h"

namespace redlock::protocol {
namespace {

constexpr std::size_t half_digits = base_digits / 2;

void write_hexadecimal(char* at, const core::operation_id& id) noexcept {
  static constexpr auto pairs = [] {
    constexpr std::string_view digit = "0123456789abcdef";
    std::array<std::array<char, 2>, 256> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = {digit[i / 16], digit[i % 16]};
    return all;
  }();
  for (const std::uint64_t half : id) {
    for (int shift = 56; shift >= 0; shift -= 8, at += 2)
      std::memcpy(at, pairs[(half >> shift) & 255U].data(), 2);
  }
}

bool is_all_of(std::string_view text, std::string_view allowed) noexcept {
  return text.find_first_not_of(allowed) == std::string_view::npos;
}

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

std::string internal_key(std::string_view tag, std::string_view name) {
  return std::string(internal_prefix).append(tag).append(name);
}

std::string proposal_key(const std::string& marker) { return marker + "-proposal"; }

std::string identity_text(const identity& who, std::uint64_t epoch) {
  return who.run_id + ' ' + who.replid + ' ' + std::to_string(epoch);
}

no_vote_reason usual_cause(std::uint64_t evicted) noexcept {
  return evicted > 0 ? no_vote_reason::evicted : no_vote_reason::flushed;
}

}  // namespace

// ---- Key names ----

std::string queue_key(std::string_view lock_key) {
  return std::string(queue_prefix).append(lock_key);
}
std::string fence_key(std::string_view lock_key) {
  return std::string(fence_prefix).append(lock_key);
}
std::string promotion_record_key() { return internal_key({}, "promotion"); }

std::optional<core::milliseconds> read_promotion_time(std::string_view record) {
  const auto time = util::number_in<std::uint64_t>(record.substr(record.rfind(' ') + 1));
  if (!time) return {};
  constexpr std::uint64_t time_max = std::numeric_limits<std::int64_t>::max();
  return core::milliseconds{static_cast<std::int64_t>(std::min(*time, time_max))};
}

std::string probe_key(const core::operation_id& random) {
  return internal_key({}, "probe:") + hexadecimal(random);
}
std::string marker_key(std::string_view tag) { return internal_key(tag, "owner"); }
std::string stamp_key(std::string_view tag, int database) {
  return internal_key(tag, "db") + std::to_string(database);
}
std::string shortest_guard_key(std::string_view tag) { return internal_key(tag, "shortest-guard"); }
std::string longest_ttl_key(std::string_view tag) { return internal_key(tag, "longest-ttl"); }

// ---- Tokens ----

std::string hexadecimal(const core::operation_id& id) {
  std::string text;
  text.reserve(base_digits);
  append_hexadecimal(text, id);
  return text;
}

void append_hexadecimal(std::string& to, const core::operation_id& id) {
  std::array<char, base_digits> text;
  write_hexadecimal(text.data(), id);
  to.append(text.data(), text.size());
}

[[gnu::flatten]] void append_token(std::string& to, const token_parts& parts) {
  std::array<char, base_digits + 12> text;  // ten digits between '.' and '@'
  write_hexadecimal(text.data(), parts.base);
  text[base_digits] = '.';
  char* end = std::to_chars(&text[base_digits + 1], &text.back(), parts.attempt).ptr;
  *end++ = '@';
  to.append(text.data(), static_cast<std::size_t>(end - text.data())).append(parts.client_name);
}

bool has_token_form(std::string_view text) noexcept {
  const std::size_t at = text.find('@');
  if (at == std::string_view::npos || at < base_digits + 2 || text[base_digits] != '.')
    return false;
  return is_all_of(text.substr(0, base_digits), "0123456789abcdef") &&
         is_all_of(text.substr(base_digits + 1, at - base_digits - 1), "0123456789");
}

std::optional<token_parts> parse_token(std::string_view text) noexcept {
  if (!has_token_form(text)) return {};
  const std::size_t at = text.find('@');
  const std::string_view base = text.substr(0, base_digits);
  const std::string_view attempt = text.substr(base_digits + 1, at - base_digits - 1);

  token_parts parts;
  parts.client_name = text.substr(at + 1);
  if (parts.client_name.empty() || parts.client_name.size() > client_name_bytes_max) return {};
  for (std::size_t half = 0; half < parts.base.size(); ++half) {
    const auto n = util::number_in<std::uint64_t, 16>(base.substr(half * half_digits, half_digits));
    if (!n) return {};
    parts.base.at(half) = *n;
  }
  const auto k = util::number_in<core::attempt_id>(attempt);
  if (attempt.starts_with('0') || !k) return {};
  parts.attempt = *k;
  return parts;
}

// ---- Hash entries ----

std::optional<hash_entry> split_hash_entry(std::string_view value) noexcept {
  const std::size_t deadline_end = value.find(' ');
  if (deadline_end == value.npos) return {};
  const std::size_t mode_end = value.find(' ', deadline_end + 1);
  if (mode_end == value.npos) return {};
  const hash_entry entry{.deadline = value.substr(0, deadline_end),
                         .mode = value.substr(deadline_end + 1, mode_end - deadline_end - 1),
                         .token = value.substr(mode_end + 1)};
  if (entry.deadline.empty() || !is_all_of(entry.deadline, "0123456789") || entry.mode.empty())
    return {};
  return entry;
}

// ---- Queue entries ----

void append_waiter_hints(std::string& to, std::uint64_t since, std::string_view client_name) {
  append_digits(to, since, since_digits);
  for (const char byte : client_name) append_digits(to, static_cast<unsigned char>(byte), 2);
}

std::optional<queue_entry> parse_queue_entry(std::string_view text) {
  const std::string_view first = util::take_word(text, ' ');
  std::string_view channel = util::take_word(text, ' ');
  if (first.size() < base_digits || first.find_first_not_of(entry_digits) != first.npos) return {};
  // Skip the voter's hash tag.
  if (channel.starts_with('{')) channel.remove_prefix(channel.find('}') + 1);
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

// ---- Markers ----

std::optional<core::marker> read_marker(std::string_view value) noexcept {
  const std::string_view run_id = util::take_word(value, ' ');
  const std::string_view replid = util::take_word(value, ' ');
  const auto epoch = util::number_in<std::uint64_t>(util::take_word(value, ' '));
  const auto written = util::number_in<std::int64_t>(value);
  if (!epoch || !written || value.starts_with('-')) return {};
  return core::marker{{core::hash_of(run_id), core::hash_of(replid), *epoch},
                      core::milliseconds{*written}};
}

void append_write_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, core::milliseconds wait) {
  append_command(out, {"EVAL", script_text::write_marker, "2", key, proposal_key(key),
                       identity_text(who, epoch), std::to_string(wait.count())});
}

void append_carry_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, const core::marker& old,
                         core::milliseconds deadline) {
  append_command(out, {"EVAL", script_text::carry_marker, "2", key, proposal_key(key),
                       identity_text(who, epoch), std::to_string(old.of.epoch),
                       std::to_string(old.written.count()), std::to_string(deadline.count())});
}

// ---- Stamps ----

std::optional<core::stamp> read_stamp(std::string_view value) noexcept {
  const auto since = util::number_in<std::int64_t>(util::take_word(value, ' '));
  const auto evicted = util::number_in<std::uint64_t>(util::take_word(value, ' '));
  if (!since || *since < 0 || !evicted) return {};
  return core::stamp{core::milliseconds{*since}, *evicted,
                     value == "evicted"   ? no_vote_reason::evicted
                     : value == "flushed" ? no_vote_reason::flushed
                                          : usual_cause(*evicted)};
}

bool is_candidate_stamp(std::string_view value) noexcept {
  util::take_word(value, ' ');
  util::take_word(value, ' ');
  return util::number_in<std::uint32_t>(value).has_value();
}

void append_write_stamp(std::string& out, const std::string& key, std::string_view old,
                        const core::stamp& next, stamp_time since) {
  constexpr std::array words{"now", "candidate", "backdated"};
  std::string fields = std::to_string(next.evicted);
  if (since == stamp_time::now && next.cause != usual_cause(next.evicted))
    fields += next.cause == no_vote_reason::evicted ? " evicted" : " flushed";
  append_command(out, {"EVAL", script_text::write_stamp, "1", key, old, fields,
                       words.at(static_cast<std::size_t>(since))});
}

std::string trace_script(int database) {
  return "return 'redlock db" + std::to_string(database) + "'";
}

}  // namespace redlock::protocol
