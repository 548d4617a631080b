// identity: what INFO says.

#include "protocol/identity.h"

#include <gtest/gtest.h>

namespace redlock::protocol {
namespace {

identity told(std::string_view info) {
  identity i;
  i.read(info);
  return i;
}

TEST(Identity, IsReadFromTheSectionsOfInfo) {
  identity i = told("# Server\r\nredis_version:7.0.15\r\nredis_mode:standalone\r\nrun_id:abc\r\n");
  EXPECT_FALSE(i.is_verified());
  i.read("# Replication\r\nrole:master\r\nconnected_slaves:0\r\n");
  EXPECT_TRUE(i.is_verified());
  EXPECT_EQ(i.run_id, "abc");
  EXPECT_EQ(i.role, "master");
  EXPECT_FALSE(i.objection());
}

TEST(Identity, TellsHowLongItHasRunAndWhetherItWasAReplica) {  // D3
  identity i = told("uptime_in_seconds:86400\r\nuptime_in_days:1\r\n");
  EXPECT_EQ(i.uptime, std::chrono::hours(24));
  i.read("role:master\r\nmaster_replid:abc\r\nsecond_repl_offset:-1\r\n");
  EXPECT_FALSE(i.promoted);
  EXPECT_EQ(i.replid, "abc");
  i.read("second_repl_offset:0\r\n");
  EXPECT_TRUE(i.promoted);
  for (const char* nonsense : {"", "soon", "12s", "1e3"}) {
    EXPECT_FALSE(told(std::string("uptime_in_seconds:") + nonsense + "\r\n").uptime) << nonsense;
  }
  EXPECT_GE(told("uptime_in_seconds:-5\r\n").uptime, std::chrono::seconds(0));
  EXPECT_LE(told("uptime_in_seconds:9223372036854775807\r\n").uptime, std::chrono::hours(876'000));
}

TEST(Identity, ShowsFullMemoryOnlyIfTheServerMustRefuseWrites) {
  const auto is_full = [](const std::string& more) {
    identity who;
    who.read("used_memory:200\r\nmaxmemory:100\r\nmaxmemory_policy:noeviction\r\n" + more);
    return shown_refusal(who).starts_with("OOM");
  };
  EXPECT_TRUE(is_full(""));
  EXPECT_FALSE(is_full("mem_not_counted_for_evict:100"));
  EXPECT_FALSE(is_full("maxmemory:0"));
  EXPECT_FALSE(is_full("maxmemory_policy:allkeys-lru"));
}

TEST(Identity, IsTooOldOnlyBelowRedis62) {
  const auto is_old = [](const std::string& version) {
    identity who;
    who.read("redis_version:" + version);
    EXPECT_EQ(trouble_in({}, who, "OOM no room").kind, node_trouble::memory);
    return trouble_in({}, who, "ERR unknown command").kind == node_trouble::too_old;
  };
  for (const char* version : {"5.0.14", "6.0.20"}) EXPECT_TRUE(is_old(version)) << version;
  for (const char* version : {"6.2.0", "7.0.15", "10.0.0", "other"}) {
    EXPECT_FALSE(is_old(version)) << version;
  }
}

TEST(Identity, OfAReplicaNamesItsMaster) {
  const identity i = told("role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\n");
  EXPECT_EQ(i.master, "10.0.0.1:6379");
  ASSERT_TRUE(i.objection());
  EXPECT_EQ(i.objection()->down_reason, answer::replica);
}

TEST(Identity, OfAClusterOrASentinelIsNone) {
  for (const char* mode : {"redis_mode:cluster", "server_mode:cluster", "redis_mode:sentinel"}) {
    const identity i = told(mode);
    ASSERT_TRUE(i.objection()) << mode;
    EXPECT_EQ(i.objection()->down_reason, answer::denied) << mode;
  }
}

TEST(Identity, IsUnverifiedWhereNothingIsTold) {
  EXPECT_FALSE(told("").is_verified());
  EXPECT_FALSE(told("\r\n::\r\nrun_id\r\n# run_id:x\nxrun_id:y").is_verified());
  EXPECT_EQ(told("run_id:x").run_id, "x");
  EXPECT_EQ(told("run_id:x\nrole:master").role, "master");
}

TEST(Identity, MayHaveBeenPromotedUnlessInfoSaysOtherwise) {  // D3
  for (const char* info : {"role:master", "second_repl_offset:", "second_repl_offset:none",
                           "second_repl_offset:-2", "second_repl_offset:99999999999999999999"}) {
    EXPECT_TRUE(told(info).promoted) << info;
  }
}

TEST(Identity, HasNoVoteInAnyRoleButMaster) {  // D2
  for (const std::string role : {"active-replica", "sentinel", "standby"}) {
    const auto objection = told("role:" + role).objection();
    ASSERT_TRUE(objection) << role;
    EXPECT_NE(objection->message.find(role), std::string::npos) << objection->message;
  }
}

TEST(Identity, NoticesEachChangeThatMayBeAPromotionOnce) {  // D3
  identity i = told("master_replid:a\nsecond_repl_offset:-1");
  EXPECT_FALSE(i.update_replication(told("master_replid:b\nsecond_repl_offset:-1")));
  for (const char* info :
       {"master_replid:b", "master_replid:c", "second_repl_offset:5", "second_repl_offset:9"}) {
    EXPECT_TRUE(i.update_replication(told(info))) << info;
    EXPECT_FALSE(i.update_replication(told(info))) << info;
  }
}

}  // namespace
}  // namespace redlock::protocol
