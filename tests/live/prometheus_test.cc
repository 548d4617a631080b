// prometheus_collector: what Prometheus reads of a lock_manager.

#include "redlock/prometheus.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "redlock/election.h"
#include "support/live.h"

namespace redlock::live {
namespace {

TEST(a_prometheus_collector, gives_what_metrics_counts) {
  masters nodes(3);
  nodes[0].require({"CONFIG", "SET", "maxmemory-policy", "volatile-lru"});
  nodes[0].require({"CONFIG", "SET", "maxmemory", "1gb"});
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r"));
  EXPECT_TRUE(failed_with(errc::held_by_other, locks.acquire("r")));
  const prometheus_collector collector(locks, {{"service", "billing"}});
  const std::string text = "\n" + prometheus::TextSerializer().Serialize(collector.Collect());
  const std::string node = R"(service="billing",node=")" + nodes[0].name() + "\"";
  for (const std::string& line : {
           std::string(R"(redlock_acquires_total{service="billing",result="granted"} 1)"),
           std::string(R"(redlock_acquires_total{service="billing",result="held_by_other"} 1)"),
           std::string(R"(redlock_acquires_total{service="billing",result="no_quorum"} 0)"),
           std::string(R"(redlock_leases{service="billing"} 1)"),
           std::string(R"(redlock_longest_wait_seconds{service="billing"} 0)"),
           std::string(R"(redlock_quorum{service="billing"} 2)"),
           std::string(R"(redlock_voters{service="billing"} 3)"),
           std::string(R"(redlock_acquire_seconds_count{service="billing"} 1)"),
           std::string(R"(redlock_acquire_seconds_bucket{service="billing",le="100"} 1)"),
           std::string(R"(redlock_acquire_seconds_bucket{service="billing",le="+Inf"} 1)"),
           "redlock_node_up{" + node + "} 1",
           "redlock_node_votes{" + node + "} 1",
           "redlock_node_warning{" + node + R"(,code="eviction"} 1)",
           "redlock_node_connects_total{" + node + "} 1",
       }) {
    EXPECT_NE(text.find("\n" + line + "\n"), std::string::npos) << line << "\nis not in\n" << text;
  }
}

TEST(a_prometheus_collector, shows_an_election_without_a_leader_and_the_refused_writes) {
  masters nodes(1);
  lock_manager locks(nodes.options());
  const prometheus_collector collector(locks, {{"election", "mine"}});
  const auto shows = [&](const std::string& text) {
    return prometheus::TextSerializer().Serialize(collector.Collect()).find(text) !=
           std::string::npos;
  };
  const std::string labels = R"({exported_election="mine",election="a\\xff"} )";
  election vote(locks, "a\xff");
  lease term = vote.campaign().value();
  EXPECT_TRUE(shows("redlock_election_leaders" + labels + "1\n"));
  EXPECT_TRUE(shows(R"(code="OOM"} 0)"));
  nodes[0].command({"CONFIG", "SET", "maxmemory", "1"});
  EXPECT_TRUE(succeeded(term.release()));
  auto next = vote.campaign_async().future();
  EXPECT_TRUE(eventually([&] { return !shows(R"(code="OOM"} 0)"); }));
  EXPECT_TRUE(shows("redlock_election_leaders" + labels + "0\n"));
  EXPECT_TRUE(shows("redlock_election_candidates" + labels + "1\n"));
}

TEST(a_prometheus_collector, puts_several_managers_on_one_valid_page) {
  masters nodes(1);
  lock_manager eu(nodes.options());
  const lock_manager us(nodes.options());
  const lease held = eu.acquire("r").value();
  const prometheus_collector both({{eu, {{"region", "eu"}}}, {us, {{"region", "us"}}}});
  std::istringstream page(prometheus::TextSerializer().Serialize(both.Collect()));
  std::set<std::string> lines;
  for (std::string line; std::getline(page, line);) {
    EXPECT_TRUE(lines.insert(line).second) << "twice: " << line;
  }
  EXPECT_TRUE(lines.contains(R"(redlock_leases{region="eu"} 1)"));
  EXPECT_TRUE(lines.contains(R"(redlock_leases{region="us"} 0)"));
}

TEST(a_prometheus_collector, refuses_labels_that_would_make_the_page_invalid) {
  const lock_manager locks({.nodes = {"127.0.0.1:1"}});
  using labels = std::vector<prometheus::ClientMetric::Label>;
  const auto collect = [&](const labels& second) {
    return prometheus_collector({{locks, {{"a", "1"}, {"b", "2"}}}, {locks, second}}).Collect();
  };
  EXPECT_FALSE(collect({{"a", "1"}}).empty());
  for (const labels& bad : std::vector<labels>{{{"b", "2"}, {"a", "1"}},
                                               {{"a", "1"}, {"b", "2"}, {"c", ""}},
                                               {{"a", "2"}, {"a", "3"}},
                                               {{"node", "x"}},
                                               {{"my-name", "x"}},
                                               {{"1st", "x"}},
                                               {{"__name__", "x"}},
                                               {{"", "x"}}}) {
    EXPECT_THROW(collect(bad), lock_error) << bad.front().name;
  }
}

TEST(a_prometheus_collector, of_one_manager_checks_its_labels_too) {
  const lock_manager locks({.nodes = {"127.0.0.1:1"}});
  using labels = std::vector<prometheus::ClientMetric::Label>;
  for (const labels& bad : std::vector<labels>{
           {{"a", "2"}, {"a", "3"}}, {{"node", "x"}}, {{"my-name", "x"}}, {{"", "x"}}}) {
    EXPECT_THROW(prometheus_collector(locks, bad), lock_error) << bad.front().name;
  }
}

TEST(a_prometheus_collector, gives_the_families_and_sums_of_the_table) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  const lease held = must(locks.acquire("r"));
  const auto table = detail::families_of(locks.metrics(), {});
  const auto given = prometheus_collector(locks).Collect();
  ASSERT_EQ(given.size(), table.size());
  const std::string text = prometheus::TextSerializer().Serialize(given);
  for (const detail::metric_family& f : table) {
    EXPECT_NE(text.find("# TYPE " + f.name + " " + type_name(f.type)), text.npos) << f.name;
  }
  const auto acquires =
      std::ranges::find(given, "redlock_acquire_seconds", &prometheus::MetricFamily::name);
  ASSERT_NE(acquires, given.end());
  EXPECT_EQ(acquires->metric.at(0).histogram.sample_sum,
            locks.metrics().time_to_lock.sum().count());
}

}  // namespace
}  // namespace redlock::live
