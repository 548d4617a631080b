// witness_group: decides which witnesses of a Sentinel group or cluster to poll, and when (V3). It
// passes their replies to the directory, and the announced addresses to the address book.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H

#include <memory>
#include <vector>

#include "client/topology/witness_link.h"
#include "protocol/address_book.h"

namespace redlock::client {

// Thread safety: the loop thread. The object must live until the loop is closed.
class witness_group final : private timer {
 public:
  // The deployment that the group polls for.
  class listener {
   public:
    // The listener must call update() soon, but not from within this call.
    virtual void on_witnesses_changed(core::time_point now) noexcept = 0;
    // The client was paused for so long that confirmations may expire before the next replies
    // arrive.
    virtual void on_paused(core::time_point now) noexcept = 0;

    // Returns the ID of the server that a master_link has reached at this address, or 0 if that
    // link has failed. The result is empty if there is no such link, or if its first handshake is
    // still under way.
    [[nodiscard]] virtual std::optional<std::uint64_t> connected_master_at(
        const server_address& at) const noexcept = 0;
    // True if no voter has a confirmed owner that is connected, or if two clusters claim a voter.
    [[nodiscard]] virtual bool is_stuck(core::time_point now) const noexcept = 0;

    virtual std::unique_ptr<witness_link> make_witness(const witness_link::services& with) = 0;
    // Returns the addresses to poll besides those in the URI.
    [[nodiscard]] virtual std::vector<server_address> unlisted_witnesses() const = 0;
    virtual membership on_report(const witness_link& /*from*/,
                                 const protocol::topology_report& /*report*/) {
      return membership::member;
    }
    virtual void on_replies_missing(core::time_point /*now*/) {}
    // True if the witnesses are the masters themselves, as in a cluster. The polls then show which
    // address leads to each master. Otherwise the client has to try a master's addresses one after
    // another.
    [[nodiscard]] virtual bool polls_masters() const noexcept = 0;
    // True while no term may be confirmed, because unlisted witnesses have yet to be tried (V10).
    [[nodiscard]] virtual bool is_probing() const noexcept { return false; }
    virtual void end_probe() noexcept {}

   protected:
    ~listener() = default;
  };

  witness_group(loop_context& loop, const settings& config, std::size_t entry, listener& l,
                core::directory owners)
      : loop_(loop),
        settings_(config),
        entry_(entry),
        listener_(l),
        directory_(std::move(owners)) {}

  void start(core::time_point now) noexcept;
  void stop() noexcept;
  // Brings the next poll forward, since an owner may have changed.
  void poll_soon(core::time_point now) noexcept;
  // Updates the directory, and connects to the witnesses that the latest replies have named.
  void update(core::time_point now) noexcept;

  // Handles a witness's reply to a poll. If the witness is not the server that was expected at its
  // address, returns the reason as text. Otherwise returns null.
  const char* on_report(const witness_link& from, protocol::topology_report report,
                        core::time_point now) noexcept;
  // A witness could not be reached, or is slow to connect.
  void on_witness_failed(core::time_point now) noexcept { listener_.on_witnesses_changed(now); }

  [[nodiscard]] core::directory& directory() noexcept { return directory_; }
  [[nodiscard]] const core::ownership& owner(core::voter_id v) const noexcept {
    return directory_.owner(v);
  }
  [[nodiscard]] const protocol::address_book& addresses() const noexcept { return addresses_; }
  // True while any witness has neither replied nor failed yet, or while the listener is_probing().
  [[nodiscard]] bool awaits_first_replies() const noexcept;
  // Explains why some witnesses do not reply or name no master. The message is empty if there is no
  // such witness. The result counts as a denial if so many witnesses deny the client that the rest
  // cannot form a majority.
  [[nodiscard]] protocol::connect_error failures() const;
  // True if a Sentinel gets no valid reply from its master at this address.
  [[nodiscard]] bool misses_master(const server_address& at) const noexcept;
  // True if two addresses in the URI lead to the same witness.
  [[nodiscard]] bool lists_one_twice() const;
  // Returns the addresses of the masters. While no witness replies, the result also includes some
  // replicas, since they can name the new masters.
  [[nodiscard]] std::vector<server_address> announced_servers() const;

 private:
  // True if the client has missed a whole poll interval, which shows that it was paused.
  [[nodiscard]] bool has_paused(core::time_point now) const noexcept {
    return now - guard_config_.poll_every() > next_poll_;
  }
  [[nodiscard]] bool has_tried(const server_address& at) const noexcept;
  [[nodiscard]] protocol::reachability reachability_of(std::uint64_t master,
                                                       const server_address& at,
                                                       core::time_point now) const noexcept;
  void poll_or_reconnect(core::time_point now);
  [[nodiscard]] std::vector<server_address> addresses_to_poll() const;
  void on_time(core::time_point now) noexcept override;

  loop_context& loop_;
  const settings& settings_;
  const std::size_t entry_;
  const core::guard_config& guard_config_ = settings_.guards[entry_];
  listener& listener_;
  core::directory directory_;
  // The connections to the witnesses. Unused ones are kept for reuse.
  std::vector<std::unique_ptr<witness_link>> links_;
  protocol::address_book addresses_{guard_config_.witness_window};
  std::vector<server_address> replicas_;  // Some replicas from the latest reply that named any.
  core::time_point polled_at_{};
  core::time_point next_poll_ = core::never;
  // When to replace the witness connections that seem stale; `never` if all seem fine. A connection
  // is stale if its address now belongs to another server.
  core::time_point reconnect_at_ = core::never;
  // Fires when a witness's first connection becomes overdue.
  member_timer<witness_group, &witness_group::on_witness_failed> slow_timer_{*this};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H
