// A release fails if the keys of its short hold were deleted, but not if a waiter has taken them
// over. On real servers (R7).

#include <map>
#include <stop_token>

#include "redlock/election.h"
#include "support/fair_queue.h"
#include "support/live.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

// Deletes the key on the first `count` nodes, once all have it.
void delete_key(masters& nodes, const std::string& resource, std::size_t count) {
  ASSERT_TRUE(eventually([&] { return nodes.count(key_of(resource)) == nodes.size(); }));
  for (std::size_t n = 0; n < count; ++n) nodes[n].require({"DEL", key_of(resource)});
}

TEST(a_release_after_a_deletion, fails_for_every_lock_type_if_a_rival_could_enter) {
  for (const std::size_t size : {1U, 3U, 5U}) {
    masters nodes(size);
    connected_manager locks(nodes.options());
    connected_manager rival(nodes.options());
    int number = 0;
    for (lock_options type : {lock_options{}, {.fenced = true}, {.owner = "a"}, {.permits = 2}}) {
      const std::string resource = std::to_string(++number);
      type.ttl = 60s;
      lease held = must(locks.acquire(resource, type));
      delete_key(nodes, resource, size / 2 + 1);
      const lease intruder = must(rival.acquire(resource, {.wait = 30s}));
      EXPECT_TRUE(failed_with(errc::lost, held.release())) << size << ' ' << resource;
      EXPECT_TRUE(intruder.held());
    }
  }
}

TEST(a_release_after_a_deletion, succeeds_if_only_a_minority_lacks_the_key) {
  masters nodes(5);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire("r", {.ttl = 60s}));
  delete_key(nodes, "r", 2);
  EXPECT_TRUE(succeeded(held.release()));
}

TEST(a_release_after_a_deletion, succeeds_if_only_the_lead_lacks_the_key_and_wakes_a_waiter) {
  for (lock_options type : {lock_options{}, {.fenced = true}, {.owner = "a"}, {.permits = 1}}) {
    masters nodes(3);
    paths route(nodes);
    connected_manager locks(route.options());
    type.ttl = 60s;
    lease held = must(locks.acquire("r", type));
    ASSERT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
    crowd waiters(nodes);
    lock_options waits = asks_when_told;
    waits.permits = type.permits;
    ASSERT_TRUE(waiters.join(nodes.options(), waits));
    const std::size_t lead = lead_of(nodes);
    nodes.del(lead, key_of("r"));

    // The waiter's attempt reaches the other nodes before the release does.
    for (const std::size_t i : {1U, 2U}) route[(lead + i) % 3].hold(direction::requests);
    const std::size_t joins = nodes[lead].calls("lpush");
    pending<void> released(held.release_async());
    ASSERT_TRUE(
        eventually([&] { return waiters[0].ended() || nodes[lead].calls("lpush") > joins; }));
    for (proxy& path : route) path.pass(direction::requests);
    EXPECT_TRUE(succeeded(released.take()));
  }
}

TEST(a_release_after_a_deletion, names_the_resource_of_a_set) {
  masters nodes(3);
  connected_manager locks(nodes.options());
  lease held = must(locks.acquire({"a", "b", "c"}, {.ttl = 60s}));
  delete_key(nodes, "b", 3);
  const result<void> released = held.release();
  ASSERT_TRUE(failed_with(errc::lost, released));
  EXPECT_EQ(released.error().resource(), "b");
}

TEST(a_release_after_a_deletion, fails_with_and_repeats_a_term) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  const result<int> value = locks.with("r", {.ttl = 60s}, [&](const lease&) {
    delete_key(nodes, "r", 1);
    return 7;
  });
  EXPECT_TRUE(failed_with(errc::lost, value));

  int terms = 0;
  election vote(locks, "e", {.ttl = 60s});
  EXPECT_TRUE(succeeded(vote.run([&](const std::stop_token&) {
    if (++terms == 1) delete_key(nodes, "e", 1);
  })));
  EXPECT_EQ(terms, 2);
}

TEST(a_release_without_a_deletion, succeeds_if_a_leave_wakes_a_waiter_of_another_queue) {
  for (const lock_options& type : {lock_options{.ttl = 60s}, {.ttl = 60s, .fenced = true}}) {
    masters nodes(5);
    paths route(nodes);
    paths waiters_route(nodes);
    paths leavers_route(nodes);

    // The holder has waited, so its release reserves the lock on every node.
    connected_manager first(nodes.options());
    lease earlier = must(first.acquire("r", type));
    crowd holder(nodes);
    lock_options waits = type;
    waits.wait = wait_forever;
    ASSERT_TRUE(holder.join(route.options(), waits));
    const std::size_t lead = lead_of(nodes);
    ASSERT_TRUE(succeeded(earlier.release()));
    lease held = must(holder[0].take());
    ASSERT_TRUE(eventually([&] { return held.nodes_held() == 5 && places(nodes).empty(); }));

    // Two clients cannot reach the lead, so they queue on another node (W10).
    waiters_route[lead].refuse();
    lock_manager waiters_locks(waiters_route.options());
    pending<lease> waiter(waiters_locks.acquire_async("r", asks_when_told));
    ASSERT_TRUE(wait_for_places(nodes, 1));
    leavers_route[lead].refuse();
    lock_manager leavers_locks(leavers_route.options());
    std::stop_source stop;
    waits.stop = stop.get_token();
    pending<lease> leaver(leavers_locks.acquire_async("r", waits));
    ASSERT_TRUE(wait_for_places(nodes, 2));
    ASSERT_TRUE(eventually([&] { return wakeup_connections(nodes) >= 5 + 4 + 4; }));
    const std::size_t other = lead_of(nodes);

    // One gives up. Its leave is late, and will find no entry, as after a wake-up (W9).
    leavers_route[other].hold(direction::requests);
    nodes[other].require({"RPOP", queue_key});
    stop.request_stop();

    // The release reaches only the two leads. The reservation must outlast a pause of this test.
    std::map<std::size_t, std::size_t> late_nodes;  // with their counts of script calls
    for (std::size_t n = 0; n < nodes.size(); ++n) {
      if (n != lead && n != other) late_nodes[n] = 0;
    }
    for (const auto& [n, calls] : late_nodes) route[n].hold(direction::requests);
    const auto value = [&] { return nodes[other].command({"GET", key_of("r")}).text; };
    const std::string token = value();
    pending<void> released(held.release_async());
    ASSERT_TRUE(eventually([&] { return value() != token; }));
    nodes[other].require({"SET", key_of("r"), "~" + token, "PX", "60000"});

    // The waiter's attempt reaches the other nodes first. If a stall has moved the waiter to yet
    // another lead (W18), a poll causes that attempt.
    for (auto& [n, calls] : late_nodes) calls = nodes[n].calls("evalsha");
    leavers_route[other].pass(direction::requests);
    for (const auto& node : late_nodes) {
      ASSERT_TRUE(eventually(
          [&] { return waiter.ended() || nodes[node.first].calls("evalsha") > node.second; }));
    }
    for (proxy& path : route) path.pass(direction::requests);
    EXPECT_TRUE(succeeded(released.take()));
    EXPECT_TRUE(succeeded(waiter.take()));
  }
}

}  // namespace
}  // namespace redlock::live
