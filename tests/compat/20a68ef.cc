// A program written against release 20a68ef. With both_releases.h, it uses every public name.
// Frozen: if this stops compiling or passing, fix the library.

#include <redlock/event.h>
#include <redlock/metrics.h>
#include <redlock/prometheus.h>
#include <redlock/shared_mutex.h>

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
    case errc::limit_reached:
    case errc::bad_configuration:
      return true;
  }
  return false;
}

constexpr bool is_known(answer value) {
  switch (value) {
    case answer::yes:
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

constexpr bool is_known(no_vote_reason value) {
  switch (value) {
    case no_vote_reason::none:
    case no_vote_reason::restarted:
    case no_vote_reason::promoted:
    case no_vote_reason::unverified:
    case no_vote_reason::clock_stepped:
      return true;
  }
  return false;
}

constexpr bool is_known(event_kind value) {
  switch (value) {
    case event_kind::node_up:
    case event_kind::node_down:
    case event_kind::node_guarded:
    case event_kind::node_replaced:
    case event_kind::granted:
    case event_kind::waiting:
    case event_kind::renewal_failed:
    case event_kind::expiring:
    case event_kind::lost:
    case event_kind::released:
      return true;
  }
  return false;
}

void use_enums() {
  static_assert(is_known(errc::held_by_other));
  static_assert(is_known(answer::yes));
  static_assert(is_known(no_vote_reason::none));
  static_assert(is_known(event_kind::node_up));
  CHECK(words<errc>(to_string, 1, 11) ==
        "held_by_other,no_quorum,too_slow,lost,not_held,cancelled,"
        "shut_down,invalid_argument,would_deadlock,limit_reached,bad_configuration,");
  CHECK(words<answer>(to_string, 0, 11) ==
        "yes,refused,absent,foreign,guarded,duplicate,replica,denied,"
        "error,timed_out,unreachable,unsent,");
  CHECK(words<no_vote_reason>(to_string, 0, 4) == ",restarted,promoted,unverified,clock stepped,");
  CHECK(words<event_kind>(to_string, 0, 9) ==
        "node_up,node_down,node_guarded,node_replaced,granted,waiting,"
        "renewal_failed,expiring,lost,released,");
  CHECK(words<node_state>(to_string, 0, 5) == "connecting,up,down,denied,duplicate,replica,");
}

void use_failure() {
  constexpr votes split{.nodes = 5, .quorum = 3, .yes = 1, .refused = 4, .faults = 0};
  static_assert(split.yes == 1);
  const failure why(errc::no_quorum, split,
                    {node_answer{.node = "a:1", .answer = answer::yes, .text = "", .left = 1s}},
                    "detail");
  CHECK(why.votes() == split && why.nodes()[0].answer == answer::yes);
  CHECK(why.message().find("1 of 5") != std::string::npos);
  static_assert(split == votes{5, 3, 1, 4, 0} && votes{.nodes = 5, .faults = 2}.yes == 0);
  const votes positional{why.votes().nodes, 3, 1, 0, 4};
  CHECK(positional.yes == 1 && positional.refused == 0 && positional.faults == 4);
  votes changed = split;
  auto& [nodes, quorum, yes, refused, faults] = changed;
  CHECK(nodes == 5 && quorum == 3 && yes == 1 && refused == 4 && faults == 0);
  changed.yes = 0;
  CHECK(changed != split && changed == votes{.nodes = 5, .quorum = 3, .refused = 4});
  CHECK(failure(errc::no_quorum, changed, {}).message().find("0 of 5") != std::string::npos);
  static_assert(split != votes{});
  const auto& [node, said, text, left] = why.nodes()[0];
  CHECK(node == "a:1" && said == answer::yes && text.empty() && left == 1s);
  CHECK(why.resource().empty() && why.about("r").resource() == "r");
}

void use_options() {
  lock_manager locks({.nodes = sandbox().nodes,
                      .quorum = 3,
                      .node_timeout = 5s,
                      .connect_timeout = 10s,
                      .hung_timeout = 10s,
                      .drift_factor = 0.02,
                      .restart_guard = true,
                      .clock_guard = true,
                      .max_clock_offset = 10s,
                      .fairness = true,
                      .wakeups = true,
                      .key_prefix = "frozen:",
                      .client_name = "me",
                      .max_locks = 1,
                      .credentials =
                          [](const endpoint& e) {
                            return credentials{.username = e.username, .password = e.password};
                          },
                      .password_file = "",
                      .tls = {.ca_file = "",
                              .certificate_file = "",
                              .key_file = "",
                              .server_name = "",
                              .verify = true},
                      .executor = nullptr,
                      .on_event = nullptr,
                      .long_wait = 1s,
                      .loop = nullptr});
  await_nodes(locks);
  result<lease> l = locks.acquire("r", {.ttl = 60s,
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
                                        .fenced = true,
                                        .owner = "",
                                        .permits = 0,
                                        .stop = std::stop_token()});
  CHECK(options{}.max_locks == 100'000);
  CHECK(options::from_environment().nodes.size() == 3);
  CHECK(options{}.tls == tls_options{} && endpoint("rediss://127.0.0.1").tls);
  CHECK(l && l->fence() > 0 && !l->why());
  CHECK(fails(locks.acquire("second"), errc::limit_reached));
  CHECK(fails(locks.acquire("long", {.ttl = 61s}), errc::invalid_argument));
  const lock_status seen = locks.inspect("r").value();
  CHECK(seen.holder() == "me" && seen.holders.size() == 1 && seen.nodes[0].answer == answer::yes);
  CHECK(l->release() && l->why()->code() == errc::not_held);
  operation<lock_status> again = locks.inspect_async("r");
  CHECK(!std::move(again).get()->held());
}

void use_status() {
  const lock_holder holder{.token = "t@me", .owner = "", .shared = false, .permits = 0, .ttl = 1s};
  const node_lock_status one{.node = "a:1",
                             .answer = answer::yes,
                             .token = "t@me",
                             .ttl = 1s,
                             .holders = {holder},
                             .text = ""};
  const lock_status all{
      .nodes = {one}, .token = "t@me", .holders = {holder}, .votes = 1, .quorum = 1, .known = true};
  CHECK(all.held() && all.holder() == "me");
  const node_status n{.node = "a:1",
                      .state = node_state::up,
                      .latency = 1ms,
                      .connects = 1,
                      .pending = 0,
                      .verified = true,
                      .last_error = "",
                      .server = "Redis",
                      .eviction = "noeviction",
                      .no_vote = no_vote_reason::promoted,
                      .no_vote_for = 2s};
  CHECK(n.no_vote_text() == "no vote for another 2.0 s: promoted");
  const auto [node, state, latency, connects, pending, verified, error, server, eviction, reason,
              left] = n;
  CHECK(node == "a:1" && state == node_state::up && latency == 1ms && connects == 1 &&
        pending == 0);
  CHECK(verified && error.empty() && server == "Redis" && eviction == "noeviction");
  CHECK(reason == no_vote_reason::promoted && left == 2s);
  const auto [ca, certificate, key, name, verifies] = tls_options{"a", "b", "c", "d", false};
  CHECK(ca + certificate + key + name == "abcd" && !verifies);
  const event e{.kind = event_kind::node_guarded,
                .at = {},
                .node = n,
                .resources = {},
                .lasted = 0s,
                .left = 0s,
                .why = std::nullopt,
                .missed = 0};
  CHECK(e.message().find("promoted") != std::string::npos);

  std::atomic<int> guarded = 0;
  options o = sandbox(false);
  o.on_event = [&](const event& told) {
    if (told.kind == event_kind::node_guarded) ++guarded;
  };
  const lock_manager locks(o);
  CHECK(eventually([&] { return guarded >= 3; }));
  CHECK(locks.nodes()[0].no_vote == no_vote_reason::restarted);
}

void use_lock_kinds() {
  static_assert(resources_max >= 64 && owner_bytes_max >= 256 && permits_max >= 64 &&
                holders_seen_max >= 1000);
  lock_manager locks(sandbox());
  await_nodes(locks);
  const std::vector<std::string> names{"a", "b"};
  const lease set = locks.acquire(names).value();
  CHECK(std::ranges::equal(set.resources(), names));
  CHECK(locks.acquire({"b", "c"}).error().resource() == "b");
  CHECK(fails(locks.acquire_async(names).get(), errc::held_by_other));
  CHECK(fails(locks.acquire_async({"a", "d"}).get(), errc::held_by_other));
  const auto count = [](const lease& l, std::stop_token) { return l.resources().size(); };
  CHECK(*locks.with({"e", "f"}, {}, count) == 2);
  CHECK(fails(locks.with(names, {}, count), errc::held_by_other));

  const lease reader = locks.acquire_shared("shared").value();
  CHECK(locks.acquire_shared_async("shared").get().has_value());
  const lease outer = locks.acquire("owned", {.owner = "me"}).value();
  CHECK(locks.acquire("owned", {.owner = "me"})->token() == outer.token());
  const lease permit = locks.acquire("pool", {.permits = 1}).value();
  CHECK(fails(locks.acquire("pool", {.permits = 1}), errc::held_by_other));
  mutex fenced(locks, "fenced", {.fenced = true});
  CHECK(fenced.try_lock() && fenced.fence() > 0);

  shared_mutex m(locks, "catalogue");
  shared_mutex rival(locks, "catalogue");
  m.lock_shared();
  CHECK(m.held() && !rival.try_lock() && !rival.try_lock_for(0s) &&
        !rival.try_lock_until(clock::now()));
  m.unlock_shared();
  m.lock();
  CHECK(!rival.try_lock_shared() && !rival.try_lock_shared_for(0s) &&
        !rival.try_lock_shared_until(clock::now()));
  CHECK(rival.last_failure()->code() == errc::held_by_other);
  m.unlock();
}

void use_metrics() {
  histogram h;
  h.add(histogram::bounds[0]);
  CHECK(h.counts()[0] == 1 && h.total() == 1 && h.sum() == 100us);
  const metrics expected{
      .grants = 1,
      .failures = {},
      .attempts = 1,
      .rollbacks = 0,
      .acquiring = 0,
      .leases = 1,
      .renewals = 0,
      .failed_renewals = 0,
      .ran_out = 0,
      .disowned = 0,
      .unconfirmed_releases = 0,
      .time_to_lock = h,
      .hold_time = {},
      .renewal_slack = {},
      .quorum = 2,
      .nodes = {node_metrics{.status = {}, .reply_time = h, .timeouts = 0, .errors = {}}}};
  lock_manager locks(sandbox());
  const lease l = locks.acquire("counted").value();
  CHECK(eventually([&] {
    const metrics m = locks.metrics();
    return m.grants == expected.grants && m.leases == expected.leases &&
           m.quorum == expected.quorum;
  }));

  std::string exported = " ";
  for (const auto& family : prometheus_collector(locks, {{"service", "frozen"}}).Collect()) {
    exported += family.name + " ";
    for (const auto& metric : family.metric) {
      for (const auto& label : metric.label) exported += label.name + "=" + label.value + " ";
    }
  }
  std::istringstream released(
      "redlock_acquires_total redlock_attempts_total redlock_rollbacks_total "
      "redlock_renewals_total redlock_losses_total redlock_unconfirmed_releases_total "
      "redlock_acquiring redlock_leases redlock_quorum redlock_acquire_seconds "
      "redlock_hold_seconds redlock_renewal_slack_seconds redlock_node_up redlock_node_votes "
      "redlock_node_connects_total redlock_node_timeouts_total redlock_node_errors_total "
      "redlock_node_reply_seconds service=frozen result=granted result=held_by_other "
      "result=limit_reached result=confirmed result=failed reason=ran_out reason=disowned");
  for (std::string word; released >> word;) {
    check(exported.find(" " + word + " ") != std::string::npos, __FILE__, __LINE__, word.c_str());
  }
}

}  // namespace

int main() {
  use_status();
  use_common_names();
  use_enums();
  use_failure();
  use_options();
  use_lock_kinds();
  use_metrics();
}
