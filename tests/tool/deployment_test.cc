// The tool against nodes that are distant, paused, fresh or crippled, and against changing lists.

#include <future>

#include "support/authority.h"
#include "support/live.h"
#include "support/paths.h"
#include "tool/run_tool.h"

namespace redlock::live {

namespace {

server_options durable(strings arguments = {}) {
  return {.arguments = std::move(arguments), .keeps_data = true};
}

// "ABD": the first, second and fourth.
std::string list_of(masters& nodes, std::string_view letters) {
  std::string list;
  for (const char c : letters)
    list += "," + nodes[static_cast<std::size_t>(c - 'A')].uri() + "?durable=1";
  return list.substr(1);
}

TEST(the_tool, works_with_its_defaults_over_tls_at_a_round_trip_of_300_ms) {
  const authority signer;
  masters nodes(3, {.arguments = {"--tls-auth-clients", "no"},
                    .certificate = signer.issue("node", "IP:127.0.0.1"),
                    .authority = signer.file()});
  paths to(nodes);
  std::string list;
  for (proxy& path : to) {
    path.delay(direction::replies, 300ms);
    list += (list.empty() ? "rediss://" : ",rediss://") + path.name();
  }
  const std::string flags = " --no-restart-guard --tls-ca " + signer.file();
  EXPECT_TRUE(tool(list, "run --fence a --resource b" + flags + " -- true").is(0));
  EXPECT_TRUE(tool(list, "doctor" + flags).is(0, {"the library's default node time-out"}));
  EXPECT_TRUE(tool(list, "acquire c --node-timeout 100ms" + flags)
                  .is(69, {"no reply within 100 ms, and earlier replies took",
                           "too short a --node-timeout"}));
  EXPECT_TRUE(tool(list, "acquire d --connect-timeout 100ms" + flags).is(69));
}

TEST(a_message, leaves_a_name_alone_that_looks_like_an_option) {
  masters nodes(3, durable());
  const std::string all = list_of(nodes, "ABC");
  const std::string name = "a, node_timeout (lock_options::wait): connect_timeout is over";
  ASSERT_TRUE(tool(all, "acquire job --wait 20s --ttl 1m --client-name '" + name + "'").is(0));
  const outcome refused = tool(all, "acquire job --node-timeout 20s --connect-timeout 20s");
  EXPECT_TRUE(refused.is(75, {"held by " + name}));
  EXPECT_FALSE(refused.says("--node-timeout")) << refused.text;
  EXPECT_TRUE(tool("unix:/options::a_b,unix:/options::a_b", "acquire job")
                  .is(64, {"the list of nodes has unix:/options::a_b twice"}));
}

TEST(a_message, names_flags_where_the_library_names_options) {
  masters nodes(1);
  const std::string node = nodes[0].uri();
  EXPECT_TRUE(tool(node, "acquire job --ttl 2m").is(64, {"--ttl is 120 s", "raise --max-ttl"}));
  EXPECT_TRUE(tool(node, "run job --ttl 5s --stop-margin 5s -- true")
                  .is(64, {"--ttl must leave more than 5 s (--stop-margin) after"}));
  EXPECT_TRUE(tool(node, "acquire job --ttl 3ms").is(64, {"more than 1 ms after"}));
  EXPECT_TRUE(tool(node, "acquire job --tls-name a").is(64, {"a --tls-* option is given"}));
  EXPECT_TRUE(tool(node, "acquire job --sentinel-tls-name a")
                  .is(64, {"a --sentinel-tls-* option is given"}));
  EXPECT_TRUE(tool(node, "acquire job --node-timeout 20s --connect-timeout 20s")
                  .is(69, {"so retry then, or set --wait-for-quorum or --wait"}));
}

TEST(a_message, does_not_tell_a_waiter_to_wait) {
  masters nodes(1);
  for (const std::string wait : {"--wait 4s", "--wait-for-quorum 1s"}) {
    const outcome refused =
        tool(nodes[0].uri(), "acquire job --node-timeout 20s --connect-timeout 20s " + wait);
    EXPECT_TRUE(refused.is(69, {"no new locks for another"}));
    EXPECT_FALSE(refused.says("so retry")) << refused.text;
  }
}

TEST(a_message, names_the_tls_flag_that_is_missing) {
  EXPECT_TRUE(tool("rediss://127.0.0.1:1", "acquire job --tls-key k")
                  .is(64, {"--tls-key needs --tls-cert"}));
  EXPECT_TRUE(tool("rediss+sentinel://127.0.0.1:1/m", "acquire job --sentinel-tls-key k")
                  .is(64, {"--sentinel-tls-key needs --sentinel-tls-cert"}));
  EXPECT_TRUE(tool("unix:///none?tls=1", "acquire job").is(64, {"needs --tls-name"}));
}

TEST(acquire, leaves_its_key_on_a_distant_node_too) {
  masters nodes(3, durable());
  proxy path(nodes[2].port());
  path.delay(direction::requests, 300ms);
  ASSERT_TRUE(tool(list_of(nodes, "AB") + "," + path.uri(), "acquire job").is(0));
  EXPECT_TRUE(nodes.reach_count(key_of("job"), 3));
}

TEST(acquire, ends_while_its_lock_is_valid_although_a_node_hangs) {
  masters nodes(3, durable());
  nodes[2].stop();
  const std::string flags = " --ttl 5s --node-timeout 20s --connect-timeout 20s";
  ASSERT_TRUE(tool(list_of(nodes, "ABC"), "acquire job" + flags).is(0));
  EXPECT_TRUE(tool(list_of(nodes, "ABC"), "run other" + flags + " -- true").is(0));
  EXPECT_EQ(nodes.count(key_of("job")), 2U);
}

TEST(the_tool, uses_the_key_prefix_the_client_name_and_the_quorum) {
  masters nodes(3, durable());
  const std::string all = list_of(nodes, "ABC");
  const std::string prefix = " --key-prefix 'app[1]:'";
  ASSERT_TRUE(
      tool(all, "acquire job --wait 20s --ttl 1m --quorum 3 --client-name billing" + prefix).is(0));
  EXPECT_EQ(nodes.count("app[1]:job"), 3U);
  EXPECT_TRUE(tool(all, "status job").is(1));
  nodes[2].kill();
  for (const std::string command : {"status job", "list", "top -n 1"}) {
    EXPECT_TRUE(tool(all, command + prefix).is(0, {"job", "billing"})) << command;
    EXPECT_TRUE(tool(all, command + prefix + " --quorum 3").is(69)) << command;
  }
  EXPECT_TRUE(tool(all, "doctor --quorum 3").is(1, {"2 of 3 nodes can vote, 3 needed"}));
  EXPECT_TRUE(tool(all, "nodes --quorum 1").is(64, {"--quorum"}));
}

TEST(the_tool, names_the_ways_out_on_fresh_servers) {
  const redis_server fresh;
  EXPECT_TRUE(
      tool(fresh.uri(), "run r -- true").is(69, {"just started", "--wait", "restart_guard=0"}));
}

TEST(the_tool, reads_while_writes_are_paused) {
  masters nodes(1, durable());
  const std::string one = list_of(nodes, "A");
  nodes.set(0, key_of("job"), "somebody", 60s);
  nodes[0].command({"CLIENT", "PAUSE", "60000", "WRITE"});
  for (const char* command : {"status job", "list", "top -n 1"}) {
    EXPECT_TRUE(tool(one, command).is(0, {"somebody"})) << command;
  }
  EXPECT_TRUE(tool(one, "nodes").is(69, {"PAUSE", "0 of 1 nodes vote"}));
}

TEST(the_tool, escapes_a_byte_in_a_message_once) {
  EXPECT_TRUE(tool("redis://127.0.0.1:1", "acquire r --label \"$(printf 'a\\033')\"")
                  .is(64, {"has \\x1b at"}));
}

TEST(nodes, says_what_a_user_that_only_reads_cannot_see) {
  masters nodes(1, durable());
  nodes[0].require({"ACL", "SETUSER", "watcher", "on", ">pw", "~*", "+@all"});
  const std::string uri = "redis://watcher:pw@" + nodes[0].name() + "?durable=1";
  EXPECT_TRUE(tool(uri, "nodes").is(0, {"Only reads were tried"}));
  EXPECT_FALSE(tool(uri, "nodes --require all").says("Only reads were tried"));
}

TEST(nodes_with_require, names_a_node_that_denies_an_acquire_a_renewal_or_a_release) {
  masters nodes(1, durable());
  const std::string one = list_of(nodes, "A");
  nodes[0].require({"ACL", "SETUSER", "default", "-del"});
  EXPECT_TRUE(tool(one, "nodes --require all").is(0, {"releases no lock", "redlock doctor"}));
  nodes[0].require({"ACL", "SETUSER", "default", "+del", "-pexpire"});
  EXPECT_TRUE(tool(one, "nodes --require all").is(0, {"renews no lock", "redlock doctor"}));
  nodes[0].require({"ACL", "SETUSER", "default", "+pexpire", "-set"});
  EXPECT_TRUE(tool(one, "nodes --require all").is(69, {"grants no lock", "redlock doctor"}));
}

TEST(top, survives_a_server_that_closes_idle_connections) {
  masters nodes(1, durable({"--timeout", "1"}));
  EXPECT_TRUE(tool(list_of(nodes, "A"), "top -n 2 --every 3s").is(0));
}

TEST(nodes_with_require, ends_once_those_nodes_vote) {
  masters nodes(3, durable());
  const std::string all = list_of(nodes, "ABC");
  EXPECT_TRUE(tool(list_of(nodes, "AB") + "," + nodes[2].uri(), "nodes --require all")
                  .is(69, {"restarted"}));
  nodes[2].kill();
  EXPECT_TRUE(tool(all, "nodes --require quorum").is(0));
  EXPECT_TRUE(tool(all, "nodes --require most").is(64));
  auto gate = std::async(std::launch::async, tool, all, "nodes --require all --wait 1m");
  EXPECT_TRUE(tool(all, "nodes --require all --wait 600ms").is(69, {"2 of 3"}));
  nodes[2].start();
  EXPECT_TRUE(gate.get().is(0));
}

TEST(doctor, says_whether_two_lists_can_run_side_by_side) {
  masters nodes(5, durable());
  const std::string current = list_of(nodes, "ABC");
  const auto change_to = [&](const std::string& list) {
    return tool(current, "doctor --change-to '" + list + "'");
  };
  EXPECT_TRUE(tool(current, "doctor").is(0, {"cannot see other clients' node lists"}));
  EXPECT_TRUE(change_to(list_of(nodes, "AB") + "," + nodes[2].unix_uri()).is(0));
  EXPECT_TRUE(change_to(list_of(nodes, "ABCDE")).is(1, {"1. " + list_of(nodes, "ABCD") + "\n"}));
  nodes[2].kill();
  EXPECT_TRUE(change_to(list_of(nodes, "ABCD")).is(0, {"can run side by side", "by its address"}));
  EXPECT_TRUE(change_to(list_of(nodes, "ABD"))
                  .is(1, {"1. " + list_of(nodes, "ABCD"), "2. " + list_of(nodes, "ABD")}));
  EXPECT_TRUE(change_to("").is(64, {"--change-to"}));
}

struct condition {
  const char* name;
  bool gives_locks;
  const char* finding;  // a part of what doctor says
  strings arguments = {};
  std::vector<strings> commands = {};
  const char* flags = "";
  const char* query = "?durable=1";
  std::chrono::milliseconds delay{0};
};

TEST(doctor, agrees_with_whether_a_new_client_gets_a_lock) {
  const auto without = [](const char* command) { return strings{"--rename-command", command, ""}; };
  const auto rights = [](const char* a, const char* b = "on") {
    return std::vector<strings>{{"ACL", "SETUSER", "default", a, b}};
  };
  const reserved_port nobody;
  const strings follow{"REPLICAOF", "127.0.0.1", std::to_string(nobody.number())};
  const std::vector<condition> conditions{
      {"sound", true, "Nothing is unsafe"},
      {"uptime 0", false, "has just started", {}, {}, "", ""},
      {"fresh and unguarded", true, "A guard is off", {}, {}, " --no-restart-guard", ""},
      {"falsely durable",
       false,
       "is declared durable",
       {},
       {{"CONFIG", "SET", "appendonly", "no"}}},
      {"no identity", false, "run_id", {}, rights("-info")},
      {"replica", false, "is a replica", {}, {follow}},
      {"promoted", false, "may have been a replica", {}, {follow, {"REPLICAOF", "NO", "ONE"}}},
      {"out of memory", false, "OOM", {"--maxmemory", "1"}},
      {"too few replicas", false, "NOREPLICAS", {"--min-replicas-to-write", "1"}},
      {"paused",
       false,
       "PAUSE",
       {},
       {{"CLIENT", "PAUSE", "60000", "WRITE"}},
       " --connect-timeout 1s"},
      {"distant", false, "round trip", {}, {}, " --node-timeout 20ms", "?durable=1", 80ms},
      {"no such database", false, "DB index", {}, {}, "", "/99?durable=1"},
      {"no SELECT", true, "Nothing is unsafe", without("SELECT")},
      {"no shared locks", true, "share locks", without("HRANDFIELD")},
      {"no queues", true, "wait in turn", without("LPOS")},
      {"no EVALSHA at the first use", false, "has been flushed", {}, rights("-evalsha")},
      {"no EVALSHA",
       true,
       "+evalsha",
       {},
       {{"SET", "redlock-queue:redlock-queue:db0", "0 0"}, rights("-evalsha").front()}},
      {"can evict",
       true,
       "% of its maxmemory",
       {"--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru"}},
      {"other keys", false, "~redlock:*", {}, rights("resetkeys", "~app:*")},
      {"own prefix",
       true,
       "~redlock-fence:*",
       {},
       rights("resetkeys", "~app:*"),
       " --key-prefix app:"}};
  for (const condition& c : conditions) {
    SCOPED_TRACE(c.name);
    const redis_server server(durable(c.arguments));
    for (const strings& words : c.commands) ASSERT_FALSE(server.command(words).failed());
    proxy path(server.port());
    path.delay(direction::replies, c.delay);
    const outcome verdict = tool(path.uri() + c.query, std::string("doctor") + c.flags);
    EXPECT_TRUE(verdict.is(c.gives_locks ? 0 : 1, {c.finding}));
    EXPECT_NE(verdict.says("no new locks"), c.gives_locks);
    EXPECT_TRUE(tool(path.uri() + c.query, std::string("nodes --require all") + c.flags)
                    .is(c.gives_locks ? 0 : 69));
    EXPECT_EQ(tool(path.uri() + c.query, std::string("acquire r") + c.flags).code == 0,
              c.gives_locks);
  }
}

}  // namespace
}  // namespace redlock::live
