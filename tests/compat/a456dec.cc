// A program written against release a456dec (0.4.0). It uses the public names that this release
// added; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include <redlock/redlock_c.h>

#include <atomic>
#include <map>
#include <string>

#include "addresses.h"
#include "both_releases.h"

namespace {

// The new functions that have no overload.
static_assert(frozen::are_unique(&lock_manager::locks, &lock_status::longest_wait,
                                 &redlock_options_set_event_callback));

// This switch has no default: a new enumerator would break it under -Werror=switch.
constexpr bool is_exclusive(lock_type type) {
  switch (type) {
    case lock_type::exclusive:
    case lock_type::reentrant:
    case lock_type::election:
      return true;
    case lock_type::shared:
    case lock_type::permit:
      break;
  }
  return false;
}

void use_uri_parameters() {
  const endpoint plain("redis://a");
  CHECK(plain.ttl_limit == 0s && plain.restart_guard && plain.address_map.empty());
  CHECK(!plain.sentinel_tls.has_value());
  CHECK(endpoint("redis://a?ttl_limit=10s").ttl_limit == 10s);
  CHECK(!endpoint("redis://a?restart_guard=0").restart_guard);

  const endpoint group(
      "rediss+sentinel://a:1,b:2?master=m&sentinel_tls=0&map=10.0.0.5:6379=c:3&map=10.0.0.6=d");
  CHECK(group.more_addresses.at(0).name() == "b:2" && group.sentinel_tls == false);
  const address_mapping one_port{.announced = {.host = "10.0.0.5", .port = 6379},
                                 .reachable = {.host = "c", .port = 3}};
  CHECK(group.address_map.at(0) == one_port && group.address_map.at(1).reachable.port == 0);
}

void use_options() {
  options o;
  CHECK(o.node_timeout == 500ms && !o.require_noeviction && !o.tls.accept_announced_ip);
  CHECK(!o.sentinel_credentials && o.sentinel_password_file.empty());
  o.sentinel_credentials = [](const endpoint&) { return credentials{"user", "secret"}; };
  o.sentinel_tls = {.ca_file = "ca.pem", .accept_announced_ip = true};
  const auto& [ca, certificate, key, name, verify] = o.sentinel_tls;
  CHECK(ca == "ca.pem" && certificate.empty() && key.empty() && name.empty() && verify);
}

// Returns the gauge of this name that has all these labels, or -1.
double gauge(const lock_manager& locks, std::string_view name,
             const std::map<std::string, std::string>& labels = {}) {
  for (const auto& family : prometheus_collector(locks).Collect()) {
    if (family.name != name || family.type != prometheus::MetricType::Gauge) continue;
    for (const auto& metric : family.metric) {
      std::map<std::string, std::string> found;
      for (const auto& label : metric.label) found[label.name] = label.value;
      if (std::ranges::includes(found, labels)) return metric.gauge.value;
    }
  }
  return -1;
}

void use_local_locks_and_waiters() {
  static_assert(waiters_seen_max >= 32 && is_exclusive(lock_type::election));
  CHECK(words<lock_type>(to_string, 0, 4) == "exclusive,reentrant,shared,permit,election,");

  redlock::testing::cluster nodes;
  nodes.manual_time();
  options o = nodes.options();
  lock_manager holder(o);
  o.client_name = "reader";
  lock_manager reader(o);
  lease held = holder.acquire("r", {.fenced = true}).value();
  nodes.advance(2s);
  auto waiting = reader.acquire_shared_async("r", {.wait = 1min}).future();
  nodes.advance(3s);

  const local_lock mine = holder.locks().at(0);
  CHECK(mine.resource == "r" && mine.type == lock_type::exclusive && mine.leases == 1);
  CHECK(mine.held_for >= 5s && mine.fence == held.fence() && !mine.longest_wait);
  const local_lock wanted = reader.locks().at(0);
  CHECK(wanted.type == lock_type::shared && wanted.waiters == 1 && wanted.longest_wait >= 3s);
  CHECK(holder.metrics().oldest_hold >= 5s && reader.metrics().longest_wait >= 3s);
  CHECK(gauge(holder, "redlock_oldest_hold_seconds") >= 5);
  CHECK(gauge(reader, "redlock_longest_wait_seconds") >= 3);

  const lock_status seen = holder.inspect("r").value();
  const lock_waiter& first = seen.waiters.at(0);
  CHECK(seen.waiting == 1U && first.client == "reader" && first.shared && first.permits == 0);
  CHECK(first.waited > 2s && seen.longest_wait() == first.waited);
  CHECK(held.release() && waiting.get().has_value());
}

void use_warnings() {
  options o = sandbox(false);
  o.require_noeviction = true;
  for (endpoint& node : o.nodes) node.restart_guard = false;
  lock_manager locks(o);
  await_nodes(locks);
  CHECK(locks.acquire("warned", {.wait = 30s}).has_value());
  const node_status node = locks.nodes().at(0);
  const node_warning& warning = node.warnings.at(0);
  CHECK(warning.code == "restart_guard" && !warning.text.empty() && warning != node_warning{});
  CHECK(gauge(locks, "redlock_node_warning", {{"node", node.node}, {"code", warning.code}}) == 1);
}

void use_c_options() {
  redlock_options* o = nullptr;
  CHECK(redlock_options_new(&o, nullptr) == 0);
  for (const char* name : {"tls_accept_announced_ip", "long_wait_ms", "require_noeviction"}) {
    CHECK(redlock_options_set_int(o, name, 1, nullptr) == 0);
  }
  for (const char* name :
       {"sentinel_password_file", "sentinel_tls_ca_file", "sentinel_tls_certificate_file",
        "sentinel_tls_key_file", "sentinel_tls_server_name"}) {
    CHECK(redlock_options_set_text(o, name, "x", 1, nullptr) == 0);
  }
  redlock_options_free(o);
}

void use_c_events() {
  static std::atomic<int> nodes_up = 0;
  const redlock_event_callback count = [](void* context, const redlock_event* event) {
    const auto& [kind, message, node, is_warning, why, missed] = *event;
    if (kind != std::string_view("node_up")) return;
    CHECK(*message != '\0' && *node != '\0' && is_warning == 0 && why == REDLOCK_OK && missed == 0);
    ++*static_cast<std::atomic<int>*>(context);
  };
  redlock_options* o = nullptr;
  redlock_manager* locks = nullptr;
  CHECK(redlock_options_new(&o, nullptr) == 0);
  CHECK(redlock_options_set_event_callback(o, count, &nodes_up, nullptr) == 0);
  CHECK(redlock_manager_new(o, &locks, nullptr) == 0);
  CHECK(eventually([] { return nodes_up >= 3; }));
  redlock_manager_free(locks);
  redlock_options_free(o);
}

}  // namespace

int main() {
  use_uri_parameters();
  use_options();
  use_local_locks_and_waiters();
  use_warnings();
  use_c_options();
  use_c_events();
}
