// The scripts read only part of a large hash (E8). These tests compare their decisions with the
// whole hash, and count what they read.

#include <random>
#include <sstream>

#include "testing/scripts_fixture.h"

namespace redlock::testing {
namespace {

struct a_large_hash : scripts {
  struct verdict {
    bool has_conflict = false, has_waiter = false, has_writer_flag = false, is_reentry = false;
  };

  verdict judge_by_whole_hash(const script_client& who) {
    verdict v;
    const std::vector<resp_value> all = send({"HGETALL", "lock"}).items;
    for (std::size_t i = 0; i < all.size(); i += 2) {
      const std::string& field = all[i].text;
      std::int64_t deadline = 0;
      std::string mode;
      std::istringstream(all[i + 1].text) >> deadline >> mode;
      if (field == "!" || deadline <= now / 1ms) continue;
      const bool is_own = field.size() > 32 && field.substr(32) == who.owner;
      if (mode == "f") {
        v.has_waiter = true;
        v.has_writer_flag |= field.size() >= 32 && !is_own;
      } else {
        v.is_reentry |= is_own;
        v.has_conflict |= !is_own && (mode != "r" || who.mode != "r");
      }
    }
    return v;
  }

  bool succeeds(const script_client& who, const protocol::script_call& call) {
    const resp_value reply = send(who.complete(call));
    EXPECT_NE(reply.is, resp_value::type::error) << reply.text;
    EXPECT_NE(ttl_ms(), -1);
    return reply.is == resp_value::type::integer;
  }

  void acquire_and_compare(const script_client& who) {
    const verdict v = judge_by_whole_hash(who);
    const bool is_granted =
        succeeds(who, {.ttl = one_in(3) ? 300ms : 5s, .options = {.sets_flag = one_in(4)}});
    const bool is_flagged_out = who.mode == "r" && v.has_writer_flag && !v.is_reentry;
    if (v.has_conflict || is_flagged_out) {
      EXPECT_FALSE(is_granted);
    } else if (v.is_reentry || !v.has_waiter) {
      EXPECT_TRUE(is_granted);
    }
    if (is_granted || one_in(4)) clients.push_back(who);
  }

  void release_any() {
    std::swap(clients[random() % clients.size()], clients.back());
    succeeds(clients.back(),
             {.what = script::release, .queueing = one_in(4) ? queueing::reserve : queueing::none});
    EXPECT_EQ(renew(clients.back()), absent);
    clients.pop_back();
  }

  script_client random_client(unsigned seed, int number) {
    script_client who{.name = 'a', .mode = one_in(6) ? "w" : "r", .number = number};
    who.owner = one_in(1 + seed % 7 * 5) ? std::to_string(random() % 20).append(": %") : "job";
    if (who.mode == "r" && seed % 3 == 0 && one_in(2)) who.owner.clear();
    return who;
  }

  // The commands that a script calls, plus the fields and values that it gets.
  std::int64_t work_of(const script_client& who, protocol::script_call call) {
    call.ttl = 10s;
    command words = who.complete(call);
    words[1].insert(0, R"lua(
      local work = 0
      local function counting(call)
        return function(...)
          local reply = call(...)
          work = work + 1 + (type(reply) == 'table' and #reply or 0)
          return reply
        end
      end
      local redis = {call = counting(redis.call), pcall = counting(redis.pcall)}
      local function script() )lua");
    words[1] += " end script() return work";
    const resp_value reply = send(words);
    EXPECT_EQ(reply.is, resp_value::type::integer) << reply.text;
    return reply.number;
  }

  void expect_little_work(const script_client& who) {
    send({"SUBSCRIBE", std::string("redlock-wake:") + who.name});
    for (const script what : {script::acquire, script::join, script::release, script::leave}) {
      EXPECT_LT(work_of(who, {.what = what,
                              .queueing = queueing::wake_and_reserve,
                              .options = {.sets_flag = true}}),
                100)
          << who.mode << ' ' << who.owner << ", script " << static_cast<int>(what);
    }
  }

  bool one_in(unsigned n) { return random() % n == 0; }
  std::mt19937 random;
  std::vector<script_client> clients;
};

TEST_F(a_large_hash, admits_the_same_clients_as_a_full_scan) {
  int indexed = 0;
  for (unsigned seed = 0; seed < 60; ++seed) {
    random.seed(seed);
    send({"DEL", "lock"});
    for (int step = 1; step < 240 || !clients.empty(); ++step) {
      if (one_in(10)) now += one_in(20) ? 2s : 100ms;
      const bool is_growing = step % 120 < 60 && step < 240;
      clients.empty() || one_in(5) != is_growing ? acquire_and_compare(random_client(seed, step))
                                                 : release_any();
      indexed += send({"HGET", "lock", "#"}).text.empty() ? 0 : 1;
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
  EXPECT_GT(indexed, 2000);
}

TEST_F(a_large_hash, refuses_a_rival_however_few_fields_a_sample_has) {
  for (const int fields_max : {0, 1, 3}) {
    for (const int holders : {1, 3, 12, 40}) {
      SCOPED_TRACE(::testing::Message() << fields_max << " fields of " << holders << " holders");
      sample_fields_max = fields_max;
      send({"DEL", "lock"});
      for (int i = 1; i <= holders; ++i) hold({{'a', "r", "job", 1, i}});
      hold({reader('b')});
      EXPECT_EQ(acquire(writer('c', "job")), refused);
      for (int i = 1; i <= holders; ++i) EXPECT_EQ(release({'a', "r", "job", 1, i}), yes);
      for (const script_client& rival : {carol, writer('c', "job"), permit('c', "1")}) {
        EXPECT_EQ(acquire(rival), refused);
      }
      EXPECT_EQ(renew(reader('b')), yes);
    }
  }
}

TEST_F(a_large_hash, of_expired_holders_is_free_although_samples_are_empty) {
  for (int i = 1; i <= 40; ++i) hold({{'a', "r", "", 1, i}});
  send({"PEXPIRE", "lock", "60000"});
  now += 20s;
  sample_fields_max = 0;
  EXPECT_EQ(acquire(bob), yes);
}

TEST_F(a_large_hash, of_another_program_gets_no_reader_although_samples_are_empty) {
  send({"HSET", "lock", "name", "value"});
  sample_fields_max = 0;
  EXPECT_NE(acquire(reader('a')), yes);
  EXPECT_EQ(send({"HLEN", "lock"}).number, 1);
}

TEST_F(a_large_hash, costs_little_work_and_leaves_nothing_behind) {
  for (const script_client& kind : {reader('a'), reader('a', "each"), writer('a', "job")}) {
    for (int i = 1; i <= 400; ++i) {
      script_client& who = clients.emplace_back(kind);
      who.number = i;
      if (who.owner == "each") who.owner = std::to_string(i);
      ASSERT_LT(work_of(who, {}), 100) << i;
    }
    EXPECT_LT(work_of(carol, {.options = {.sets_flag = true}}), 100);
    for (const script_client& who : {bob, writer('b', "7"), writer('b', "job"), reader('b'),
                                     reader('b', "7"), reader('b', "new"), permit('b', "1")}) {
      expect_little_work(who);
    }
    release(carol);
    for (const script_client& who : std::exchange(clients, {})) {
      ASSERT_LT(work_of(who, {.what = script::release}), 100);
    }
    EXPECT_LE(ttl_ms(), 100);
    now += 1s;
  }
}

TEST_F(a_large_hash, has_its_index_ignored_if_the_summary_does_not_confirm_it) {
  for (int i = 1; i <= 200; ++i) hold({{'a', "r", "job", 1, i}});
  const script_client old = writer('e', "job");
  const std::string value = std::to_string((now + 5s) / 1ms).append(" w ").append(old.token());
  send({"HSET", "lock", old.base() + old.owner, value, "!", "+"});
  EXPECT_EQ(acquire(reader('b')), refused);
}

TEST_F(a_large_hash, releases_a_holder_by_its_token_alone) {
  for (int i = 1; i <= 200; ++i) hold({{'a', "r", "job", 1, i}});
  EXPECT_EQ(
      run({'a', "", "", 1, 77}, {.what = script::release, .options = {.is_by_token = true}}).answer,
      yes);
}

}  // namespace

}  // namespace redlock::testing
