// A script's short path must give the same reply and leave the same live entries as its long path.

#include <map>
#include <random>

#include "testing/scripts_fixture.h"

namespace redlock::testing {
namespace {

struct a_short_path : scripts {
  template <class T>
  T pick(std::initializer_list<T> all) {
    return all.begin()[random() % all.size()];
  }
  bool one_in(unsigned n) { return random() % n == 0; }

  std::string execute(memory_node& on, const command& words) {
    std::string reply;
    on.execute(*this, std::vector<std::string_view>(words.begin(), words.end()), now)
        .append_to(reply);
    return reply;
  }
  void on_both(const command& words) {
    execute(node, words);
    execute(twin, words);
  }

  script_client any_permit(char name) {
    return {name, one_in(12) ? "p4" : "p3", pick({"1", "2", "3"}), pick({9, 10, 11})};
  }

  // Leaves a semaphore that is often full, and sometimes has expired permits, flags or waiters.
  void set_up_semaphore() {
    on_both({"DEL", "lock", "queue"});
    for (const char name : {'b', 'c', 'd', 'e', 'f', '1', '2'}) {
      on_both(any_permit(one_in(30) ? 'a' : name).complete({.ttl = pick({90ms, 2000ms, 3000ms})}));
      now += 1ms;
    }
    if (one_in(8)) on_both(bob.complete({.ttl = 1s, .options = {.sets_flag = true}}));
    if (one_in(3)) on_both(pick({carol, permit('c', "1")}).complete({.what = script::join}));
    now += pick({0ms, 0ms, 100ms});
  }

  std::map<std::string, std::string> live_entries(memory_node& of) {
    const resp_value hash =
        of.execute(*this, std::vector<std::string_view>{"HGETALL", "lock"}, now);
    const std::vector<resp_value>& all = hash.items;
    std::map<std::string, std::string> live;
    for (std::size_t i = 0; i < all.size(); i += 2) {
      if (std::strtoll(all[i + 1].text.c_str(), nullptr, 10) > now / 1ms)
        live[all[i].text] = all[i + 1].text;
    }
    return live;
  }

  // The twin runs the script with `condition` turned off.
  void compare(const script_client& who, const protocol::script_call& call,
               std::string_view condition) {
    const command words = who.complete(call);
    const std::size_t at = words[1].find(condition);
    ASSERT_NE(at, std::string::npos);
    command slowly = words;
    slowly[1].insert(at + condition.size(), " false and ");
    const protocol::parsed expected(execute(twin, slowly)), actual(execute(node, words));
    const auto parts = [&](const protocol::parsed& reply) {
      const node_reply r = protocol::read_reply(who.script_for(call.what, false), *reply).value();
      // A release names any one of the holders.
      return std::tuple(r.answer, std::string(call.what == script::release ? "" : r.text),
                        r.key_left.count(), r.waiting, r.is_shared, r.was_queued, r.free_permits,
                        std::string(r.permit_holder));
    };
    EXPECT_EQ(parts(actual), parts(expected));
    EXPECT_EQ(live_entries(node), live_entries(twin));
    EXPECT_EQ(execute(node, {"LLEN", "queue"}), execute(twin, {"LLEN", "queue"}));
  }

  template <class Step>
  void repeat(Step step) {
    on_both({"SUBSCRIBE", "redlock-wake:c"});
    for (int i = 0; i < 400 && !HasFailure(); ++i) step();
  }

  queueing any_release() {
    return pick({queueing::none, queueing::count_waiters, queueing::reserve,
                 queueing::wake_and_reserve, queueing::wake_only});
  }

  memory_node twin{engine};
  std::mt19937 random;
};

TEST_F(a_short_path, refuses_a_taken_slot_like_the_long_one) {  // E7
  repeat([&] {
    set_up_semaphore();
    if (one_in(20)) on_both({"HSET", "lock", pick({"x", "7"}), "foreign"});
    const std::string handed = one_in(4) ? any_permit('b').token() : "";
    compare(any_permit('a'), {.ttl = 1s, .handed = handed, .options = {.sets_flag = one_in(2)}},
            "if values[2] then return ARGV[3] == '' and");
  });
}

TEST_F(a_short_path, answers_a_poll_of_a_full_semaphore_like_the_long_one) {  // E7, W6
  repeat([&] {
    set_up_semaphore();
    compare(any_permit('a'),
            {.what = script::join,
             .queueing = pick({queueing::none, queueing::join_front, queueing::join_if_waiters}),
             .options = {.returns_turn = one_in(2)}},
            "local refused =");
  });
}

TEST_F(a_short_path, rolls_a_refused_permit_back_like_the_long_one) {  // R4
  repeat([&] {
    set_up_semaphore();
    const bool has_permit = std::ranges::any_of(
        live_entries(node), [](const auto& entry) { return entry.second.contains(alice.base()); });
    compare(any_permit('a'),
            {.what = script::release,
             .queueing = any_release(),
             .options = {.may_have_other_permits = has_permit}},
            "local rival =");
  });
}

TEST_F(a_short_path, releases_a_plain_lock_like_the_long_one) {  // R4, W2
  repeat([&] {
    on_both({"DEL", "lock", "queue"});
    on_both(pick({alice, alice, bob}).complete({.ttl = 1s}));
    if (one_in(2)) on_both(carol.complete({.what = script::join}));
    compare(alice,
            {.what = script::release, .queueing = any_release(), .streak = pick({0ms, 0ms, 5ms})},
            "if held == ARGV[1] and");
    EXPECT_EQ(execute(node, {"GET", "lock"}), execute(twin, {"GET", "lock"}));
  });
}

}  // namespace
}  // namespace redlock::testing
