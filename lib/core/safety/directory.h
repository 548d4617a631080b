// directory: which server owns each vote of a Sentinel group or a cluster, according to the
// witnesses (V3, V4, V6, V10). A replaced master cannot know that it was replaced, so only a
// majority of the witnesses can confirm an owner.

#ifndef REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H
#define REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H

#include <optional>
#include <vector>

#include "core/safety/lanes.h"
#include "core/safety/types.h"

namespace redlock::core {

// One server's time as the owner of a vote. IDs are hashed to numbers.
struct term {
  std::uint64_t server = 0;  // its node ID in a cluster, else its run ID; 0: none
  std::uint64_t epoch = 0;

  friend bool operator==(term, term) = default;
};

// The reply to one poll.
struct witness_reply {
  std::uint64_t from = 0;
  time_point sent{};          // when the poll was
  bool is_witness = true;     // false for a cluster node without slots
  std::size_t witnesses = 0;  // the listed Sentinels, or the masters with slots that it knows
  std::uint64_t masters = 0;  // identifies the list of those masters
  std::vector<term> terms;    // by vote
  // These tell clusters apart. The lists are empty for a Sentinel.
  bool is_listed = true;                       // the node list has the address that was polled
  std::vector<std::uint64_t> master_ids = {};  // of the masters with slots
  std::vector<std::uint64_t> node_ids = {};    // of all nodes that it knows, in ascending order
  // The Sentinels that it knows, with itself and those that are down. 0 where V10 does not apply.
  std::size_t group_size = 0;
  bool is_failing_over = false;  // this Sentinel leads a failover
};

struct ownership {
  term of;                       // if unconfirmed, the best guess
  time_point confirmed_until{};  // V4
  // Enough witnesses besides the owner have named it, in answer to polls sent since then (V6).
  std::optional<time_point> named_by_others_since = {};
  bool is_disputed = false;      // two majorities name different owners
  bool is_failing_over = false;  // according to any recent reply
};

class directory {
 public:
  // `window`: for how long a poll confirms a term. `owners_witness`: true for a cluster.
  directory(std::size_t voters, nanoseconds witness_window, bool owners_witness)
      : witness_window_(witness_window), owners_witness_(owners_witness), owners_(voters) {}

  // Takes effect with the next review(). Returns false if the reply is not from this cluster: the
  // caller must then ignore its addresses. REQUIRES: it has a term for each vote, and an unlisted
  // Sentinel is a member of the group.
  bool on_reply(witness_reply reply);
  void update(time_point now) noexcept;
  // Takes the group's size from a Sentinel whose reply does not count.
  void raise_group_size(std::size_t to) noexcept;

  [[nodiscard]] const ownership& owner(voter_id v) const noexcept { return owners_[v]; }
  // Whether any reply was recent at the last review().
  [[nodiscard]] bool has_replies() const noexcept { return !replies_.empty(); }
  [[nodiscard]] std::size_t replies() const noexcept { return replies_.size(); }
  [[nodiscard]] std::size_t listed_replies() const noexcept;
  // A term needs a majority of this many Sentinels (V10).
  [[nodiscard]] std::size_t group_size() const noexcept { return group_size_; }

 private:
  struct seed {
    std::uint64_t from = 0;
    time_point sent{};
    std::vector<std::uint64_t> masters;
  };

  [[nodiscard]] bool is_from_known_cluster(const witness_reply& reply) const noexcept;
  void update_home(time_point now);
  void update_group_size() noexcept;
  void update(voter_id v, time_point now) noexcept;
  [[nodiscard]] std::optional<ownership> confirm(voter_id v,
                                                 const witness_reply& claim) const noexcept;
  [[nodiscard]] term best_guess(voter_id v) const noexcept;

  nanoseconds witness_window_;
  bool owners_witness_;
  std::vector<witness_reply> replies_;  // one for each server, the latest poll first
  std::vector<ownership> owners_;
  std::vector<seed> seeds_;          // what the listed cluster nodes have recently replied
  std::vector<std::uint64_t> home_;  // the masters of the cluster in use; it outlasts the replies
  std::size_t group_size_ = 0;       // outlasts them too
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H
