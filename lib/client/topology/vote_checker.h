// vote_checker: the I/O of one connection's vote_gate. It reads the markers and the clock behind
// the votes of each write, and reports those votes to their senders (D4, V5). It also writes
// markers.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H

#include <span>
#include <string>
#include <vector>

#include "client/topology/node_queries.h"
#include "core/safety/vote_gate.h"
#include "protocol/stored_format.h"

namespace redlock::client {

// The names that belong to one vote with a marker.
struct voter_names {
  explicit voter_names(std::string_view hash_tag)
      : tag(hash_tag), marker_key(protocol::marker_key(tag)) {
    protocol::append_command(read_marker, {"GET", marker_key});
  }

  std::string_view tag;  // empty on a server without hash slots
  std::string marker_key;
  std::string read_marker;  // the command
};

// Thread safety: the loop thread.
class vote_checker final : private query {
 public:
  // `names` is indexed by vote, and empty if there are no markers. A request's group is its vote.
  vote_checker(command_pipeline& pipeline, query_listener& l, const protocol::identity& server,
               bool checks_clock, std::span<const voter_names> names)
      : pipeline_(pipeline),
        listener_(l),
        server_(server),
        names_(names),
        writes_(names.size()),
        gate_(checks_clock, !names.empty()) {}

  void read_clock() { pipeline_.enqueue({.plain = this, .step = clock_read}); }
  void read_marker(core::voter_id v) {
    pipeline_.enqueue({.plain = this, .voter = v, .step = marker_read});
  }
  // These two read the marker again afterwards.
  void write_marker(core::voter_id v, std::uint64_t epoch, core::milliseconds wait);
  void carry_marker(core::voter_id v, std::uint64_t epoch, const core::marker& old,
                    core::milliseconds deadline);

  void on_script_write(const request& r) { gate_.on_written(r.command.what, r.voter); }
  void on_write_end(core::time_point now) noexcept {
    if (gate_.is_check_due()) write({.plain = this, .step = clock_read}, now);
  }
  void on_script_reply(const request& to, const protocol::node_reply& r, core::time_point now) {
    if (!gate_.must_hold(to.command.what, r.answer)) return to.from->on_result(to.command, r, now);
    gate_.hold(to.voter, {to.from, to.command, r.fence});
  }
  void on_disconnected(std::string_view why, core::time_point now) noexcept;

 private:
  enum step : std::uint8_t { clock_read, marker_read, marker_write };
  struct vote {
    sender* from = nullptr;
    core::command command;
    std::uint64_t fence = 0;
  };

  void send_write(core::voter_id v);
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void on_clock(const redisReply& reply, core::time_point sent, core::time_point now) noexcept;

  command_pipeline& pipeline_;
  query_listener& listener_;
  const protocol::identity& server_;
  const std::span<const voter_names> names_;
  std::vector<std::string> writes_;  // by vote: the next command that writes its marker
  core::vote_gate<vote> gate_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_VOTE_CHECKER_H
