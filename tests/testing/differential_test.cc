// A memory_node must answer like a real server. The seeds are fixed.

#include <gtest/gtest.h>

#include <functional>
#include <random>
#include <set>

#include "protocol/batch.h"
#include "redlock/testing.h"
#include "testing/node_pair.h"

namespace redlock::testing {
namespace {

using namespace std::chrono_literals;
using protocol::script;

// The order of a hash or a Lua table is unspecified, and affects which holder a script names and
// which expired entries it deletes. This prefix makes it the same on both sides.
constexpr std::string_view sorted_hashes = R"lua(
  local function bytes(text) return table.concat({string.byte(text, 1, -1)}) end
  local function sorting(call)
    return function(name, ...)
      if name ~= 'HGETALL' and name ~= 'HRANDFIELD' then return call(name, ...) end
      local reply = call(name, ...)
      if reply.err then return reply end
      local all, names, values = call('HGETALL', (...)), {}, {}
      for i = 1, #all, 2 do names[#names + 1], values[all[i]] = all[i], all[i + 1] end
      table.sort(names, function(a, b) return bytes(a) < bytes(b) end)
      for i = 1, #reply / 2 do reply[2 * i - 1], reply[2 * i] = names[i], values[names[i]] end
      return reply
    end
  end
  local function sorted_keys(t)
    local keys = {}
    for key in pairs(t) do keys[#keys + 1] = key end
    table.sort(keys, function(a, b) return bytes(a) < bytes(b) end)
    return keys
  end
  local function pairs(t)
    local keys = sorted_keys(t)
    return function()
      local key = table.remove(keys)
      return key, t[key]
    end
  end
  local function next(t) return pairs(t)() end
  local redis = {call = sorting(redis.call), pcall = sorting(redis.pcall),
                 error_reply = redis.error_reply, acl_check_cmd = redis.acl_check_cmd}
)lua";

struct a_memory_node : ::testing::Test {
  template <class T>
  T pick(std::initializer_list<T> all) {
    return all.begin()[random() % all.size()];
  }
  bool one_in(unsigned n) { return random() % n == 0; }

  command random_command() {
    const std::string key = pick({"lock", "queue", "counter"});
    const auto value = pick<std::string>({"", "7", "text", std::string("\0\r\n\xff", 4)});
    const std::string field = pick({"f", "g", "h", ""});
    const std::string count = pick({"0", "1", "2", "5"});
    const std::string ttl = pick({"1", "100", "500", "1000", "0", "-1", "1.5"});
    return pick<command>({{"GET", key},
                          {"GETRANGE", key, "0", count},
                          {"SET", key, value},
                          {"SET", key, value, "NX", "PX", ttl},
                          {"SET", key, value, "EX", ttl},
                          {"SET", key, value, "KEEPTTL"},
                          {"DEL", key},
                          {"DEL", key, "lock"},
                          {"MGET", key, "lock"},
                          {"EXISTS", key, "lock"},
                          {"PEXPIRE", key, ttl, "GT"},
                          {"PEXPIRE", key, ttl},
                          {"PTTL", key},
                          {"HGET", key, field},
                          {"HMGET", key, field, "f"},
                          {"HSET", key, field, value},
                          {"HSET", key, field, value, "f", "x"},
                          {"HDEL", key, field},
                          {"HLEN", key},
                          {"HGETALL", key},
                          {"HRANDFIELD", key, count, "WITHVALUES"},
                          {"LLEN", key},
                          {"LPUSH", key, value},
                          {"RPUSH", key, value},
                          {"LPOP", key},
                          {"LINDEX", key, count},
                          {"LPOS", key, value},
                          {"LREM", key, count, value},
                          {"TIME"},
                          {"PUBSUB", "NUMSUB", pick({"redlock-wake:a", "unheard"})},
                          {"PUBLISH", pick({"redlock-wake:a", "unheard"}), value}});
  }

  // A sequence uses two kinds of lock, so that its clients often meet.
  command random_script_call(unsigned seed) {
    using core::queueing;
    if (one_in(50)) {
      return {"EVAL", protocol::script_text::record_identity, "1", pick({"record", "queue"}),
              pick({"run one", "run two"})};
    }
    constexpr std::array modes{"", "r", "w", "p2", "p3"};
    script_client who{.name = pick({'a', 'b', 'c', 'd'}), .attempt = pick({9, 10, 10, 10, 11})};
    who.mode = modes[(who.name < 'c' ? seed : seed / modes.size()) % modes.size()];
    who.owner = who.is_permit() ? pick({"1", "2"}) : who.name % 2 == 0 ? "job" : "";
    const std::string handed = one_in(3) ? script_client{pick({'a', 'c'})}.token() : "";
    const script verb = pick({script::acquire, script::acquire, script::renew, script::release,
                              script::release, script::join, script::join, script::leave});
    const std::uint64_t time = who.is_permit() ? 0 : pick({0ULL, 5ULL, 1'900'000'000'123'456ULL});
    return who.complete(
        {.what = one_in(50) ? script::probe : verb,
         .ttl = pick({100ms, 1000ms, 60'000ms}),
         .handed = handed,
         .queueing = pick({queueing::none, queueing::count_waiters, queueing::reserve,
                           queueing::wake_and_reserve, queueing::wake_only, queueing::join_front}),
         .time = time,
         .fence = time != 0 && one_in(2) ? time + random() % 3 : 0,
         .options = {.sets_flag = one_in(2),
                     .ignores_flags = one_in(3),
                     .has_turn = one_in(3),
                     .flags_for_next = one_in(6),
                     .ignores_stale_key = one_in(2),
                     .overtook = one_in(6),
                     .prompts_waiter = one_in(6),
                     .returns_turn = one_in(2)}});
  }

  // A batch of one kind of script. Its items use two locks, so most batches repeat a key.
  command random_batch() {
    using core::queueing;
    const script verb = pick({script::acquire, script::renew, script::release});
    const bool has_entries = verb != script::renew && one_in(2);
    protocol::batch_writer batch;
    script what = verb;
    for (int items = pick({2, 2, 3, 8}); items > 0; --items) {
      script_client who{.name = pick({'a', 'a', 'b'})};
      if (has_entries) who.mode = pick({"r", "r", "w", "p2"});
      who.owner = who.is_permit() ? pick({"1", "2"}) : who.mode == "w" ? "job" : "";
      const std::string token = who.token();
      const std::string field = who.is_permit() ? who.owner : who.base() + who.owner;
      const bool is_fenced = !who.is_permit() && one_in(2);
      what = who.script_for(verb, is_fenced);
      protocol::call_words words;
      words.write(
          {.what = what,
           .key = pick({"lock", "other"}),
           .token = token,
           .ttl = pick({100ms, 1000ms}),
           .queueing = pick({queueing::none, queueing::count_waiters, queueing::wake_and_reserve}),
           .queue = "queue",
           .counter = is_fenced ? "counter" : "",
           .time = pick({5ULL, 1'900'000'000'123'456ULL}),
           .fence = verb == script::renew ? 7U : 0U,
           .field = field,
           .mode = who.mode});
      batch.add(words);
    }
    std::string text(sorted_hashes);
    text.append(protocol::text_of(protocol::batch_kind_of(what).value()));
    std::string name, bytes;
    protocol::append_word(name, "EVAL");
    protocol::append_word(name, text);
    batch.finish(bytes, name);
    std::vector<std::string_view> words;
    EXPECT_EQ(parse_command(bytes, words), bytes.size());
    return {words.begin(), words.end()};
  }

  void run_sequences(const std::function<resp_value(unsigned seed)>& step, unsigned seeds = 300) {
    for (const char name : {'a', 'b', 'c'}) both.subscribe(std::string("redlock-wake:") + name);
    std::set<std::string> errors;
    std::size_t messages = 0;
    for (unsigned seed = 0; seed < seeds; ++seed) {
      random.seed(seed);
      both.clear();
      for (int i = 0; i < 40; ++i) {
        if (i == 30 && seed % 3 == 1) both.set_out_of_memory(true);
        if (i == 30 && seed % 3 == 2) both.set_replica(true);
        if (one_in(8)) both.advance(pick({1ms, 99ms, 100ms, 500ms, 1000ms}));
        const resp_value reply = step(seed);
        if (reply.is == resp_value::type::error)
          errors.insert(reply.text.substr(0, reply.text.find(' ')));
        messages += both.compare_messages();
        for (const char* key : {"lock", "other", "queue", "counter"}) both.compare_key(key);
        ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << i;
      }
    }
    EXPECT_EQ(errors, (std::set<std::string>{"ERR", "OOM", "READONLY", "WRONGTYPE"}));
    EXPECT_GT(messages, seeds / 3);
  }

  node_pair both;
  std::mt19937 random;
};

TEST_F(a_memory_node, answers_random_commands_like_a_server) {
  run_sequences([&](unsigned) { return both.send(random_command()); });
}

TEST_F(a_memory_node, runs_the_shipped_scripts_like_a_server) {
  run_sequences([&](unsigned seed) {
    if (one_in(15)) both.send(random_command());
    command call = random_script_call(seed);
    call[1].insert(0, sorted_hashes);
    return both.send_by_digest(call);
  });
}

// batch_scripts_test.cc compares batches with their items on a memory_node. This test carries that
// result over to real servers.
TEST_F(a_memory_node, runs_the_batch_scripts_like_a_server) {
  const auto step = [&](unsigned) {
    if (one_in(10)) both.send({"RPUSH", "queue", script_client{'c'}.base() + " c"});
    return one_in(3) ? both.send(random_command()) : both.send_by_digest(random_batch());
  };
  run_sequences(step, REDLOCK_IS_SANITIZED ? 30 : 150);
}

TEST_F(a_memory_node, converts_lua_values_like_a_server) {
  for (const char* expression : {"nil",
                                 "true",
                                 "false",
                                 "3.99",
                                 "-3.99",
                                 "2^53",
                                 "'a\\0b'",
                                 "{}",
                                 "{1, nil, 3}",
                                 "{1, false, {true, 'x'}}",
                                 "{ok = 'FINE'}",
                                 "{err = 'MINE text'}",
                                 "{KEYS, ARGV}",
                                 "redis.error_reply('ERR text')",
                                 "undefined",
                                 "error('text')",
                                 "1 +",
                                 "redis.call()",
                                 "redis.call('GET', {})",
                                 "redis.call('GET')",
                                 "redis.call('NOTHING')",
                                 "type(redis.call('GET', 'absent'))",
                                 "redis.call('SET', 'k', 'v').ok",
                                 "redis.call('LLEN', 'k')",
                                 "redis.pcall('LLEN', 'k').err",
                                 "(pcall(redis.call, 'LLEN', 'k'))",
                                 "redis.call('HMGET', 'absent', 'f')",
                                 "redis.call('TIME')[1] * 1000 .. ''",
                                 "redis.call('SET', 'k', 2^53 - 1) and redis.call('GET', 'k')",
                                 "redis.call('SET', 'k', 0.5) and redis.call('GET', 'k')"}) {
    both.send({"EVAL", std::string("return ") + expression, "1", "key", "argument"});
  }
  both.send({"EVAL", "created = 1", "0"});
  both.send({"EVAL", "return 1", "2", "key"});
  EXPECT_TRUE(both.send({"EVALSHA", std::string(40, 'a'), "0"}).text.starts_with("NOSCRIPT"));
}

TEST_F(a_memory_node, answers_the_handshake_like_a_server) {
  both.ask_server({"ACL", "SETUSER", "user", "on", ">secret", "+@all"});
  both.send({"AUTH", "user", "secret"});
  both.send({"PING"});
  both.send({"CLIENT", "SETNAME", "name"});
  both.ask_server({"CONFIG", "SET", "appendfsync", "everysec"});
  both.send({"CONFIG", "GET", "appendfsync"});
  both.advance(90s);
  for (const auto& [section, line] : {std::pair{"server", "_mode:standalone\r\n"},
                                      {"server", "uptime_in_seconds:90\r\n"},
                                      {"replication", "role:master\r\n"},
                                      {"replication", "second_repl_offset:-1\r\n"},
                                      {"memory", "maxmemory_policy:noeviction\r\n"},
                                      {"persistence", "aof_enabled:0\r\n"}}) {
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, line, both.ask_server({"INFO", section}).text);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, line, both.ask_memory({"INFO", section}).text);
  }
}

TEST_F(a_memory_node, counts_a_repeated_subscription_once) {
  both.subscribe("channel");
  both.subscribe("channel");
  both.send({"PUBLISH", "channel", "text"});
  EXPECT_EQ(both.compare_messages(), 1U);
}

TEST_F(a_memory_node, replaces_a_promotion_record_of_another_type_like_a_server) {  // D7
  const command record{"EVAL", protocol::script_text::record_identity, "1", "k", "run repl"};
  both.send({"RPUSH", "k", "item"});
  both.send(record);
  both.advance(5s);
  EXPECT_EQ(both.send(record).number, 4999);
}

TEST_F(a_memory_node, shares_a_corrected_fence_but_no_low_one_like_a_server) {  // E4
  for (const char* mode : {"r", "w"}) {
    both.clear();
    const resp_value clock = both.send({"EVAL", "return tonumber(redis.call('TIME')[1])", "0"});
    const auto time = static_cast<std::uint64_t>(clock.number) * 1'000'000;
    const auto fence = [&](char name, protocol::script_call call) {
      call.ttl = 60s;
      const script_client who{name, mode, "job"};
      return static_cast<std::uint64_t>(both.send(who.complete(call)).number);
    };
    EXPECT_EQ(fence('a', {.time = 1}), 1U);
    EXPECT_EQ(fence('b', {.time = 1}), 2U);
    EXPECT_EQ(fence('a', {.what = script::renew, .time = time, .fence = time}), time);
    both.advance(30s);
    EXPECT_EQ(fence('c', {.time = time + 30'000'000}), time);
    both.compare_key("lock");
  }
}

TEST(a_release, succeeds_beside_the_sorted_set_queue_of_the_first_release) {
  const live::redis_server server;
  const script_client holder;
  server.command({"ZADD", "queue", "1", "waiter"});
  server.command({"SET", "lock", holder.token()});
  const command release =
      holder.complete({.what = script::release, .queueing = core::queueing::count_waiters});
  EXPECT_EQ(server.command(release).type, live::reply::kind::number);
  EXPECT_EQ(server.command({"EXISTS", "lock"}).number, 0);
}

TEST(a_real_manager, is_unaffected_by_a_cluster_beside_it) {
  const live::redis_server server;
  lock_manager real({.nodes = {server.uri()}, .node_timeout = 10s, .restart_guard = false});
  cluster nodes;
  lock_manager simulated(nodes.options());
  const lock_options o{.ttl = 60s, .wait = 30s, .renewal = renewal::manual()};
  const lease on_server = real.acquire("r", o).value();
  const lease in_memory = simulated.acquire("r", o).value();
  nodes.advance(2min);
  EXPECT_THROW(nodes.cut_off(real), lock_error);
  EXPECT_THROW(nodes.lose(on_server), lock_error);
  EXPECT_TRUE(on_server.held());
  EXPECT_FALSE(in_memory.held());
}

}  // namespace
}  // namespace redlock::testing
