// replies: what the nodes' replies to our commands mean. Pure functions.

#ifndef REDLOCK_LIB_PROTOCOL_REPLIES_H
#define REDLOCK_LIB_PROTOCOL_REPLIES_H

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/safety/messages.h"
#include "protocol/scripts.h"
#include "redlock/status.h"

struct redisReply;

namespace redlock::protocol {

// What a node answered. The text is valid until the reply is freed.
struct node_reply {
  redlock::answer answer = redlock::answer::error;
  std::string_view text = {};      // holder, or the server's error
  core::milliseconds key_left{0};  // refused; inspected: as from PTTL, so -1 without an expiry
  std::uint32_t waiting = 0;       // join: how many are before us; release: how many wait
  std::uint64_t fence = 0;         // yes, of a fenced lock: what its counter shows
  bool is_shared = false;          // refused: more holders could join those in the way
  bool is_reserved = false;  // refused, inspected: the lock or slot is reserved for a woken waiter
  bool was_queued = false;   // join: its entry was still there
  bool would_deadlock = false;               // refused: the holder waits for us to release
  core::permit_set free_permits = 0;         // refused, or a join: of a semaphore
  std::span<redisReply* const> owners = {};  // refused: strings, the owners of some holders
  std::string_view permit_holder = {};       // refused: the token in our slot, if `text` is none
  bool is_other_type = false;                // inspected: the key is no string
  const redisReply* holders = nullptr;  // inspected, and several may have it: what HGETALL says

  // The part of this reply that the core needs, as the result of the command `to`.
  [[nodiscard]] core::reply for_core(const core::command& to,
                                     core::renewal_guard guard) const noexcept {
    return {.to = to,
            .answer = answer,
            .key_left = key_left,
            .waiting = waiting,
            .fence = fence,
            .is_shared = is_shared,
            .is_reserved = is_reserved,
            .was_queued = was_queued,
            .would_deadlock = would_deadlock,
            .free_permits = free_permits,
            .guard = guard};
  }
};

// What the reply to a script means. `nullopt` if that script cannot reply so: then the connection
// cannot be trusted any more (rule G5).
[[nodiscard]] std::optional<node_reply> read_reply(script what, const redisReply& reply) noexcept;

// What the replies to append_inspect() mean. yes: a hash, or a string that counts as a token; the
// text is its beginning. `nullopt` if the replies do not belong to these commands.
[[nodiscard]] std::optional<node_reply> read_inspect(std::int64_t left,
                                                     const redisReply& value) noexcept;

// What the reply to LLEN or LINDEX on a queue means. yes: the length is `waiting`, or the entry is
// `text`. Anything else is an error.
[[nodiscard]] node_reply read_queue(const redisReply& reply) noexcept;

// Collects the replies to append_inspect() or append_inspect_holders(), in their order.
class inspect_prelude {
 public:
  void on_key_left(const redisReply& reply) noexcept;
  void on_value(const redisReply& reply);
  void on_counter(const redisReply& reply) noexcept;
  // As read_inspect(). `fence` is the counter, if the key was no hash and the same around it.
  [[nodiscard]] std::optional<node_reply> read(const redisReply& last) const noexcept;

 private:
  std::optional<std::int64_t> key_left_;  // empty if PTTL failed
  std::optional<std::string> value_;
  std::uint64_t counter_ = 0;
};

struct hash_contents {
  std::vector<lock_holder> holders;  // the latest deadline first
  bool has_waiters = false;          // a flag or a reservation
  bool has_foreign = false;          // a field of another program
};

// Reads the reply to append_inspect_holders(). `node_time`: the time on the node, since 1970.
[[nodiscard]] hash_contents read_hash(const redisReply& reply, core::milliseconds node_time);

// The time since 1970 in a reply to TIME; `nullopt` if it is none.
[[nodiscard]] std::optional<core::nanoseconds> read_time(const redisReply& reply) noexcept;

// A message of scripts/modules/queue.lua: who is called, for which lock, the token that is
// handed on (may be empty), and the rest as in core::wakeup. The views point into the message.
struct wakeup_message {
  std::string_view base;
  std::string_view handed;
  std::string_view key;
  core::milliseconds streak{0};
  core::permit_id free_permit = 0;
  bool is_contested = false;
  bool is_other_mode_next = false;
  bool is_prompt = false;  // no wake-up: the waiter keeps its place, and is to poll (W9)
};
[[nodiscard]] std::optional<wakeup_message> read_wakeup(std::string_view message) noexcept;

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_REPLIES_H
