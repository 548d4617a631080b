// What `redlock doctor` says about the conditions of durable=1 that are not settings.

#include "support/live.h"
#include "tool/run_tool.h"

namespace redlock::live {
namespace {

outcome doctor_of(const redis_server& node, const std::string& parameters = "?durable=1") {
  return tool(node.uri() + parameters, "doctor --json --node-timeout 20s --connect-timeout 20s");
}

// While it lives, the rewrites of a server that has a key do not finish.
class stalled_disk {
 public:
  explicit stalled_disk(redis_server& node) : node_(node) {
    node.require({"CONFIG", "SET", "rdb-key-save-delay", "600000000"});
  }
  stalled_disk(const stalled_disk&) = delete;
  stalled_disk& operator=(const stalled_disk&) = delete;

  // Switching the AOF off kills the child that writes it, which would outlive a killed server.
  ~stalled_disk() {
    node_.command({"CONFIG", "SET", "appendonly", "no"});
    node_.command({"CONFIG", "SET", "rdb-key-save-delay", "0"});
  }

 private:
  redis_server& node_;
};

void replicate(redis_server& replica, redis_server& master) {
  master.configure("repl-diskless-sync-delay", "0");
  replica.require({"REPLICAOF", "127.0.0.1", std::to_string(master.port())});
  ASSERT_TRUE(
      eventually([&] { return replica.info("replication", "master_link_status") == "up"; }));
}

TEST(doctor, warns_of_a_durable_node_with_replicas) {
  redis_server master({.keeps_data = true});
  redis_server replica;
  EXPECT_TRUE(doctor_of(master).is(0));
  EXPECT_FALSE(doctor_of(master, "").says("durable"));

  replicate(replica, master);
  EXPECT_TRUE(doctor_of(master).is(1, {R"("severity":"unsafe","finding":"durable_replicas")"}));
  EXPECT_FALSE(doctor_of(master, "").says("durable"));
  EXPECT_FALSE(doctor_of(replica, "").says("REPLICAOF NO ONE"));
}

TEST(doctor, warns_of_a_durable_node_until_its_first_aof_is_finished) {
  redis_server node;
  node.require({"SET", "data", "x"});
  {
    const stalled_disk disk(node);
    node.require({"CONFIG", "SET", "appendonly", "yes"});
    EXPECT_TRUE(doctor_of(node).is(1, {R"("severity":"unsafe","finding":"first_aof")"}));
    EXPECT_FALSE(doctor_of(node, "").says("durable"));
  }
  node.require({"CONFIG", "SET", "appendonly", "yes"});
  node.await_rewrite();
  EXPECT_FALSE(doctor_of(node).says("first_aof"));
}

TEST(doctor, warns_of_the_unfinished_aof_of_a_promoted_replica_that_had_one_before) {
  redis_server master;
  master.require({"SET", "data", "x"});
  redis_server node({.keeps_data = true});
  node.require({"BGREWRITEAOF"});
  node.await_rewrite();
  // With a synchronisation through the disk, newer servers adopt the received file as their AOF.
  node.configure("repl-diskless-load", "swapdb");
  const stalled_disk disk(node);
  replicate(node, master);
  node.require({"REPLICAOF", "NO", "ONE"});
  EXPECT_TRUE(doctor_of(node).is(1, {R"("finding":"first_aof")"}));
}

TEST(doctor, accepts_an_ordinary_rewrite) {
  redis_server node({.keeps_data = true});
  node.require({"SET", "data", "x"});
  node.restart();
  const stalled_disk disk(node);
  node.require({"BGREWRITEAOF"});
  EXPECT_TRUE(doctor_of(node).is(0));
  EXPECT_EQ(node.info("persistence", "aof_rewrite_in_progress"), "1");
}

}  // namespace
}  // namespace redlock::live
