// directory: decides which server owns each voter of a Sentinel group or a cluster, from the
// replies of the witnesses. A master cannot know that it has been replaced, so only a majority of
// the witnesses can confirm an owner (V3, V4, V6, V10).

#ifndef REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H
#define REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H

#include <optional>
#include <vector>

#include "core/safety/lanes.h"
#include "core/safety/types.h"

namespace redlock::core {

// One period in which one server owns a voter.
struct term {
  // The hash of the server's node ID in a cluster, or else of its run ID. 0 means no server.
  std::uint64_t server = 0;
  std::uint64_t epoch = 0;  // The server's configuration epoch, as the witnesses report it.

  friend bool operator==(term, term) = default;
};

// What one witness has replied to one poll.
struct witness_reply {
  std::uint64_t from = 0;  // The hash of the witness's own ID.
  time_point sent{};       // When the poll was sent.
  // False for a cluster node without hash slots, whose opinion does not count.
  bool is_witness = true;
  // The number of witnesses: the Sentinels in the URI, or the masters with hash slots that this
  // cluster node knows.
  std::size_t witnesses = 0;
  std::uint64_t masters = 0;  // A hash of the list of those masters; 0 for a Sentinel.
  std::vector<term> terms;    // The term that the witness names for each voter.
  bool is_listed = true;      // True if the polled address is in the user's node list.
  // The masters that own hash slots, according to the replying cluster node.
  std::vector<std::uint64_t> master_ids = {};
  // All nodes that a cluster node knows, in ascending order. master_ids and node_ids serve to tell
  // clusters apart, and are empty for a Sentinel.
  std::vector<std::uint64_t> node_ids = {};
  // The number of Sentinels that the replying Sentinel knows, including itself and those that are
  // down. It is 0 unless the client must look for Sentinels that the URI does not list (V10).
  std::size_t group_size = 0;
  bool is_failing_over = false;  // True if this Sentinel is leading a failover.
};

// What the witnesses say about the owner of one voter.
struct ownership {
  term of;                       // The confirmed term or, if there is none, the most likely one.
  time_point confirmed_until{};  // The owner's votes count only before this time (V4).
  // Set if enough witnesses other than the owner have named this term, so that a marker may be
  // written (V6). The value is the time at which the oldest of their polls was sent.
  std::optional<time_point> named_by_others_since = {};
  bool is_disputed = false;      // True if two majorities name different owners.
  bool is_failing_over = false;  // True if any recent reply shows a failover.
};

class directory {
 public:
  // A poll confirms a term for `witness_window`. `owners_witness` is true for a cluster, where the
  // masters are themselves the witnesses.
  directory(std::size_t voters, nanoseconds witness_window, bool owners_witness)
      : witness_window_(witness_window), owners_witness_(owners_witness), owners_(voters) {}

  // Stores a reply for the next update(). Returns false if the reply comes from another cluster.
  // The caller must then ignore the addresses in that reply.
  //
  // REQUIRES: the reply has a term for each voter. If it comes from a Sentinel that the URI does
  // not list, the caller has checked that this Sentinel belongs to the group.
  bool on_reply(witness_reply reply);
  // Drops expired replies, and works out the owner of each voter again.
  void update(time_point now) noexcept;
  // Raises the assumed number of Sentinels in the group to at least `to`. Use this for the group
  // size that an unlisted Sentinel reports, if its reply does not meet the requirements of
  // on_reply().
  void raise_group_size(std::size_t to) noexcept;

  [[nodiscard]] const ownership& owner(voter_id v) const noexcept { return owners_[v]; }
  // True if any reply had not expired at the last update().
  [[nodiscard]] bool has_replies() const noexcept { return !replies_.empty(); }
  [[nodiscard]] std::size_t replies() const noexcept { return replies_.size(); }
  [[nodiscard]] std::size_t listed_replies() const noexcept;
  // The assumed number of Sentinels. A term needs a majority of them (V10).
  [[nodiscard]] std::size_t group_size() const noexcept { return group_size_; }

 private:
  // The latest reply of a cluster node whose address is in the user's node list.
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
  std::vector<witness_reply> replies_;  // The latest reply of each witness, newest first.
  std::vector<ownership> owners_;       // The result of the last update(), by voter.
  std::vector<seed> seeds_;
  // The masters of the home cluster, the one in which this client takes its locks. The list is kept
  // after all replies have expired.
  std::vector<std::uint64_t> home_;
  // The assumed number of Sentinels. The number is kept after all replies have expired.
  std::size_t group_size_ = 0;
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_DIRECTORY_H
