// vote_checker: does the I/O for one connection's core::vote_gate, which holds votes back until
// they are checked. After the lock commands of each write, the checker reads the markers, has the
// stamp_checker read the stamps, and reads the server's clock. When those replies arrive, it passes
// the held votes on to their senders (D4, D10, V5). It also writes markers.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H

#include <span>
#include <string>
#include <vector>

#include "client/topology/stamp_checker.h"
#include "core/safety/vote_gate.h"
#include "protocol/stored_refusal.h"

namespace redlock::client {

// Thread safety: the loop thread.
class vote_checker final : private query {
 public:
  // `names` has one element for each voter, and is empty for a standalone node.
  vote_checker(command_pipeline& pipeline, query_listener& l, const protocol::identity& server,
               stamp_checker& stamps, bool checks_clock, std::span<const voter_names> names)
      : pipeline_(pipeline),
        listener_(l),
        server_(server),
        stamps_(stamps),
        names_(names),
        writes_(names.size()),
        gate_(checks_clock || stamps.is_on(), !names.empty()) {}

  void read_clock() { pipeline_.enqueue({.plain = this, .step = clock_read}); }
  void read_marker(core::voter_id v) {
    pipeline_.enqueue({.plain = this, .voter = v, .step = marker_read});
  }
  // write_marker() and carry_marker() also queue a read of the marker, after the write.
  void write_marker(core::voter_id v, std::uint64_t epoch, core::milliseconds wait);
  void carry_marker(core::voter_id v, std::uint64_t epoch, const core::marker& old,
                    core::milliseconds deadline);

  void on_script_write(const request& r) {
    gate_.on_written(r.command.what, r.voter);
    stamps_.on_script_write(r);
    has_fenced_write_ |= r.command.fenced;
  }
  void on_write_end(core::time_point now) noexcept {
    if (gate_.is_check_due() || stamps_.is_check_due())
      write({.plain = this, .step = clock_read}, now);
  }
  void on_script_reply(const request& to, const protocol::node_reply& r, core::time_point now) {
    if (!gate_.must_hold(to.command.what, r.answer)) return to.from->on_result(to.command, r, now);
    const bool is_refusal = r.answer != answer::yes;
    if (is_refusal) refusals_.push(protocol::stored_refusal(r));
    gate_.hold(to.voter, {to.from, to.command, r.fence, to.voter, is_refusal});
  }
  void on_disconnected(std::string_view why, core::time_point now) noexcept;

 private:
  enum step : std::uint8_t { clock_read, fenced_clock_read, marker_read, marker_write };
  // A vote that gate_ holds back until the server's clock, marker and stamp have been checked.
  struct vote {
    sender* from = nullptr;
    core::command command;
    std::uint64_t fence = 0;
    core::voter_id voter = 0;
    bool is_refusal = false;  // True if the reply is in refusals_.
  };

  [[nodiscard]] auto to_sender(std::string_view fault, core::time_point now) noexcept;
  void deliver_refusal(const vote& held, core::time_point now) noexcept;
  void send_write(core::voter_id v);
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void on_clock(const redisReply& reply, core::time_point sent, core::time_point now) noexcept;

  command_pipeline& pipeline_;
  query_listener& listener_;
  const protocol::identity& server_;
  stamp_checker& stamps_;
  const std::span<const voter_names> names_;
  // For each voter: the encoded command that is queued to write its marker.
  std::vector<std::string> writes_;
  core::vote_gate<vote> gate_;
  util::ring<protocol::stored_refusal> refusals_;
  bool has_fenced_write_ = false;             // True if no TIME has followed a fenced command yet.
  util::ring<core::time_point> fenced_sent_;  // When each pending fenced_clock_read was written.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H
