// When doctor warns of certificates and memory.

#include "diagnostics/headroom.h"

#include <gtest/gtest.h>

namespace redlock::tool {
namespace {

TEST(the_headroom, of_a_certificate_is_30_days_or_a_quarter_of_its_lifetime) {
  using std::chrono::days;
  const std::chrono::sys_seconds expiry = std::chrono::sys_days(std::chrono::year{2040} / 2 / 3);
  for (const auto& [lifetime, notice] : {std::pair{730, 30}, {120, 30}, {4, 1}}) {
    node_report n;
    n.certificates.server = n.certificates.client = {expiry - days{lifetime}, expiry};
    EXPECT_TRUE(diagnose_headroom({n}, expiry - days{notice} - std::chrono::seconds{1}).empty());
    const std::vector<finding> found = diagnose_headroom({n, n}, expiry - days{notice});
    ASSERT_EQ(found.size(), 3U);
    EXPECT_EQ(found[0].what,
              "has a certificate in its chain that expires on 2040-02-03 at 00:00 UTC");
    EXPECT_EQ(found[2].name, "client_certificate");
  }
}

TEST(the_headroom, of_memory_ends_at_80_percent_of_a_known_limit) {
  const auto warns = [](std::map<std::string, std::string> info) {
    node_report n;
    n.info = std::move(info);
    n.info["used_memory"] = "800";
    return !diagnose_headroom({n}, {}).empty();
  };
  EXPECT_TRUE(warns({{"maxmemory", "1000"}, {"total_system_memory", "9000"}}));
  EXPECT_FALSE(warns({{"maxmemory", "1001"}}));
  EXPECT_TRUE(warns({{"maxmemory", "0"}, {"total_system_memory", "1000"}}));
  EXPECT_FALSE(warns({{"maxmemory", "0"}, {"total_system_memory", "0"}}));
  EXPECT_FALSE(warns({{"maxmemory", "0"}}));
  EXPECT_FALSE(warns({{"total_system_memory", "1000"}}));
}

TEST(the_headroom, of_an_evicting_server_is_not_said_to_end_in_refusals) {
  const auto said = [](const char* policy) {
    node_report n;
    n.info = {{"used_memory", "999"}, {"maxmemory", "1000"}, {"maxmemory_policy", policy}};
    return diagnose_headroom({n}, {}).at(0).what;
  };
  EXPECT_TRUE(said("noeviction").ends_with("grants no locks when that is full"));
  for (const char* policy : {"allkeys-lru", "volatile-ttl", ""}) {
    EXPECT_TRUE(said(policy).ends_with("evicts keys when that is full")) << policy;
  }
}

}  // namespace
}  // namespace redlock::tool
