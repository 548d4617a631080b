// marker_reads: the markers that one connection reads behind the votes of a write, and what they
// mean for those votes (V5). A standalone node has none.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_MARKER_READS_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_MARKER_READS_H

#include <algorithm>
#include <bitset>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/markers.h"
#include "protocol/wire.h"

namespace redlock::client {

// The names that belong to one vote of a Sentinel group or a cluster.
struct vote_names {
  explicit vote_names(std::string_view hash_tag)
      : tag(hash_tag), marker_key(protocol::marker_key(tag)) {
    protocol::append_command(read_marker, {"GET", marker_key});
  }

  std::string_view tag;  // empty for a Sentinel group
  std::string marker_key;
  std::string read_marker;  // the command
};

class marker_reads {
 public:
  // The names, by vote, must outlive this object.
  explicit marker_reads(std::span<const vote_names> names) noexcept : names_(names) {}

  [[nodiscard]] bool is_used() const noexcept { return !names_.empty(); }
  [[nodiscard]] const vote_names& names(core::vote_id v) const noexcept { return names_[v]; }

  // The marker must be read before the next TIME.
  void require(core::vote_id v) {
    if (!is_due_[v]) due_.push_back(v);
    is_due_[v] = true;
  }
  // Calls write(vote) for each marker that is due.
  template <class Write>
  void write_due(Write write) {
    for (const core::vote_id v : due_) write(v);
    due_.clear();
    is_due_.reset();
  }

  void on_read(core::vote_id v, const std::optional<core::marker>& marker) {
    read_.push_back({v, marker});
  }
  // The TIME behind them has arrived. counts(vote, marker) says whether earlier votes count. It may
  // call clear().
  template <class Judge>
  void judge(Judge counts) {
    was_read_.reset();
    counts_.reset();
    for (std::size_t i = 0; i < read_.size(); ++i) {
      const entry one = read_[i];
      was_read_[one.vote] = true;
      counts_[one.vote] = counts(one.vote, one.marker);
    }
    read_.clear();
  }
  // What a yes for this vote amounts to, after judge().
  [[nodiscard]] answer verdict(core::vote_id v) const noexcept {
    return counts_[v] ? answer::yes : was_read_[v] ? answer::guarded : answer::error;
  }
  void forget_replies() noexcept { read_.clear(); }

  // The connection has ended.
  void clear() noexcept {
    write_due([](core::vote_id) {});
    forget_replies();
  }

 private:
  struct entry {
    core::vote_id vote = 0;
    std::optional<core::marker> marker;
  };

  std::span<const vote_names> names_;
  std::vector<core::vote_id> due_;
  std::vector<entry> read_;
  std::bitset<core::votes_max> is_due_, was_read_, counts_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_MARKER_READS_H
