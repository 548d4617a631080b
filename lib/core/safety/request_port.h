// request_port: the only handle that the waiting logic has on the kernel. Through it, the waiting
// logic can read the kernel's state, join and leave queues, and give up. The port hides the outbox,
// so the waiting logic can neither touch a holder's key nor report a grant.

#ifndef REDLOCK_LIB_CORE_SAFETY_REQUEST_PORT_H
#define REDLOCK_LIB_CORE_SAFETY_REQUEST_PORT_H

#include "core/safety/lock_fsm.h"

namespace redlock::core {

// A port is created for one input, and must not be kept.
class request_port {
 public:
  request_port(lock_fsm& lock, time_point now, outbox& out) noexcept
      : lock_(lock), now_(now), out_(out) {}

  [[nodiscard]] const lock_fsm& lock() const noexcept { return lock_; }
  [[nodiscard]] time_point now() const noexcept { return now_; }
  [[nodiscard]] bool may_attempt() const noexcept { return !out_.defers_attempt(); }
  [[nodiscard]] std::uint64_t random() noexcept { return lock_.random()(); }

  // Sends a join, whose reply carries `id` as its join_id. REQUIRES: node n is reachable.
  void join(node_id n, queueing how, std::uint32_t id, bool returns_turn) noexcept {
    send({.node = n, .what = verb::join, .queue = how, .join_id = id},
         {.returns_turn = returns_turn});
    out_.defer_attempt();
  }
  // Sends a leave. REQUIRES: node n is reachable.
  void leave(node_id n, queueing how, bool was_granted) noexcept {
    send({.node = n, .what = verb::leave, .queue = how}, {.passes_no_turn = was_granted});
  }
  // Sends a join for the front of the queue, ordered before the release that this input sends to
  // node n. If there is no such release, it sends nothing and returns false. REQUIRES: node n is
  // reachable.
  bool join_before_release(node_id n, std::uint32_t id, bool returns_turn) noexcept {
    const auto is_release = [n](const command& c) {
      return c.node == n && c.what == verb::release;
    };
    const auto at = std::ranges::find_if(out_.commands(), is_release) - out_.commands().begin();
    if (at == std::ssize(out_.commands())) return false;
    join(n, queueing::join_front, id, returns_turn);
    const std::span<command> all = out_.commands();
    std::rotate(all.begin() + at, all.end() - 1, all.end());
    return true;
  }

  // Requests lock_fsm::abandon(), which has no effect on a granted lease.
  void give_up(errc why) noexcept { gave_up_ = why; }
  [[nodiscard]] std::optional<errc> gave_up() const noexcept { return gave_up_; }

 private:
  void send(command c, command_options options) noexcept {
    c.mode = lock_.context().config->mode;
    c.attempt = lock_.context().attempt;
    c.options = options;
    out_.send(c);
  }

  lock_fsm& lock_;
  time_point now_;
  outbox& out_;
  std::optional<errc> gave_up_;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_REQUEST_PORT_H
