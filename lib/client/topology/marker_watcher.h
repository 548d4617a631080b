// marker_watcher: uses WATCH to prove that nothing has touched the markers on one cluster node.
// Every way of moving a hash slot deletes or writes its marker, so an untouched marker shows that
// the slot has not left the node (V11).
//
// The only way to check a watch is EXEC. It checks all watched keys of the connection together, and
// then stops watching all of them.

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
  // `names` has one element for each voter.
  marker_watcher(command_pipeline& pipeline, std::span<const voter_names> names)
      : pipeline_(pipeline), names_(names), voters_(names.size()) {}

  // Starts to watch the voter's marker, unless this same marker is already watched. Call it
  // whenever the marker is found valid.
  void watch(core::voter_id v, const core::marker& valid);
  // Stops watching the voter's marker. Call this when the voter has moved to another server.
  void forget(core::voter_id v);
  // Sends MULTI and EXEC, to find out whether any watched marker was written or deleted. If all are
  // untouched, the reply sets each voter's marker_watch::until to the time at which EXEC was sent.
  // Otherwise the reply discards the unverified watches, since they prove nothing.
  void verify();
  void on_disconnected() noexcept;

  [[nodiscard]] const core::marker_watch& of(core::voter_id v) const noexcept {
    return voters_[v].watch;
  }

 private:
  enum step : std::uint8_t { watch_key, unwatch, multi, exec };
  // The voter that every request of this class is queued under. The pipeline sorts the commands of
  // a write by voter. With voter 0, these requests keep their order, and come before the marker
  // reads of the same write.
  static constexpr std::uint8_t first_voter = 0;
  struct voter {
    // The marker being watched, according to the commands sent so far.
    std::optional<core::marker> requested;
    core::marker_watch watch;  // The watch, according to the replies so far.
  };

  void send_watch(core::voter_id v);
  void end_trial();
  void end_watch(step with);
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;

  command_pipeline& pipeline_;
  const std::span<const voter_names> names_;
  std::vector<voter> voters_;
  util::ring<core::voter_id> keys_;  // The voters of the WATCH commands that are still queued.
  // The state of a connection's first WATCH. Further WATCH commands wait for its reply, so that a
  // Redis user without the right to WATCH is denied only once.
  enum class trial : std::uint8_t { none, sent, answered };
  trial trial_ = trial::none;
  std::vector<core::voter_id> postponed_;  // The voters whose WATCH waits for that first reply.
  bool is_verifying_ = false;
  // True once this connection was denied WATCH. Asking again would fill the ACL log.
  bool is_denied_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_MARKER_WATCHER_H
