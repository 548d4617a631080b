// witness_group: decides whom to poll for one Sentinel group or cluster, and when (V3). It feeds
// the replies to the directory, and the addresses in them to the address book.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H

#include <memory>
#include <vector>

#include "client/topology/witness_link.h"
#include "protocol/address_book.h"

namespace redlock::client {

// Thread safety: the loop thread. It must live until the loop is closed.
class witness_group final : private timer {
 public:
  class listener {
   public:
    // Call review() soon, but not within this call.
    virtual void on_witnesses_changed(core::time_point now) noexcept = 0;
    // The client has paused for so long that confirmations may end before the next replies.
    virtual void on_paused(core::time_point now) noexcept = 0;

    // The ID of the server on the voting connection to this address: 0 if that has failed, and
    // nothing without one, or before its first result.
    [[nodiscard]] virtual std::optional<std::uint64_t> connected_master_at(
        const server_address& at) const noexcept = 0;
    // True if no vote has a confirmed owner that is connected, or if two clusters claim a vote.
    [[nodiscard]] virtual bool is_stuck(core::time_point now) const noexcept = 0;

    virtual std::unique_ptr<witness_link> make_witness(const witness_link::services& with) = 0;
    [[nodiscard]] virtual std::vector<server_address> unlisted_witnesses() const = 0;
    virtual membership on_report(const witness_link& /*from*/,
                                 const protocol::topology_report& /*report*/) {
      return membership::member;
    }
    virtual void on_replies_missing(core::time_point /*now*/) {}
    // True if polls show which address leads to a master. Otherwise each is tried in turn.
    [[nodiscard]] virtual bool polls_masters() const noexcept = 0;
    // During a probe, no term is confirmed. It ends once all unlisted witnesses were tried (V10).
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
  // Polls before the next regular time, since an owner may have changed.
  void poll_soon(core::time_point now) noexcept;
  // Brings the directory up to date, and connects to the witnesses that it has learned of.
  void update(core::time_point now) noexcept;

  // Takes a witness's reply to a poll. Returns why the witness is not the server that was expected
  // at its address, or null if it is.
  const char* on_report(const witness_link& from, protocol::topology_report report,
                        core::time_point now) noexcept;
  // A witness could not be reached, or is slow to connect.
  void on_witness_failed(core::time_point now) noexcept { listener_.on_witnesses_changed(now); }

  [[nodiscard]] core::directory& directory() noexcept { return directory_; }
  [[nodiscard]] const core::ownership& owner(core::voter_id v) const noexcept {
    return directory_.owner(v);
  }
  [[nodiscard]] const protocol::address_book& addresses() const noexcept { return addresses_; }
  // Whether a witness has neither replied nor failed yet.
  [[nodiscard]] bool awaits_first_replies() const noexcept;
  // Why witnesses do not reply, or name nobody. It is a denial if the others are no majority.
  // `why` may be empty.
  [[nodiscard]] protocol::connect_error failures() const;
  // The masters. If no witness replies, also some replicas, which can name new masters.
  [[nodiscard]] std::vector<server_address> announced_servers() const;

 private:
  // True if the client has missed a whole poll.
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
  std::vector<std::unique_ptr<witness_link>> links_;  // unused ones are kept for reuse
  protocol::address_book addresses_{guard_config_.witness_window};
  std::vector<server_address> replicas_;
  core::time_point polled_at_{};
  core::time_point next_poll_ = core::never;
  core::time_point reconnect_at_ = core::never;  // set while a connection is suspect
  member_timer<witness_group, &witness_group::on_witness_failed> slow_timer_{*this};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WITNESS_GROUP_H
