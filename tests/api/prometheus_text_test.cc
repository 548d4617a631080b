// The table of metrics, as Prometheus' text.

#include <gtest/gtest.h>

#include <locale>

#include "redlock/detail/prometheus_families.h"

namespace redlock::detail {
namespace {

void expect_sample(const std::string& page, const std::string& line) {
  EXPECT_NE(page.find('\n' + line + '\n'), page.npos) << line << "\nis not in\n" << page;
}

TEST(the_prometheus_text, has_a_sum_beyond_292_years) {
  metrics m;
  for (int i = 0; i < 1000; ++i) m.renewal_slack.add(std::chrono::days{365});
  const std::string page = prometheus_text(families_of(m, {}));
  const std::string name = "\nredlock_renewal_slack_seconds_sum ";
  EXPECT_DOUBLE_EQ(std::stod(page.substr(page.find(name) + name.size())), 31'536'000'000);
}

TEST(the_prometheus_text, has_exact_numbers_and_cumulative_buckets_in_any_locale) {
  struct german : std::numpunct<char> {
    [[nodiscard]] char do_decimal_point() const override { return ','; }
    [[nodiscard]] std::string do_grouping() const override { return "\3"; }
  };
  metrics m;
  m.attempts = 123'456'789'012'345;
  m.hold_time.add(std::chrono::milliseconds{500});
  m.hold_time.add(std::chrono::hours{1});
  const std::locale before = std::locale::global(std::locale(std::locale(), new german));
  const std::string page = prometheus_text(families_of(m, {}));
  std::locale::global(before);
  expect_sample(page, "redlock_attempts_total 123456789012345");
  expect_sample(page, R"(redlock_hold_seconds_bucket{le="0.0001"} 0)");
  expect_sample(page, R"(redlock_hold_seconds_bucket{le="0.5"} 1)");
  expect_sample(page, R"(redlock_hold_seconds_bucket{le="100"} 1)");
  expect_sample(page, R"(redlock_hold_seconds_bucket{le="+Inf"} 2)");
  expect_sample(page, "redlock_hold_seconds_count 2");
  expect_sample(page, "redlock_hold_seconds_sum 3600.5");
}

TEST(the_prometheus_text, keeps_any_label_value_inside_its_quotes) {
  metrics m;
  m.nodes.emplace_back().status.node = "/é\xff\"\\\n";
  local_lock vote;
  vote.resource = std::string("\"} 1\n\\\xff") + '\0';
  vote.leases = 1;
  const std::string page = prometheus_text(families_of(m, {vote}));
  expect_sample(page, R"(redlock_node_up{node="/é\\xff\"\\\n"} 0)");
  expect_sample(page, R"(redlock_election_leaders{election="\"} 1\\x0a\\x5c\\xff\\x00"} 1)");
}

}  // namespace
}  // namespace redlock::detail
