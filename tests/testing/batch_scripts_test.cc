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
    const std::string entry =
        std::to_string((now + pick({-1s, 1s})) / 1ms) + pick({" r ", " f "}) + carol.token();
    switch (random() % 12) {
      case 0:
        return on_both({"RPUSH", key + pick({"", "f"}), "foreign"});
      case 1:
        return on_both({"HSET", key, carol.base(), entry});
      case 2:
        return on_both(
            {"SET", key + "f", pick<std::string>({"text", "7.5", std::to_string(hint + 1)})});
      case 3:
        return on_both({"RPUSH", key + "q", carol.base() + " c"});
      case 4:
        return on_both({"DEL", key + "f", key + "q"});
      default:
        return on_both({"DEL", key});
    }
  }

  // Adds a random item to the batch, and runs it on the twin. Returns its script and its reply.
  std::pair<script, std::string> add_item(script verb, bool has_entry) {
    const std::size_t number = random() % 6;
    const std::string key = std::to_string(number), counter = key + "f", queue = key + "q";
    script_client who = pick({alice, alice, alice, alice.at_attempt(11), bob});
    if (has_entry) {
      // Most items for one key have the same mode, so that releases find their entries.
      const std::size_t kind = (random() % 5 == 0 ? random() : number) % 4;
      who.mode = std::array{"r", "r", "w", "p3"}.at(kind);
      who.owner = kind == 0 ? "" : kind == 3 ? pick({"1", "1", "2"}) : "me";
    }
    const std::string token = who.token(), handed = random() % 10 == 0 ? bob.token() : "";
    const std::string field = who.is_permit() ? who.owner : who.base() + who.owner;
    const bool is_fenced = random() % 3 == 0 && !who.is_permit();
    const script what = who.script_for(verb, is_fenced);
    std::uint64_t fence = verb == script::renew || random() % 4 == 0 ? hint + random() % 20 : 0;
    // A renewal usually carries the fence that the counter has.
    if (verb == script::renew && random() % 2 == 0)
      fence = std::max(std::strtoull(send({"GET", counter}).text.c_str(), nullptr, 10), 1ULL);
    protocol::call_words words;
    words.write(
        {.what = what,
         .key = key,
         .token = token,
         .ttl = pick({100ms, 1000ms, 5000ms}),
         .handed = handed,
         .queueing = pick({queueing::none, queueing::none, queueing::count_waiters,
                           queueing::reserve, queueing::wake_and_reserve, queueing::wake_only}),
         .queue = queue,
         .counter = is_fenced ? std::string_view(counter) : "",
         .time = hint + random() % 4,
         .fence = fence,
         .options = {.sets_flag = random() % 6 == 0,
                     .has_turn = random() % 6 == 0,
                     .flags_for_next = random() % 12 == 0,
                     .reenters_only = has_entry && random() % 12 == 0},
         .field = field,
         .mode = who.mode});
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

  void compare_one_batch(script verb, bool has_entry) {
    std::vector<std::pair<script, std::string>> alone(pick({2U, 2U, 3U, 5U, 5U, 64U}));
    for (auto& one : alone) one = add_item(verb, has_entry);
    const script first = alone.front().first;
    const protocol::parsed reply(run_batch(protocol::batch_kind_of(first).value()));
    protocol::batch_reader items(first, alone.size(), *reply);
    ASSERT_TRUE(items.is_valid());
    const auto parts = [](const node_reply& r) {
      return std::tuple(r.answer, std::string(r.text), r.key_left.count(), r.waiting, r.fence,
                        r.is_shared, r.free_permits);
    };
    for (const auto& [what, expected] : alone) {
      ASSERT_TRUE(protocol::read_reply(what, *protocol::parsed(expected))) << expected;
      EXPECT_EQ(parts(protocol::read_reply(what, items.next()).value()),
                parts(protocol::read_reply(what, *protocol::parsed(expected)).value()));
    }
  }

  void compare_batches(bool with_entries) {
    on_both({"SUBSCRIBE", "redlock-wake:c"});
    const std::chrono::nanoseconds start = now;
    for (int step = 0; step < (REDLOCK_IS_SANITIZED ? 200 : 1000); ++step) {
      now += pick({0ms, 1ms, 150ms});
      // Only recent fences are shared (E4), so the hints are in turn far behind and ahead.
      hint = static_cast<std::uint64_t>(std::int64_t{5} * step +
                                        (step / 50 % 2) * ((start + 1h) / 1us));
      for (int i = pick({1, 1, 6}); i > 0; --i) plant_something();
      const script verb = pick({script::acquire, script::renew, script::release});
      node.state().is_replica = twin.state().is_replica = step % 20 == 0;
      node.state().is_out_of_memory = twin.state().is_out_of_memory =
          step % 7 == 0 && verb == script::renew;
      compare_one_batch(verb, with_entries && random() % 8 != 0);
      for (const std::string key : {"0", "1", "2", "3", "4", "5"}) {
        on_both({"MGET", key, key + "f"});
        on_both({"HGETALL", key});
        on_both({"PTTL", key});
        on_both({"PTTL", key + "f"});
        on_both({"LLEN", key + "q"});
      }
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
  }

  std::uint64_t hint = 0;  // of the fences; some counters are ahead of it
  memory_node twin{engine};
  protocol::batch_writer batch;
  std::mt19937 random;
};
INSTANTIATE_TEST_SUITE_P(on_old_and_new_servers, a_batch, ::testing::Bool());

TEST_P(a_batch, equals_its_items_called_one_by_one) { compare_batches(false); }

TEST_P(a_batch, of_readers_owners_and_permits_equals_its_items_too) { compare_batches(true); }

TEST_P(a_batch, raises_a_counter_that_has_reached_the_hint) {  // F1
  for (const std::string key : {"0", "1", "2"}) {
    const std::string token = alice.token(), counter = key + "f";
    on_both({"SET", counter, "10" + key});
    protocol::call_words words;
    words.write({.what = script::acquire_fenced,
                 .key = key,
                 .token = token,
                 .ttl = 1s,
                 .counter = counter,
                 .time = 101});
    batch.add(words);
  }
  EXPECT_EQ(run_batch(protocol::batch_kind::acquire), "*3\r\n:101\r\n:102\r\n:103\r\n");
}

TEST_P(a_batch, of_fenced_renewals_leaves_each_counter_as_its_items_would) {  // F3, F4
  constexpr std::uint64_t time = 100'000'000, ahead = 2 * time;
  const std::string token = alice.token();
  for (const auto& [key, fence] :
       {std::pair<std::string, std::uint64_t>("0", 7), {"1", ahead}, {"2", 7}}) {
    on_both({"SET", key, token, "PX", "100"});
    on_both({"SET", key + "f", std::to_string(fence), "PX", "100"});
  }
  // The third item raises a counter, and the fourth still has its old value.
  std::string expected = "*4\r\n";
  core::milliseconds ttl = 1s;
  for (const auto& [key, fence] :
       {std::pair<std::string, std::uint64_t>("0", 7), {"1", ahead}, {"2", 9}, {"2", 7}}) {
    const std::string counter = key + "f";
    protocol::call_words words;
    words.write({.what = script::renew_fenced,
                 .key = key,
                 .token = token,
                 .ttl = ttl += 1s,
                 .counter = counter,
                 .time = time,
                 .fence = fence});
    batch.add(words);
    std::string bytes;
    protocol::append_call(bytes, protocol::name_by_text(protocol::text_of(script::renew_fenced)),
                          words);
    expected += execute(twin, bytes);
  }
  EXPECT_EQ(run_batch(protocol::batch_kind::renew), expected);
  for (const char* const key : {"0", "1", "2", "0f", "1f", "2f"}) {
    on_both({"GET", key});
    on_both({"PTTL", key});
  }
}

TEST_P(a_batch, shares_only_a_recent_fence) {  // E4
  const auto time = static_cast<std::uint64_t>(now / 1us);
  for (const auto& [key, name, sent] : {std::tuple("0", 'a', std::uint64_t{1}),
                                        {"1", 'a', time - 1},
                                        {"0", 'b', time},
                                        {"1", 'b', time}}) {
    const script_client who = writer(name, "job");
    const std::string token = who.token(), field = who.base() + who.owner;
    const std::string counter = std::string(key) + "f";
    protocol::call_words words;
    words.write({.what = script::acquire_entry,
                 .key = key,
                 .token = token,
                 .ttl = 1s,
                 .counter = counter,
                 .time = sent,
                 .field = field,
                 .mode = "w"});
    batch.add(words);
  }
  const protocol::parsed reply(run_batch(protocol::batch_kind::acquire_entry));
  protocol::batch_reader items(script::acquire_entry, 4, *reply);
  ASSERT_TRUE(items.is_valid());
  for (const std::uint64_t expected : {std::uint64_t{1}, time - 1, time, time - 1}) {
    EXPECT_EQ(protocol::read_reply(script::acquire_entry, items.next()).value().fence, expected);
  }
}

TEST_P(a_batch, gives_a_free_lock_to_only_the_first_of_two_owners) {
  for (const script_client& who : {writer('a', "alice"), writer('b', "bob")}) {
    const std::string token = who.token(), field = who.base() + who.owner;
    protocol::call_words words;
    words.write({.what = script::acquire_entry,
                 .key = "0",
                 .token = token,
                 .ttl = 1s,
                 .field = field,
                 .mode = "w"});
    batch.add(words);
  }
  const protocol::parsed reply(run_batch(protocol::batch_kind::acquire_entry));
  protocol::batch_reader items(script::acquire_entry, 2, *reply);
  ASSERT_TRUE(items.is_valid());
  EXPECT_EQ(protocol::read_reply(script::acquire_entry, items.next()).value().answer, yes);
  EXPECT_EQ(protocol::read_reply(script::acquire_entry, items.next()).value().answer, refused);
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
