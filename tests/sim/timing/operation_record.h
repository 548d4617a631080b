// operation_record: what an observer knows about one operation from its inputs, commands and
// events. It judges nothing, and predicts nothing. All times are on the client's clock.

#ifndef REDLOCK_TESTS_SIM_TIMING_OPERATION_RECORD_H
#define REDLOCK_TESTS_SIM_TIMING_OPERATION_RECORD_H

#include <span>

#include "client/operations/operation_tracer.h"
#include "sim/operation_facts.h"

namespace redlock::sim {

using input_kind = client::operation_input::kind;

// One input of an operation, and its outputs.
struct operation_step {
  client::operation_input input = {};
  core::node_availability nodes = {};  // The state of the nodes, as given to the operation.
  std::span<const core::command> commands = {};
  core::event told = core::event::none;
  errc error = errc::not_held;  // The error that the caller gets if `told` is a failure.
  ns valid_until = 0;
  std::uint64_t fence = 0;
};

// An attempt, a renewal or a release, as far as its commands and replies show it.
struct round_record {
  core::verb what = core::verb::acquire;
  core::round_id id = 0;
  ns start = 0;  // When its first command was issued. The round began no later.
  ns ttl = 0;
  core::node_set asked = {}, answered = {}, yes = {}, no = {};
  core::node_set resent = {};  // The nodes that have confirmed a release only when it was resent.
  bool is_open = false;        // False once the round has certainly ended.
  bool has_timed_out = false;  // True once the client has reported its timeout.
  // True once the holder has been told that this renewal failed. The round can still succeed later
  // (N3).
  bool has_failed = false;
  bool was_hidden = false;     // True if the round may have begun before its first command.
  bool saw_reconnect = false;  // True if a node has been reconnecting during the round (A7).

  [[nodiscard]] core::node_set pending() const noexcept { return asked - answered; }
};

struct operation_record {
  // For each step, call these functions in this order. Call on_command() once for each of the
  // step's commands.
  void on_input(const operation_step& next, ns at) noexcept;
  void on_event() noexcept;
  void on_command(const core::command& cmd) noexcept;
  void on_done() noexcept { note_hidden_round(); }

  [[nodiscard]] bool input_is(input_kind what) const noexcept { return step.input.what == what; }
  // Returns the present input if it is a reply to a command with the verb `what`, and otherwise
  // null.
  [[nodiscard]] const core::reply* reply_to(core::verb what) const noexcept;
  [[nodiscard]] bool opens_round(const core::command& cmd) const noexcept;
  [[nodiscard]] bool is_open(core::verb what) const noexcept {
    return round.is_open && round.what == what;
  }
  // True if the open attempt fails with the present input. Call it before on_event().
  [[nodiscard]] bool attempt_fails() const noexcept;
  [[nodiscard]] bool blocks_quorum(core::node_set lacking) const noexcept {
    return lacking.size() > config.nodes - config.quorum;
  }
  [[nodiscard]] ns timeout() const noexcept {
    return std::min(config.node_timeout.count(), length(config.ttl) / 2);
  }
  [[nodiscard]] ns signal_at() const noexcept { return valid_until - config.stop_margin.count(); }
  [[nodiscard]] bool may_renew() const noexcept { return is_held && now < signal_at(); }

  core::lock_config config;
  // The latest step. Its reply and commands are valid only while that step is being judged.
  operation_step step = {};
  ns now = 0;
  core::attempt_id attempt = 0;  // The attempt whose token is in use.
  round_record round = {};       // The latest round.
  round_record success = {};     // The latest grant or successful renewal.
  core::node_set owing = {};     // The nodes that owe a reply to a command that sets the key.
  ns renewal_ttl = length(config.ttl);  // The TTL that the holder has last asked for.
  ns ended_at = no_time;  // When release_after() began its round, perhaps without any command.
  ns valid_until = 0;
  std::uint64_t fence = 0;
  bool is_held = false;  // True from the grant until a loss, a release or a detach.
  // True if a renewal may have begun without sending a command, because every node owed a reply or
  // was not connected (R4, A7).
  bool may_hide_round = false;

 private:
  void on_reply(const core::reply& r) noexcept;
  void note_hidden_round() noexcept;
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_TIMING_OPERATION_RECORD_H
