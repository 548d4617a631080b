// node_table: what one client knows of its nodes: which take commands, which may vote on an acquire
// (D3, D4), and which are the same server (D1).
//
//            on_set_up()
//     fresh ─────────────► up ◄──────────────► absent, for a reason
//        │                      on_down(), on_set_up()    ▲
//        └────────────────────────────────────────────────┘
//                     on_down(): the first set-up has failed
//
// The client carries out the effects that an input returns, and calls on_timer() at
// next_timer().

#ifndef REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
#define REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H

#include <chrono>
#include <optional>
#include <vector>

#include "core/safety/guard.h"
#include "core/safety/types.h"

namespace redlock::core {

class node_table {
 public:
  // What a server says about itself when a connection to it is set up. Its random ids are hashed to
  // numbers.
  struct server {
    std::uint64_t replication = 0;               // also drawn anew when a replica becomes a master
    bool promoted = false;                       // it may have been a replica
    std::optional<std::chrono::seconds> uptime;  // `nullopt`: it did not say who it is
    bool durable = false;  // declared to lose nothing in a crash, unless its settings differ
    std::optional<nanoseconds> record_age = {};  // at least, if it has a promotion record (D7)
  };

  // What the client must do after an input. It tells the operations in this order.
  struct effects {
    node_set stepped = {};        // their clocks went forward: tell every operation (D4)
    node_set connected = {};      // they have a new connection: tell every lease (N8)
    node_set guard_changed = {};  // their guards have changed: publish their status
    node_set to_sample = {};      // ask them for their clock and role
    bool nodes_changed = false;   // known() has changed: tell the operations that listen
  };

  node_table(std::size_t nodes, const guard_config& config);

  // The connection that is being set up leads to this process; 0: it does not say.
  void on_introduced(node_id n, std::uint64_t process) noexcept;
  // It takes commands from now on. `first`: its clock, as seen during the set-up. `wall`: how far
  // our wall clock is ahead of the clock of `now`.
  effects on_set_up(node_id n, const server& info, const clock_sample& first, nanoseconds wall,
                    time_point now) noexcept;
  effects on_down(node_id n, answer why) noexcept;  // unreachable, denied, duplicate or replica

  // What it says while it is up.
  effects on_clock(node_id n, const clock_sample& s, nanoseconds wall, time_point now) noexcept;
  effects on_no_clock(node_id n, time_point now) noexcept;  // the next sample comes as planned
  // It was made a replica and a master again, on the same connection.
  effects on_promoted(node_id n, std::uint64_t replication, time_point now) noexcept;

  [[nodiscard]] time_point next_timer() const noexcept;  // `never`: no node is up
  effects on_timer(time_point now) noexcept;

  [[nodiscard]] const node_availability& known() const noexcept { return known_; }
  // Why it takes no commands while it is neither up nor fresh.
  [[nodiscard]] answer absence(node_id n) const noexcept { return nodes_[n].absence; }
  // The process that its last connection led to; 0 if unknown.
  [[nodiscard]] std::uint64_t process(node_id n) const noexcept { return nodes_[n].process; }
  [[nodiscard]] guard::standing vote(node_id n) const noexcept { return nodes_[n].guard.vote(); }
  [[nodiscard]] const renewal_guard& renewals(node_id n) const noexcept {
    return nodes_[n].standing.renewals;
  }

  // How far the nodes' wall clocks are ahead of the clock of `now`: the median, so that no few
  // wrong ones matter. A node that was never seen counts as having ours, which is `wall` ahead.
  [[nodiscard]] nanoseconds wall_ahead(nanoseconds wall) const noexcept;
  // The same of one node.
  [[nodiscard]] nanoseconds wall_ahead(node_id n, nanoseconds wall) const noexcept {
    return nodes_[n].guard.ahead_at_most().value_or(wall);
  }

  // A server counts once, for the first of its nodes, even while that node is down: its vote may
  // already count in a round under way (D1).
  struct admission {
    std::optional<node_id> duplicate_of = {};  // the server counts for this node, not for n
    node_set displaced = {};                   // the server no longer counts for these
    std::optional<node_id> still = {};         // still counts for this node; n must reconnect later
    [[nodiscard]] bool is_granted() const noexcept { return !duplicate_of && !still; }
  };
  // Whether the server counts for n, whose set-up has ended. No round may ask a server as two
  // nodes. If it counted for a later node, it still does while that node is `busy` with commands,
  // for a limited number of `tries`. REQUIRES: if may_have_voted_behind(n), the commands that
  // waited for n were withdrawn.
  [[nodiscard]] admission admit(node_id n, node_set busy, std::uint32_t tries) const noexcept;
  [[nodiscard]] bool may_have_voted_behind(node_id n) const noexcept;

 private:
  struct entry {
    std::uint64_t process = 0;
    answer absence = answer::unreachable;

    core::guard guard;
    std::uint64_t told_process = 0, told_replication = 0;  // by the last that said who it is
    guard::standing standing{.until = never};              // as last reviewed
    time_point next_sample{};
    time_point heard{};  // when its clock was last seen, or it was set up
    bool is_sampling = false;
  };

  // Of the nodes with the same server as n, the one heard last; n itself if the server has not said
  // who it is.
  [[nodiscard]] node_id latest_of_server(node_id n) const noexcept;
  void review_duplicates() noexcept;
  void on_sample(node_id n, const clock_sample& s, nanoseconds wall, time_point now,
                 effects& e) noexcept;
  void compare_clocks(nanoseconds wall, time_point now, effects& e) noexcept;
  void review(node_id n, time_point now, effects& e) noexcept;
  void note_step(node_id n, time_point now, effects& e) noexcept;

  std::vector<entry> nodes_;
  node_availability known_;
  bool is_compared_ = false;  // each clock with the others, since the last began to be watched
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_NODE_TABLE_H
