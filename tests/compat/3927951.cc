// A program written against release 3927951 (0.3.0). It uses the public names that this release
// added, including the C API; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include <poll.h>
#include <redlock/asio.h>
#include <redlock/redlock_c.h>

#include <asio/io_context.hpp>
#include <asio/use_future.hpp>

#include "addresses.h"
#include "both_releases.h"

namespace {

// These switches have no default: a new enumerator would break them under -Werror=switch.
constexpr bool has_failover(topology of) {
  switch (of) {
    case topology::standalone:
      return false;
    case topology::sentinel:
    case topology::cluster:
      break;
  }
  return true;
}

constexpr bool is_guarded(owner_guard by) {
  switch (by) {
    case owner_guard::none:
      return false;
    case owner_guard::unconfirmed:
    case owner_guard::unmarked:
    case owner_guard::new_owner:
      break;
  }
  return true;
}

void use_deployments() {
  const endpoint group(
      "redis+sentinel://a?addr=b:1&master=m&sentinel_username=u&sentinel_password=p");
  const server_address second{.host = "b", .port = 1};
  CHECK(group.topology == topology::sentinel && group.port == 26379 && group.master_name == "m");
  CHECK(group.sentinel_username == "u" && group.sentinel_password == "p");
  CHECK(group.more_addresses.at(0) == second && second.name() == "b:1");
  const endpoint shards("redis+cluster://a?votes=3");
  CHECK(has_failover(shards.topology) && shards.votes == 3);
  CHECK(to_string(owner_guard::unconfirmed) == "unconfirmed");
}

void use_leases_and_status() {
  redlock::testing::cluster nodes;
  nodes.manual_time();
  options o = nodes.options();
  CHECK(o.batching && o.node_timeout == 50ms);
  o.batching = false;
  lock_manager locks(o);
  lease held = locks.acquire("r", {.renewal = renewal::manual(), .fenced = true}).value();
  CHECK(held.renew(20s) && held.renew_async(30s).get() && held.remaining() > 20s);

  const lock_status seen = locks.inspect("r").value();
  CHECK(seen.taken == true && seen.last_fence == held.fence());
  CHECK(seen.nodes[0].taken && !seen.nodes[0].foreign && seen.nodes[0].key_ttl > 20s);
  const node_status node = locks.nodes().at(1);
  CHECK(!is_guarded(node.ownership) && node.entry == 1 && node.address.empty());
  const metrics counted = locks.metrics();
  CHECK(counted.voters == 3 && counted.admission_queue == 0 && counted.admission_delay.sum() < 1s);

  CHECK(held.release_after(1min) && !held.held());
  CHECK(fails(locks.acquire("r"), errc::held_by_other));
  nodes.advance(61s);
  held = locks.acquire("r").value();
  CHECK(held.release_after_async(0s).get());

  const lock_manager other(nodes.options());
  const prometheus_collector both(std::vector<prometheus_collector::source>{
      {.locks = locks, .labels = {{"pool", "a"}}}, {.locks = other, .labels = {{"pool", "b"}}}});
  CHECK(both.Collect().size() == prometheus_collector(locks).Collect().size());
}

void use_election() {
  redlock::testing::cluster nodes;
  lock_manager locks(nodes.options());
  election vote(locks, "e", {.max_hold = 20s, .poll_interval = 100ms, .value = "here"});
  CHECK(!vote.current_leader().value());
  lease term = vote.campaign().value();
  const leader_info first = vote.current_leader_async().get().value();
  CHECK(first.value == "here" && first.term == term.fence() && first.token == term.token());
  CHECK(fails(term.stopped_async().get(), errc::too_slow));
  CHECK(term.why()->message().find("max_hold") != std::string::npos);
  CHECK(!vote.next_leader(first).value());
  term = vote.campaign_async(std::stop_token{}).get().value();
  CHECK(vote.next_leader_async(first, std::stop_token{}).get().value().term > first.term);
}

// The I/O executor has work until the operation ends, although a future's handler runs elsewhere.
void use_asio() {
  lock_manager locks(sandbox());
  lease held = locks.acquire("asio", {.wait = 30s}).value();
  asio::io_context io;
  auto next = redlock::async(io, locks.acquire_async("asio", {.wait = 60s}), asio::use_future);
  io.poll();
  CHECK(!io.stopped() && held.release());
  io.run();
  CHECK(locks.metrics().grants == 2 && next.get().has_value());
}

static_assert(REDLOCK_OK == 0 && REDLOCK_HELD_BY_OTHER == 1 && REDLOCK_NO_QUORUM == 2 &&
              REDLOCK_TOO_SLOW == 3 && REDLOCK_LOST == 4 && REDLOCK_NOT_HELD == 5 &&
              REDLOCK_CANCELLED == 6 && REDLOCK_SHUT_DOWN == 7 && REDLOCK_INVALID_ARGUMENT == 8 &&
              REDLOCK_WOULD_DEADLOCK == 9 && REDLOCK_LIMIT_REACHED == 10 &&
              REDLOCK_BAD_CONFIGURATION == 11 && REDLOCK_NO_MEMORY == 100 &&
              REDLOCK_SYSTEM_ERROR == 101);

auto c_options(std::initializer_list<std::pair<const char*, std::int64_t>> numbers) {
  redlock_options* o = nullptr;
  CHECK(redlock_options_new(&o, nullptr) == 0);
  for (const auto& [name, value] : numbers)
    CHECK(redlock_options_set_int(o, name, value, nullptr) == 0);
  return std::shared_ptr<redlock_options>(o, redlock_options_free);
}

// Calls start(callback, context), and returns the handle that the callback gets.
template <class Handle>
Handle* await_handle(auto start) {
  std::atomic<Handle*> got = nullptr;
  const auto keep = [](void* context, redlock_status status, const char*, Handle* handle) {
    CHECK(status == REDLOCK_OK);
    *static_cast<std::atomic<Handle*>*>(context) = handle;
  };
  CHECK(start(keep, &got) == 0 && eventually([&] { return got != nullptr; }));
  return got;
}

void use_c_options() {
  const auto o = c_options({});
  for (const char* name : {"quorum", "node_timeout_ms", "connect_timeout_ms", "hung_timeout_ms",
                           "drift_ppm", "max_ttl_ms", "max_clock_offset_ms", "max_locks",
                           "restart_guard", "clock_guard", "fairness", "wakeups", "batching"}) {
    CHECK(redlock_options_set_int(o.get(), name, 1, nullptr) == 0);
  }
  for (const char* name : {"ttl_ms", "max_hold_ms", "stop_margin_ms", "wait_ms", "max_attempts",
                           "retry_delay_ms", "retry_max_ms", "renew_every_ms", "min_validity_ms",
                           "fenced", "shared", "permits", "poll_interval_ms"}) {
    CHECK(redlock_options_set_int(o.get(), name, 1, nullptr) == 0);
  }
  for (const char* name :
       {"nodes", "key_prefix", "client_name", "password_file", "tls_ca_file",
        "tls_certificate_file", "tls_key_file", "tls_server_name", "owner", "value"}) {
    CHECK(redlock_options_set_text(o.get(), name, "x", 1, nullptr) == 0);
  }
  char* message = nullptr;
  const redlock_status status = redlock_options_set_int(o.get(), "fenced", 2, &message);
  CHECK(redlock_status_name(status) == std::string_view("invalid_argument") && message != nullptr);
  redlock_free(message);
}

void use_c_lease(redlock_manager* locks) {
  const auto o =
      c_options({{"wait_ms", -1}, {"ttl_ms", 30'000}, {"renew_every_ms", 0}, {"fenced", 1}});
  redlock_lease* held = nullptr;
  CHECK(redlock_acquire(locks, "r", 1, o.get(), nullptr, &held, nullptr) == 0);
  CHECK(redlock_lease_held(held) == 1 && redlock_lease_fence(held) > UINT32_MAX);
  CHECK(redlock_lease_renew(held, 60'000, nullptr) == 0 &&
        redlock_lease_remaining_ms(held) > 30'000);
  std::size_t length = 0;
  CHECK(redlock_lease_token(held, &length) != nullptr && length > 32);

  redlock_cancel* cancel = nullptr;
  redlock_lease* none = nullptr;
  CHECK(redlock_cancel_new(&cancel, nullptr) == 0 && redlock_cancel_request(cancel, nullptr) == 0);
  CHECK(redlock_acquire(locks, "r", 1, o.get(), cancel, &none, nullptr) == REDLOCK_CANCELLED);
  redlock_cancel_free(cancel);

  pollfd stop{.fd = -1, .events = POLLIN, .revents = 0};
  CHECK(redlock_lease_stop_fd(held, &stop.fd, nullptr) == 0 && ::poll(&stop, 1, 0) == 0);
  CHECK(redlock_lease_release(held, nullptr) == 0 && ::poll(&stop, 1, 60'000) == 1);
  CHECK(redlock_lease_why(held, nullptr) == REDLOCK_NOT_HELD);
  redlock_lease_free(held);
}

void use_c_sets_and_callbacks(redlock_manager* locks) {
  const auto o = c_options({{"wait_ms", 30'000}});
  const std::array names{"a", "b"};
  const std::array<std::size_t, 2> lengths{1, 1};
  redlock_lease* held = nullptr;
  CHECK(redlock_acquire_set(locks, names.data(), lengths.data(), 2, o.get(), nullptr, &held,
                            nullptr) == 0);
  redlock_lease_free(held);
  redlock_lease_free(await_handle<redlock_lease>([&](redlock_lease_callback f, void* context) {
    return redlock_acquire_set_async(locks, names.data(), lengths.data(), 2, o.get(), nullptr, f,
                                     context, nullptr);
  }));
  redlock_lease_free(await_handle<redlock_lease>([&](redlock_lease_callback f, void* context) {
    return redlock_acquire_async(locks, "a", 1, o.get(), nullptr, f, context, nullptr);
  }));
}

void use_c_election(redlock_manager* locks) {
  const auto o = c_options({{"poll_interval_ms", 5}});
  redlock_election* vote = nullptr;
  redlock_leader* nobody = nullptr;
  redlock_lease* term = nullptr;
  CHECK(redlock_options_set_text(o.get(), "value", "here", 4, nullptr) == 0);
  CHECK(redlock_election_new(locks, "e", 1, o.get(), &vote, nullptr) == 0);
  CHECK(redlock_election_leader(vote, nullptr, nullptr, &nobody, nullptr) == 0);
  CHECK(redlock_campaign(vote, nullptr, &term, nullptr) == 0);
  auto* const leader = await_handle<redlock_leader>([&](redlock_leader_callback f, void* context) {
    return redlock_election_leader_async(vote, nobody, nullptr, f, context, nullptr);
  });
  CHECK(redlock_leader_value(leader, nullptr) == std::string_view("here"));
  CHECK(redlock_leader_term(leader) == redlock_lease_fence(term));
  redlock_leader_free(leader);
  redlock_leader_free(nobody);
  redlock_lease_free(term);
  redlock_lease_free(await_handle<redlock_lease>([&](redlock_lease_callback f, void* context) {
    return redlock_campaign_async(vote, nullptr, f, context, nullptr);
  }));
  redlock_election_free(vote);
}

void use_c_api() {
  CHECK(redlock_version() == std::string_view(REDLOCK_VERSION));
  use_c_options();
  const auto o = c_options({{"node_timeout_ms", 5'000}, {"connect_timeout_ms", 10'000}});
  redlock_manager* locks = nullptr;
  CHECK(redlock_manager_new(o.get(), &locks, nullptr) == 0);
  use_c_lease(locks);
  use_c_sets_and_callbacks(locks);
  use_c_election(locks);
  CHECK(redlock_manager_close(locks, nullptr) == 0);
  redlock_manager_free(locks);
}

}  // namespace

int main() {
  use_deployments();
  use_leases_and_status();
  use_election();
  use_asio();
  use_c_api();
}
