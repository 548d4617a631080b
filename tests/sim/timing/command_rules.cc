// The rules for which commands a node may get, and which it must get.

#include <algorithm>
#include <map>

#include "sim/timing/rule_checker.h"

namespace redlock::sim {
namespace {

// R3: a command that is still unsent when its round ends is dropped.
struct stale_command_checker final : rule_checker {
  explicit stale_command_checker(const context& c) : rule_checker(c, check::stale_command, "R3") {}

  void on_write(const core::command& cmd) override {
    if (cmd.what == core::verb::refill) {
      expect(cmd.round > op_.success.id, "a refill is written after the next success");
    } else if (cmd.what < core::verb::release) {
      expect(cmd.round == op_.round.id && op_.round.is_open,
             "a command is written after its round");
    }
    if (cmd.what != core::verb::acquire) return;
    expect(op_.now < op_.round.start + op_.timeout() - op_.timeout() / 4,
           "an acquire is written in the last quarter of its attempt");
  }
};

// A guarded node gets no acquire (D3). It gets no adoption either, unless the only reason for its
// guard is that the node is unverified (T3).
struct guarded_node_checker final : rule_checker {
  explicit guarded_node_checker(const context& c) : rule_checker(c, check::guarded_node, "D3") {}

  void on_command(const core::command& cmd) override { on_write(cmd); }
  void on_write(const core::command& cmd) override {
    const core::node_availability& nodes = op_.step.nodes;
    if (cmd.what == core::verb::acquire) {
      expect(!nodes.guarded.contains(cmd.node), "a guarded node gets an acquire");
    } else if (cmd.what == core::verb::renew && op_.valid_until == 0) {
      expect(!(nodes.guarded - nodes.unverified).contains(cmd.node),
             "a guarded node gets an adoption");
    }
  }
};

// R4: a node that owes a reply gets no further request, so that a stopped node has no backlog.
struct backlog_checker final : rule_checker {
  explicit backlog_checker(const context& c) : rule_checker(c, check::backlog, "R4") {}

  void on_input() override {
    const core::reply* const r = op_.reply_to(core::verb::release);
    if (r != nullptr) --unanswered[{r->to.node, r->to.attempt}];
  }
  void on_command(const core::command& cmd) override {
    if (cmd.what == core::verb::release) ++unanswered[{cmd.node, last[cmd.node] = cmd.attempt}];
    if (cmd.what >= core::verb::release) return;
    const bool owes_release =
        cmd.what == core::verb::acquire && unanswered[{cmd.node, last[cmd.node]}] > 0;
    expect(!op_.owing.contains(cmd.node) && !owes_release,
           "a node is asked again before it has answered");
  }

  std::map<core::node_id, core::attempt_id> last;  // The attempt of each node's last release.
  std::map<std::pair<core::node_id, core::attempt_id>, int> unanswered;  // Counts releases.
};

// D5: a renewal goes to all connected nodes, and to each hung node that has confirmed the key.
// Apart from such renewals, a node that is not up gets no command.
struct hung_node_checker final : rule_checker {
  explicit hung_node_checker(const context& c) : rule_checker(c, check::hung_node, "D5") {}

  void on_input() override {
    const core::reply* const r = op_.step.input.reply;
    if (r != nullptr && r->answer == answer::yes && r->to.what < core::verb::release) {
      said_yes.insert(r->to.node);
      // The refills that follow a success have the next round number.
      const bool is_late_yes =
          op_.is_held && op_.step.told == core::event::none &&
          r->to.round == op_.success.id + (r->to.what == core::verb::refill ? 1 : 0);
      if (is_late_yes && !op_.step.nodes.guarded.contains(r->to.node)) confirmed.insert(r->to.node);
    }
    if (op_.input_is(input_kind::on_clock_step))
      confirmed.erase(static_cast<core::node_id>(op_.step.input.number));
    confirmed = confirmed - op_.step.nodes.duplicate;
  }
  void on_command(const core::command& cmd) override {
    const core::node_availability& nodes = op_.step.nodes;
    const bool is_renewal = cmd.what == core::verb::renew && op_.is_held;
    const core::node_set hung = is_renewal ? nodes.hung & said_yes : core::node_set{};
    const core::reply* const r = op_.step.input.reply;
    const bool replaces_unsent = is_renewal && r != nullptr && r->answer == answer::unsent &&
                                 r->to.node == cmd.node && (nodes.hung - hung).contains(cmd.node);
    if (exempts(exemption::replaced_renewal, replaces_unsent)) return;
    expect((nodes.reachable() | hung).contains(cmd.node), "a command for a node that is not up");
    if (!is_renewal || !op_.opens_round(cmd)) return;
    core::node_set skipped = (nodes.reachable() | nodes.hung) - op_.owing;
    for (const core::command& other : op_.step.commands) skipped.erase(other.node);
    for (const core::node_id n : skipped) {
      if (exempts(exemption::hung_without_key, (nodes.hung - confirmed).contains(n))) continue;
      // A renewal may have begun earlier without sending a command. A node that was down at that
      // time has no part in the round, and so may be left out.
      if (!exempts(exemption::hidden_round, op_.may_hide_round))
        expect(false, "a renewal leaves a node out");
    }
  }
  void on_done() override { confirmed = confirmed | op_.success.yes; }

  core::node_set said_yes;   // The nodes that may get a renewal while hung: each once set the key.
  core::node_set confirmed;  // The nodes that must get one: their yes has counted for the lease.
};

// R1: a failed attempt is released at once on each node where it may have set the key. If a release
// must wait for a new connection, check::leftover judges it instead.
struct rollback_checker final : rule_checker {
  explicit rollback_checker(const context& c) : rule_checker(c, check::rollback, "R1") {}

  void on_write(const core::command& cmd) override {
    if (cmd.what == core::verb::acquire) written.insert(cmd.node);
  }
  void on_input() override {
    written = written & op_.step.nodes.reachable();
    const core::reply* const r = op_.reply_to(core::verb::acquire);
    if (r != nullptr && r->answer != answer::yes && r->answer != answer::error)
      written.erase(r->to.node);
    if (!op_.attempt_fails()) return;
    for (const core::command& cmd : op_.step.commands) {
      if (cmd.what == core::verb::release) written.erase(cmd.node);
    }
    expect(written.empty(), "a failed attempt is not rolled back at once");
  }

  core::node_set written;  // The connected nodes on which the attempt may have set the key.
};

}  // namespace

void add_command_rules(rule_checkers& all, const rule_checker::context& c) {
  all.push_back(std::make_unique<stale_command_checker>(c));
  all.push_back(std::make_unique<guarded_node_checker>(c));
  all.push_back(std::make_unique<backlog_checker>(c));
  all.push_back(std::make_unique<hung_node_checker>(c));
  all.push_back(std::make_unique<rollback_checker>(c));
}

}  // namespace redlock::sim
