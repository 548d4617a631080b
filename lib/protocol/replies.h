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
  std::string_view text = {};  // The holder's token, or the server's error.
  // After a refusal or an inspection: the key's TTL. An inspection gives -1 for no expiry.
  core::milliseconds key_left{0};
  // For a join, the number of waiters ahead. For a release, the number that wait.
  std::uint32_t waiting = 0;
  std::uint64_t fence = 0;  // After a yes to a fenced command: the value of the node's counter.
  bool is_shared = false;   // After a refusal: more holders could join the present ones.
  // After a refusal or an inspection: the lock or permit is reserved for a woken waiter.
  bool is_reserved = false;
  bool was_queued = false;      // For a join: the waiter's entry was already in the queue.
  bool would_deadlock = false;  // After a refusal: the holder is waiting for this owner to release.
  bool may_have_forgotten = false;    // After a yes: see core::reply.
  core::permit_set free_permits = 0;  // After a refusal or a join: the free permits of a semaphore.
  // After a refusal: the owners of some holders, as strings.
  std::span<redisReply* const> owners = {};
  // After a refusal: the token that holds the requested permit, if `text` is not a token.
  std::string_view permit_holder = {};
  bool is_other_type = false;           // After an inspection: the key is not a string.
  const redisReply* holders = nullptr;  // After the inspection of a hash: its fields and values.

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
            .may_have_forgotten = may_have_forgotten,
            .free_permits = free_permits,
            .guard = guard};
  }
};

// Decodes the reply to a script. Returns nothing if that script cannot give such a reply; the
// connection can then no longer be trusted (G5).
[[nodiscard]] std::optional<node_reply> read_reply(script what, const redisReply& reply) noexcept;

// Decodes the replies to append_inspect(). The answer is yes for a hash, or for a string that
// counts as a token, whose beginning is then in `text`. Returns nothing if the replies do not fit
// these commands.
[[nodiscard]] std::optional<node_reply> read_inspect(std::int64_t left,
                                                     const redisReply& value) noexcept;

// Decodes the reply to LLEN or LINDEX on a queue. After a yes, `waiting` has the length, or `text`
// the entry. Any other reply is an error.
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

// A wake-up, as scripts/modules/queue.lua publishes it. It names the waiter, the lock, and the
// token that is handed over, which may be empty. The other fields are as in core::wakeup. The views
// point into the message.
struct wakeup_message {
  std::string_view base;
  std::string_view handed;
  std::string_view key;
  core::milliseconds streak{0};
  core::permit_id free_permit = 0;
  bool is_contested = false;
  bool is_other_mode_next = false;
  // True for a prompt: the waiter stays in the queue, and should poll (W9).
  bool is_prompt = false;
};
[[nodiscard]] std::optional<wakeup_message> read_wakeup(std::string_view message) noexcept;

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_REPLIES_H
