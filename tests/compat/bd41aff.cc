// A program written against release bd41aff. With both_releases.h, it uses every public name.
// Frozen: if this stops compiling or passing, fix the library.

#include <redlock/awaiting.h>
#include <redlock/completion.h>
#include <redlock/contract.h>
#include <redlock/export.h>
#include <redlock/stop_slot.h>

#include "both_releases.h"

namespace {

// These switches have no default: a new enumerator value would break them under -Werror=switch.
constexpr bool is_known(errc value) {
  switch (value) {
    case errc::held_by_other:
    case errc::no_quorum:
    case errc::too_slow:
    case errc::lost:
    case errc::not_held:
    case errc::cancelled:
    case errc::shut_down:
    case errc::invalid_argument:
    case errc::would_deadlock:
    case errc::overloaded:
    case errc::bad_configuration:
      return true;
  }
  return false;
}

constexpr bool is_known(answer value) {
  switch (value) {
    case answer::granted:
    case answer::refused:
    case answer::absent:
    case answer::foreign:
    case answer::guarded:
    case answer::duplicate:
    case answer::replica:
    case answer::denied:
    case answer::error:
    case answer::timed_out:
    case answer::unreachable:
    case answer::unsent:
      return true;
  }
  return false;
}

constexpr bool is_known(node_guard value) {
  switch (value) {
    case node_guard::none:
    case node_guard::restarted:
    case node_guard::promoted:
    case node_guard::unverified:
    case node_guard::clock_stepped:
    case node_guard::not_enrolled:
      return true;
  }
  return false;
}

void use_enums() {
  static_assert(is_known(errc::held_by_other));
  static_assert(is_known(answer::granted));
  static_assert(is_known(node_guard::none));
  CHECK(words<errc>(name, 1, 11) ==
        "held_by_other,no_quorum,too_slow,lost,not_held,cancelled,"
        "shut_down,invalid_argument,would_deadlock,overloaded,bad_configuration,");
  CHECK(words<answer>(name, 0, 11) ==
        "granted,refused,absent,foreign,guarded,duplicate,replica,"
        "denied,error,timed_out,unreachable,unsent,");
  CHECK(words<node_guard>(name, 0, 5) ==
        ",restarted,promoted,unverified,clock stepped,not enrolled,");
  CHECK(words<node_state>(name, 0, 5) == "connecting,up,down,denied,duplicate,replica,");
}

void use_failure() {
  constexpr votes split{.nodes = 5, .quorum = 3, .granted = 1, .refused = 4, .faults = 0};
  static_assert(split.granted == 1);
  const failure why(errc::no_quorum, split,
                    {node_answer{.node = "a:1", .answer = answer::granted, .text = ""}}, "detail");
  CHECK(why.votes() == split && why.nodes()[0].answer == answer::granted);
  CHECK(why.message().find("1 of 5") != std::string::npos);
  static_assert(split == votes{5, 3, 1, 4, 0} && votes{.nodes = 5, .faults = 2}.granted == 0);
  const votes positional{why.votes().nodes, 3, 1, 0, 4};
  CHECK(positional.granted == 1 && positional.refused == 0 && positional.faults == 4);
  votes changed = split;
  auto& [nodes, quorum, granted, refused, faults] = changed;
  CHECK(nodes == 5 && quorum == 3 && granted == 1 && refused == 4 && faults == 0);
  changed.granted = 0;
  CHECK(changed != split && changed == votes{.nodes = 5, .quorum = 3, .refused = 4});
  CHECK(failure(errc::no_quorum, changed, {}).message().find("0 of 5") != std::string::npos);
}

void use_options() {
  lock_manager locks({.nodes = sandbox().nodes,
                      .quorum = 3,
                      .node_timeout = 5s,
                      .connect_timeout = 10s,
                      .hung_timeout = 10s,
                      .drift_factor = 0.02,
                      .max_ttl = 5min,
                      .restart_guard = true,
                      .clock_guard = true,
                      .max_clock_offset = 10s,
                      .fairness = true,
                      .wakeups = true,
                      .key_prefix = "frozen:",
                      .client_name = "me",
                      .max_leases = 1,
                      .credentials =
                          [](const endpoint& e) {
                            return credentials{.username = e.username, .password = e.password};
                          },
                      .password_file = "",
                      .executor = nullptr,
                      .loop = nullptr});
  await_nodes(locks);
  result<lease> l = locks.acquire("r", {.ttl = 5min,
                                        .wait = 60s,
                                        .max_attempts = 0,
                                        .policy = retry_policy::custom,
                                        .retry_delay = 10ms,
                                        .retry_max = 1s,
                                        .spin_interval = 5ms,
                                        .spin_budget = 1s,
                                        .spin_tries = 0,
                                        .short_hold = 1ms,
                                        .long_hold = 1s,
                                        .retry_pause = short_pause,
                                        .retry_context = nullptr,
                                        .renewal = renewal::every(10s),
                                        .max_hold = 1h,
                                        .min_validity = 1s,
                                        .stop_margin = 1s,
                                        .stop = std::stop_token()});
  CHECK(options{}.max_leases == 100'000);
  CHECK(options{}.max_ttl == 60s);
  CHECK(l && l->remaining() > 1min && !l->failure());
  CHECK(fails(locks.acquire("second"), errc::overloaded));
  CHECK(fails(locks.acquire("long", {.ttl = 6min}), errc::invalid_argument));
  const holdings seen = locks.inspect("r").value();
  CHECK(seen.held() && seen.holder() == "me" && seen.nodes[0].answer == answer::granted);
  CHECK(l->release() && l->failure()->code() == errc::not_held);
  operation<holdings> again = locks.inspect_async("r");
  CHECK(!std::move(again).get()->held());
}

void use_status() {
  const node_holding one{
      .node = "a:1", .answer = answer::granted, .token = "t@me", .ttl = 1s, .text = ""};
  const holdings all{.nodes = {one}, .token = "t@me", .votes = 1, .quorum = 1, .known = true};
  CHECK(all.held() && all.holder() == "me");
  node_status n{.node = "a:1",
                .state = node_state::up,
                .latency = 1ms,
                .connects = 1,
                .pending = 0,
                .verified = true,
                .last_error = "",
                .guard = node_guard::not_enrolled,
                .no_vote_for = 2s};
  CHECK(n.guarded() == "no vote for another 2.0 s: not enrolled");
  n.no_vote_for = nanoseconds::max();
  CHECK(n.guarded() == "no vote for now: not enrolled");
  n.guard = node_guard::none;
  CHECK(n.guarded().empty());

  const lock_manager locks(sandbox(false));
  CHECK(eventually([&] { return locks.nodes()[0].guard == node_guard::restarted; }));
  CHECK(locks.nodes()[0].guarded().ends_with(" s: restarted"));
}

void use_stop_margin() {
  lock_manager locks(sandbox());
  const result<lease> l = locks.acquire(
      "margin", {.ttl = 60s, .wait = 60s, .renewal = renewal::manual(), .stop_margin = 59s});
  CHECK(l && eventually([&] { return l->stop_token().stop_requested(); }));
  CHECK(l->held() && !l->failure());
}

}  // namespace

int main() {
  use_status();
  use_common_names();
  use_enums();
  use_failure();
  use_options();
  use_stop_margin();
}
