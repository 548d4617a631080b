// marker_watcher: uses WATCH to prove that a cluster node has not touched its markers. Every way of
// moving a slot deletes or writes its marker, so such a slot has not left the node (V11).
//
// A connection has only one watch for all its keys, and verifying it ends it.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_MARKER_WATCHER_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_MARKER_WATCHER_H

#include <optional>
#include <span>
#include <vector>

#include "client/topology/vote_checker.h"

namespace redlock::client {

// Thread safety: the loop thread.
class marker_watcher final : private query {
 public:
  // `names` is indexed by vote.
  marker_watcher(command_pipeline& pipeline, std::span<const voter_names> names)
      : pipeline_(pipeline), names_(names), voters_(names.size()) {}

  // Call it whenever the vote's marker is found valid. Does nothing if that marker is watched.
  void watch(core::voter_id v, const core::marker& valid);
  // The vote has moved to another server.
  void forget(core::voter_id v);
  // Sets `until` for all watched markers, or clears their watches if any was touched.
  void verify();
  void on_disconnected() noexcept;

  [[nodiscard]] const core::marker_watch& of(core::voter_id v) const noexcept {
    return voters_[v].watch;
  }

 private:
  enum step : std::uint8_t { watch_key, unwatch, multi, exec };
  // The pipeline keeps the order within a group only. With the first, the marker reads of the same
  // write come later.
  static constexpr std::uint8_t first_voter = 0;
  struct voter {
    std::optional<core::marker> requested;  // follows the order of the commands
    core::marker_watch watch;               // follows the order of the replies
  };

  void end_watch(step with);
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;

  command_pipeline& pipeline_;
  const std::span<const voter_names> names_;
  std::vector<voter> voters_;
  util::ring<core::voter_id> keys_;  // of the WATCH commands that are queued
  bool is_verifying_ = false;
  bool is_denied_ = false;  // on this connection; asking again would fill the ACL log
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_MARKER_WATCHER_H
