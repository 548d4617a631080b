// A batch must give the same replies and leave the same keys as its items, called one by one (B1).

#include <random>

#include "protocol/batch.h"
#include "testing/scripts_fixture.h"

namespace redlock::testing {
namespace {

// The parameter: whether the node can check ACLs from a script, as Redis 7 can.
struct a_batch : scripts, ::testing::WithParamInterface<bool> {
  template <class T>
  T pick(std::initializer_list<T> all) {
    return all.begin()[random() % all.size()];
  }

  std::string execute(memory_node& on, const std::string& bytes) {
    std::vector<std::string_view> words;
    EXPECT_EQ(parse_command(bytes, words), bytes.size());
    std::string reply;
    on.execute(*this, words, now).append_to(reply);
    return reply;
  }
  void on_both(std::initializer_list<std::string_view> words) {
    std::string bytes;
    protocol::append_command(bytes, words);
    EXPECT_EQ(execute(node, bytes), execute(twin, bytes)) << bytes;
  }

  void plant_something() {
    const std::string key = std::to_string(random() % 6);
    const std::string reading =
        std::to_string((now + 1s) / 1ms).append(" r ").append(carol.token());
    switch (random() % 8) {
      case 0:
        return on_both({"RPUSH", key, "foreign"});
      case 1:
        return on_both({"HSET", key, carol.base(), reading});
      case 2:
        return on_both({"SET", key + "f", pick({"text", "7"})});
      case 3:
        return on_both({"RPUSH", key + "q", carol.base() + " c"});
      default:
        return on_both({"DEL", key});
    }
  }

  // Adds a random item to the batch, and runs it on the twin. Returns its script and its reply.
  std::pair<script, std::string> add_item(script verb) {
    const std::string key = std::to_string(random() % 6), counter = key + "f", queue = key + "q";
    const std::string token = pick({alice, alice, alice, alice.at_attempt(11), bob}).token();
    const bool is_fenced = random() % 3 == 0;
    const script what = alice.script_for(verb, is_fenced);
    protocol::call_words words;
    words.write(
        {.what = what,
         .key = key,
         .token = token,
         .ttl = pick({100ms, 1000ms, 5000ms}),
         .queueing = pick({queueing::none, queueing::none, queueing::count_waiters,
                           queueing::reserve, queueing::wake_and_reserve, queueing::wake_only}),
         .queue = queue,
         .counter = is_fenced ? std::string_view(counter) : "",
         .time = 5,
         .fence = verb == script::renew || random() % 3 == 0 ? 1 + random() % 20 : 0,
         .options = {.sets_flag = random() % 3 == 0, .has_turn = random() % 3 == 0}});
    batch.add(words);
    std::string bytes;
    protocol::append_call(bytes, protocol::name_by_text(protocol::text_of(what)), words);
    return {what, execute(twin, bytes)};
  }

  std::string run_batch(protocol::batch_kind kind) {
    std::string text = GetParam() ? ""
                                  : "local redis = {call = redis.call, pcall = redis.pcall, "
                                    "error_reply = redis.error_reply}\n";
    std::string name, bytes;
    protocol::append_word(name, "EVAL");
    protocol::append_word(name, with_odd_number_printing(text.append(protocol::text_of(kind))));
    batch.finish(bytes, name);
    return execute(node, bytes);
  }

  void compare_one_batch(script verb) {
    std::vector<std::pair<script, std::string>> alone(pick({2U, 2U, 3U, 5U, 64U}));
    for (auto& one : alone) one = add_item(verb);
    const protocol::parsed reply(run_batch(protocol::batch_kind_of(verb).value()));
    protocol::batch_reader items(verb, alone.size(), *reply);
    ASSERT_TRUE(items.is_valid());
    const auto parts = [](const node_reply& r) {
      return std::tuple(r.answer, std::string(r.text), r.key_left.count(), r.waiting, r.fence);
    };
    for (const auto& [what, expected] : alone) {
      EXPECT_EQ(parts(protocol::read_reply(what, items.next()).value()),
                parts(protocol::read_reply(what, *protocol::parsed(expected)).value()));
    }
  }

  memory_node twin{engine};
  protocol::batch_writer batch;
  std::mt19937 random;
};
INSTANTIATE_TEST_SUITE_P(on_old_and_new_servers, a_batch, ::testing::Bool());

TEST_P(a_batch, equals_its_items_called_one_by_one) {
  on_both({"SUBSCRIBE", "redlock-wake:c"});
  for (int step = 0; step < 1000; ++step) {
    now += pick({0ms, 1ms, 150ms});
    plant_something();
    const script verb = pick({script::acquire, script::renew, script::release});
    node.state().is_replica = twin.state().is_replica = step % 20 == 0;
    node.state().is_out_of_memory = twin.state().is_out_of_memory =
        step % 7 == 0 && verb == script::renew;
    compare_one_batch(verb);
    for (const std::string key : {"0", "1", "2", "3", "4", "5"}) {
      on_both({"MGET", key, key + "f"});
      on_both({"PTTL", key});
      on_both({"LLEN", key + "q"});
    }
    ASSERT_FALSE(HasFailure()) << "step " << step;
  }
}

TEST_P(a_batch, that_releases_a_token_twice_reports_one_deletion) {
  on_both({"SET", "0", alice.token(), "PX", "1000"});
  protocol::call_words words;
  words.write({.what = script::release, .key = "0", .token = alice.token()});
  batch.add(words);
  batch.add(words);
  const protocol::parsed reply(run_batch(protocol::batch_kind::release));
  protocol::batch_reader items(script::release, 2, *reply);
  ASSERT_TRUE(items.is_valid());
  EXPECT_EQ(protocol::read_reply(script::release, items.next()).value().answer, yes);
  EXPECT_EQ(protocol::read_reply(script::release, items.next()).value().answer, absent);
}

TEST(a_batch_reply, needs_exactly_one_result_for_each_item) {  // G5
  for (const char* bytes :
       {":1\r\n", ":3\r\n", "+OK\r\n", "*1\r\n:1\r\n", "*3\r\n:1\r\n:1\r\n:1\r\n",
        "*2\r\n:-1\r\n:1\r\n", "*2\r\n:1\r\n:-9223372036854775807\r\n"}) {
    EXPECT_FALSE(protocol::batch_reader(script::acquire, 2, *protocol::parsed(bytes)).is_valid())
        << bytes;
  }
}

}  // namespace

}  // namespace redlock::testing
