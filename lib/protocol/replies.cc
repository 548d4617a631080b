#include "protocol/replies.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <array>

#include "protocol/errors.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"
#include "util/text.h"

namespace redlock::protocol {
namespace {

// Caps a key's TTL. Another program's key may last for centuries, which would overflow the core's
// nanoseconds.
constexpr std::int64_t left_max = std::chrono::milliseconds(std::chrono::hours(24 * 365)).count();
// The year 2200, in microseconds. A later clock reading is rejected, to prevent an overflow.
constexpr std::uint64_t shown_max = 7'258'118'400'000'000;

std::uint32_t count_of(std::int64_t waiting) noexcept {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(waiting, 0, 1'000'000));
}

// Reads a refusal: the holder's token, and the key's TTL in milliseconds.
std::optional<node_reply> read_holder(const redisReply& holder, const redisReply& left) noexcept {
  if (holder.type != REDIS_REPLY_STRING || left.type != REDIS_REPLY_INTEGER) return {};
  if (left.integer == -1) {
    return node_reply{.answer = answer::foreign, .text = "a key without expiry"};
  }
  if (left.integer < 0) return {};
  if (is_reservation(text_of(holder)))
    return node_reply{.answer = answer::refused, .is_reserved = true};
  return node_reply{.answer = answer::refused,
                    .text = text_of(holder),
                    .key_left = core::milliseconds{std::min<std::int64_t>(left.integer, left_max)}};
}

// Reads a list with a 1 for each free permit, and a 0 for each other one.
std::optional<core::permit_set> read_free_permits(const redisReply& list) noexcept {
  const std::string_view text = text_of(list);
  if (list.type != REDIS_REPLY_STRING || text.size() > permits_max) return {};
  core::permit_set free = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '1') free |= core::bit_of(static_cast<core::permit_id>(i + 1));
  }
  return free;
}

// Reads the owners that follow the first five elements of a refusal. Returns false if one is not a
// string.
bool read_owners(const redisReply& reply, node_reply& read) noexcept {
  if (reply.elements <= 5) return true;
  read.owners = std::span(reply.element, reply.elements).subspan(5);
  return std::ranges::all_of(read.owners,
                             [](const redisReply* one) { return one->type == REDIS_REPLY_STRING; });
}

std::optional<node_reply> read_acquired(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_INTEGER && reply.integer == 1) {
    return node_reply{.answer = answer::yes};
  }
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements < 2) return {};
  std::optional<node_reply> read = read_holder(*reply.element[0], *reply.element[1]);
  if (!read || reply.elements == 2) return read;
  const redisReply& how = *reply.element[2];
  if (how.type != REDIS_REPLY_INTEGER || how.integer < 0 || how.integer > 2) return {};
  read->is_shared = how.integer > 0;
  read->would_deadlock = how.integer == 2;
  if (reply.elements >= 4) {
    const auto free = read_free_permits(*reply.element[3]);
    if (!free) return {};
    read->free_permits = *free;
  }
  if (reply.elements >= 5) {
    if (reply.element[4]->type != REDIS_REPLY_STRING) return {};
    read->permit_holder = text_of(*reply.element[4]);
    read->is_reserved = read->is_reserved || is_reservation(read->permit_holder);
  }
  return read_owners(reply, *read) ? read : std::nullopt;
}

// Reads the reply for a key without our token: 0 if the key is missing, or else its holder.
std::optional<node_reply> read_other(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_STRING) {
    return node_reply{.answer = answer::foreign, .text = text_of(reply)};
  }
  if (reply.type != REDIS_REPLY_INTEGER || reply.integer != 0) return {};
  return node_reply{.answer = answer::absent};
}

std::optional<node_reply> read_renewed(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_INTEGER && reply.integer == 1) {
    return node_reply{.answer = answer::yes};
  }
  return read_other(reply);
}

// Reads the yes of a fenced lock, which is the counter's value where a plain lock returns 1.
std::optional<node_reply> read_numbered(const redisReply& reply) noexcept {
  if (reply.type != REDIS_REPLY_INTEGER || reply.integer <= 0) return {};
  return node_reply{.answer = answer::yes, .fence = static_cast<std::uint64_t>(reply.integer)};
}

std::optional<node_reply> read_released(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_INTEGER && reply.integer >= 0) {
    return node_reply{.answer = answer::yes, .waiting = count_of(reply.integer)};
  }
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements != 2) return {};
  const redisReply& waiting = *reply.element[1];
  if (waiting.type != REDIS_REPLY_INTEGER || waiting.integer < 0) return {};
  std::optional<node_reply> read = read_other(*reply.element[0]);
  if (read) read->waiting = count_of(waiting.integer);
  return read;
}

std::optional<node_reply> read_joined(const redisReply& reply) noexcept {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements < 4) return {};
  const redisReply& before = *reply.element[0];
  const redisReply& bits = *reply.element[3];
  if (before.type != REDIS_REPLY_INTEGER || before.integer < 0) return {};
  if (bits.type != REDIS_REPLY_INTEGER || bits.integer < 0 || bits.integer > 3) return {};
  const bool held = reply.element[1]->type == REDIS_REPLY_STRING;
  std::optional<node_reply> read =
      held ? read_holder(*reply.element[1], *reply.element[2]) : read_other(*reply.element[1]);
  if (!read) return {};
  read->waiting = count_of(before.integer);
  read->is_shared = held && (bits.integer & 1) != 0;
  read->was_queued = (bits.integer & 2) != 0;
  if (reply.elements == 4) return read;
  const auto free = read_free_permits(*reply.element[4]);
  read->free_permits = free.value_or(0);
  return free && read_owners(reply, *read) ? read : std::nullopt;
}

// "deadline mode token"; see docs/internals/storage.md. A flag or reservation gets no token.
std::optional<lock_holder> read_hash_entry(std::string_view field, std::string_view value,
                                           core::milliseconds node_time) {
  const std::optional<hash_entry> entry = split_hash_entry(value);
  if (!entry) return {};
  const auto deadline = util::number_in<std::int64_t>(entry->deadline);
  const std::string_view permits = entry->mode.substr(1);  // "10" of "p10"
  if (!deadline || permits.find_first_not_of("0123456789") != permits.npos) return {};
  return lock_holder{.token = entry->is_holder() ? std::string(entry->token) : std::string(),
                     .owner = std::string(field.substr(std::min(base_digits, field.size()))),
                     .shared = entry->mode.starts_with('r'),
                     .permits = util::number_in<std::uint32_t>(permits).value_or(0),
                     .ttl = core::milliseconds{*deadline} - node_time};
}

}  // namespace

std::optional<node_reply> read_reply(script what, const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_ERROR) {
    if (is_wrong_type(text_of(reply))) {
      return node_reply{.answer = answer::foreign, .text = "a key of another type"};
    }
    return node_reply{.answer = classify_error(text_of(reply)),
                      .text = plain_error(text_of(reply))};
  }
  switch (what) {
    case script::acquire:
      return read_acquired(reply);
    case script::renew:
      return read_renewed(reply);
    case script::acquire_fenced:
    case script::acquire_entry:
      if (const auto numbered = read_numbered(reply)) return numbered;
      return reply.type == REDIS_REPLY_ARRAY ? read_acquired(reply) : std::nullopt;
    case script::renew_fenced:
    case script::renew_entry:
      if (const auto numbered = read_numbered(reply)) return numbered;
      return read_other(reply);
    case script::release:
    case script::release_entry:
      return read_released(reply);
    case script::join:
      return read_joined(reply);
    case script::leave:
    case script::probe:
      if (reply.type != REDIS_REPLY_INTEGER || reply.integer != 1) return {};
      return node_reply{.answer = answer::yes};
  }
  return {};
}

std::optional<node_reply> read_inspect(std::int64_t left, const redisReply& value) noexcept {
  const core::milliseconds key_left{left};
  if (value.type == REDIS_REPLY_ERROR) {
    const std::string_view error = text_of(value);
    if (!is_wrong_type(error)) {
      return node_reply{.answer = classify_error(error), .text = error};
    }
    return node_reply{.answer = answer::foreign,
                      .text = "a key of another type",
                      .key_left = key_left,
                      .is_other_type = true};
  }
  if (value.type == REDIS_REPLY_ARRAY) {
    return node_reply{.answer = answer::yes, .key_left = key_left, .holders = &value};
  }
  if (value.type != REDIS_REPLY_STRING) return {};
  const std::string_view text = text_of(value);
  if (left == -2) return node_reply{.answer = answer::absent};
  // A token that has lost its expiry can still be renewed and released.
  if (left == -1 && !parse_token(text)) {
    return node_reply{
        .answer = answer::foreign, .text = "a key without expiry", .key_left = key_left};
  }
  if (is_reservation(text)) {
    return node_reply{.answer = answer::absent, .key_left = key_left, .is_reserved = true};
  }
  return node_reply{.answer = answer::yes, .text = text, .key_left = key_left};
}

node_reply read_queue(const redisReply& reply) noexcept {
  if (reply.type == REDIS_REPLY_STRING) return {.answer = answer::yes, .text = text_of(reply)};
  if (reply.type != REDIS_REPLY_INTEGER) return {.answer = answer::error};
  return {.answer = answer::yes, .waiting = count_of(reply.integer)};
}

void inspect_prelude::on_key_left(const redisReply& reply) noexcept {
  key_left_ = reply.type == REDIS_REPLY_INTEGER ? std::optional(reply.integer) : std::nullopt;
  value_.reset();
}

void inspect_prelude::on_value(const redisReply& reply) {
  if (reply.type == REDIS_REPLY_STRING) value_ = text_of(reply);
}

void inspect_prelude::on_counter(const redisReply& reply) noexcept {
  const bool is_text = reply.type == REDIS_REPLY_STRING;
  counter_ = is_text ? util::number_in<std::uint64_t>(text_of(reply)).value_or(0) : 0;
  // A fence is always below 2^53, so another program wrote this (F1).
  if (counter_ >= std::uint64_t{1} << 53) counter_ = 0;
}

std::optional<node_reply> inspect_prelude::read(const redisReply& last) const noexcept {
  // Only PTTL tells a missing key from an empty value.
  if (!key_left_ && last.type == REDIS_REPLY_STRING && text_of(last).empty()) {
    return node_reply{.answer = answer::error, .text = "PTTL failed"};
  }
  std::optional<node_reply> found = read_inspect(key_left_.value_or(0), last);
  if (found && last.type == REDIS_REPLY_STRING && value_ == text_of(last)) found->fence = counter_;
  return found;
}

hash_contents read_hash(const redisReply& reply, core::milliseconds node_time) {
  hash_contents found;
  std::vector<lock_holder>& all = found.holders;
  for (std::size_t i = 0; i + 1 < reply.elements; i += 2) {
    const std::string_view field = text_of(*reply.element[i]);
    if (field == summary_field) continue;
    auto one = read_hash_entry(field, text_of(*reply.element[i + 1]), node_time);
    found.has_foreign = found.has_foreign || !one;
    if (!one || one->ttl <= core::milliseconds{0}) continue;
    found.has_waiters = found.has_waiters || one->token.empty();
    if (!one->token.empty()) all.push_back(*std::move(one));
  }
  std::ranges::sort(all, std::ranges::greater{}, &lock_holder::ttl);
  if (all.size() > holders_seen_max) all.resize(holders_seen_max);
  return found;
}

std::optional<core::nanoseconds> read_time(const redisReply& reply) noexcept {
  if (reply.type != REDIS_REPLY_ARRAY || reply.elements != 2) return {};
  const auto seconds = util::number_in<std::uint64_t>(text_of(*reply.element[0]));
  const auto micros = util::number_in<std::uint64_t>(text_of(*reply.element[1]));
  if (!seconds || !micros || *seconds > shown_max / 1'000'000 || *micros >= 1'000'000) return {};
  return std::chrono::microseconds{static_cast<std::int64_t>(*seconds * 1'000'000 + *micros)};
}

std::optional<wakeup_message> read_wakeup(std::string_view message) noexcept {
  const bool is_prompt = message.starts_with('?');
  if (is_prompt) message.remove_prefix(1);
  std::array<std::string_view, 5> words;
  for (std::string_view& word : words) {
    const std::size_t end = message.find(' ');
    if (end == message.npos) return {};
    word = message.substr(0, end);
    message.remove_prefix(end + 1);
  }
  const auto free = util::number_in<std::uint64_t>(words[1]);
  const auto contested = util::number_in<std::uint64_t>(words[2]);
  const auto streak = util::number_in<std::uint64_t>(words[3]);
  const auto length = util::number_in<std::uint64_t>(words[4]);
  if (!free || !contested || !streak || !length || *length > message.size()) return {};
  const auto at_most = std::min<std::uint64_t>(*streak, left_max);
  return wakeup_message{
      .base = words[0],
      .handed = message.substr(0, *length),
      .key = message.substr(*length),
      .streak = core::milliseconds{static_cast<std::int64_t>(at_most)},
      .free_permit = static_cast<core::permit_id>(*free > permits_max ? 0 : *free),
      .is_contested = *contested == 1,
      .is_other_mode_next = *contested == 2,
      .is_prompt = is_prompt};
}

}  // namespace redlock::protocol
