// The storm: it can inject each listed fault, and applies the check of valid_until where it says.

#include "storm.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "listed_faults.h"
#include "settled.h"
#include "support/eventually.h"

namespace redlock::fault {
namespace {

using live::eventually;
using namespace std::chrono_literals;

// Enough for an old master to rejoin its Sentinel group.
constexpr auto settling_limit = 120s;

bool injects(storm& over, std::string_view name) {
  return eventually(
      [&] {
        std::this_thread::sleep_for(20ms);  // each try asks all servers
        return over.inject(name);
      },
      settling_limit);
}

// Waits until the last failover is over in all groups or shards.
std::vector<const live::member*> settled_masters(ground& where) {
  std::vector<const live::member*> masters;
  for (std::size_t i = 0; i < where.members.size(); ++i) {
    EXPECT_TRUE(eventually([&] { return is_settled(where, i); }, settling_limit));
    if (where.members[i]->is_master()) masters.push_back(where.members[i]);
  }
  return masters;
}

// A witness may refuse or abandon a failover, so the fault is repeated.
bool changes_a_master(storm& over, ground& where, std::string_view name) {
  const std::vector<const live::member*> before = settled_masters(where);
  return eventually([&] { return injects(over, name) && settled_masters(where) != before; },
                    settling_limit);
}

void inject_each_listed_fault(topology kind) {
  const client_plan plan{.seed = 1};
  ground where(plan, 2, kind);
  storm over(plan, where, fault_set::listed);
  for (const listed_fault& one : listed_faults) {
    SCOPED_TRACE(one.name);
    if (!one.is_on(kind) || (one.name == "client forked" && !can_fork)) {
      EXPECT_FALSE(over.inject(one.name));
    } else if (one.event == listed_event::failover) {
      EXPECT_TRUE(changes_a_master(over, where, one.name));
    } else {
      EXPECT_TRUE(injects(over, one.name));
    }
  }
  EXPECT_FALSE(over.inject("scripts flushed"));
  if (can_fork) {
    EXPECT_TRUE(eventually([&] { return where.clients[0].written().forks > 0; }, settling_limit));
  }
  over.calm_down();
  EXPECT_TRUE(over.is_within_promise());
  EXPECT_EQ(over.violations(), 0U);
}

TEST(a_storm, injects_each_listed_fault_into_standalone_masters) {
  inject_each_listed_fault(topology::standalone);
}

TEST(a_storm, injects_each_listed_fault_into_sentinel_groups) {
  inject_each_listed_fault(topology::sentinel);
}

TEST(a_storm, injects_each_listed_fault_into_a_cluster) {
  inject_each_listed_fault(topology::cluster);
}

TEST(a_storm, has_a_fault_for_each_event_on_each_topology) {
  for (const topology kind : {topology::standalone, topology::sentinel, topology::cluster}) {
    for (const listed_event event : {listed_event::client, listed_event::network,
                                     listed_event::server, listed_event::replacement}) {
      EXPECT_TRUE(std::ranges::any_of(listed_faults, [&](const listed_fault& one) {
        return one.event == event && one.is_on(kind);
      }));
    }
  }
}

// Writes a crashed holder and its early rival to the page of the only client, which uses other
// resources.
void plant_early_grant(ground& where) {
  page& to = where.clients[0].written();
  for (int i = 0; i < 2; ++i) {
    belief& one = to.beliefs[to.beliefs_count++];
    one.resource = kept_resource;
    one.most = 1;
    one.from = ticks();
    one.valid_until = ticks() + nanoseconds(1h).count();
  }
}

TEST(a_storm, reports_an_early_grant_unless_an_unlisted_fault_came_before_it) {
  for (const bool is_grant_first : {true, false}) {
    const client_plan plan{.seed = 1};
    ground where(plan, 1);
    storm over(plan, where);
    ASSERT_TRUE(over.inject("connections reset"));
    if (is_grant_first) plant_early_grant(where);
    ASSERT_TRUE(over.inject("scripts flushed"));
    if (!is_grant_first) plant_early_grant(where);
    over.calm_down();
    EXPECT_FALSE(over.is_within_promise());
    EXPECT_EQ(over.violations(), is_grant_first ? 1U : 0U);
  }
}

TEST(a_wanderer, sometimes_keeps_a_lost_lease_until_its_valid_until) {
  live::masters nodes(1);
  crowd clients;
  const client_plan plan{.resources = 1, .restart_guard = false, .uris = {nodes[0].uri()}};
  const page& written = clients.add(plan).written();
  EXPECT_TRUE(eventually(
      [&] {
        nodes.del(0, live::key_of(resource_name(0)));
        return written.kept_losses > 0;
      },
      settling_limit));
}

// Returns the keys that the first server has after the fault, of "before" and "during".
std::string keys_after(std::string_view fault) {
  const client_plan plan;
  ground where(plan, 0);
  const std::vector<fault_kind> kinds = restart_faults(where, plan);
  live::redis_server& node = where.node(0);
  const std::string process = node.info("server", "run_id");
  node.require({"SET", "before", "x"});
  const auto heal = std::ranges::find(kinds, fault, &fault_kind::name)->strike(0);
  if (node.answers()) node.require({"SET", "during", "x"});
  heal();
  EXPECT_NE(node.info("server", "run_id"), process);
  std::string found;
  for (const char* key : {"before", "during"}) {
    if (node.require({"EXISTS", key}).number == 1) found.append(key).append(";");
  }
  node.restart();
  EXPECT_EQ(node.require({"EXISTS", "before"}).number, 0) << "a file is left";
  return found;
}

TEST(a_restart_fault, leaves_the_data_that_its_name_says) {
  EXPECT_EQ(keys_after("restarted from an older RDB"), "before;");
  EXPECT_EQ(keys_after("restarted from its AOF"), "before;during;");
  EXPECT_EQ(keys_after("replaced by an empty server"), "");
}

TEST(a_vanished_connection, ends_for_the_server_and_stays_open_for_the_client) {
  live::redis_server node;
  live::proxy path(node.port());
  const live::descriptor client = live::connect_to(path.port());
  const auto has_connections = [&](const char* count) {  // with the one that asks
    return eventually([&] { return node.info("clients", "connected_clients") == count; });
  };
  ASSERT_TRUE(has_connections("2"));
  path.vanish({1});
  EXPECT_TRUE(has_connections("1"));
  ASSERT_EQ(::send(client.get(), "PING\r\n", 6, MSG_NOSIGNAL), 6);
  EXPECT_TRUE(eventually([&] { return path.swallowed(live::direction::requests) == 6; }));
  char byte = 0;
  EXPECT_TRUE(::recv(client.get(), &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN);
}

TEST(a_cluster_failover, is_not_settled_until_the_old_master_has_rejoined) {
  live::cluster nodes({.replicas = 1, .is_proxied = true});
  ASSERT_TRUE(eventually([&] { return is_settled(nodes); }));
  nodes[0]->stop();
  nodes[3]->require({"CLUSTER", "FAILOVER", "FORCE"});
  ASSERT_TRUE(eventually([&] { return nodes[3].is_master(); }));
  EXPECT_FALSE(is_settled(nodes));
  nodes[0]->cont();
  EXPECT_TRUE(eventually([&] { return is_settled(nodes); }));
  EXPECT_FALSE(nodes[0].is_master());
}

}  // namespace
}  // namespace redlock::fault
