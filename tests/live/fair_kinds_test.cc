// Waiters of every lock kind get their turn, however busy the lock is.

#include <deque>
#include <future>
#include <ostream>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "kinds.h"
#include "support/paths.h"

namespace redlock::live {
namespace {

// A busy manager, and the waiter that competes with it.
struct rivalry {
  std::string name;
  lock_request busy = {};
  lock_request waiter = {};
  std::size_t threads = 1;                   // of the busy manager; each re-acquires in a loop
  std::size_t backlog = 0;                   // acquires that each thread starts in advance
  bool overlaps = false;                     // a thread releases after its next grant, if it can
  std::chrono::milliseconds distance = 5ms;  // of the waiter, there and back

  [[nodiscard]] std::size_t holders() const { return overlaps ? 2 * threads : threads; }
  friend std::ostream& operator<<(std::ostream& out, const rivalry& r) { return out << r.name; }
};

class a_distant_waiter : public testing::TestWithParam<rivalry> {
 public:
  void SetUp() override {
    ASSERT_TRUE(all_up(busy));
    ASSERT_TRUE(all_up(distant));
    ASSERT_NO_FATAL_FAILURE(subscribe());
    for (proxy& path : route) path.delay(direction::replies, GetParam().distance);
    for (std::size_t i = 0; i < GetParam().threads; ++i) {
      threads.emplace_back([this](const std::stop_token& stop) { keep_busy(stop); });
    }
  }

  // A manager subscribes on its first wait. Its channel identifies its queue entries.
  void subscribe() {
    result<lease> held = busy.acquire("other");
    ASSERT_TRUE(succeeded(held));
    const pending<lease> first(distant.acquire_async("other", {.wait = wait_forever}));
    ASSERT_TRUE(wait_for_subscribers(nodes, 1));
    const std::string name = nodes[0].command({"PUBSUB", "CHANNELS"}).items.at(0).text;
    channel = name.substr(name.find(':') + 1);
  }

  void keep_busy(const std::stop_token& stop) {
    const rivalry& plan = GetParam();
    std::deque<std::future<result<lease>>> acquires;
    const auto request = [&] { acquires.push_back(plan.busy.wait_in(busy, stop).future()); };
    while (!stop.stop_requested()) {
      while (acquires.size() <= plan.backlog) request();
      const result<lease> held = acquires.front().get();
      acquires.pop_front();
      if (!held) continue;
      ++busy_grants;
      // Longer than a permit waiter's round trip, during which the other slots may change hands.
      std::this_thread::sleep_for(20ms);
      if (!plan.overlaps) continue;
      request();
      acquires.front().wait_for(300ms);  // longer than the interval of its polls
    }
  }

  // Counts the busy manager's grants from the waiter's queue entry to its grant, up to about 30.
  std::size_t times_passed() {
    // A backlog first gets time to settle into hand-overs within its manager.
    const std::size_t resumed = busy_grants + (GetParam().backlog > 0 ? 6 : GetParam().holders());
    EXPECT_TRUE(eventually([&] { return busy_grants > resumed; }));

    const queue_watch queue(nodes);
    std::stop_source give_up;
    pending<lease> waiter(GetParam().waiter.wait_in(distant, give_up.get_token()));
    EXPECT_TRUE(eventually([&] { return waiter.ended() || queue.has_new_entry(channel); }));
    const std::size_t before = busy_grants;
    EXPECT_TRUE(eventually([&] { return waiter.ended() || busy_grants >= before + 30; }));
    const std::size_t passed = busy_grants - before;
    if (waiter.ended()) {
      EXPECT_TRUE(succeeded(waiter.take()));
    }
    give_up.request_stop();
    return passed;
  }

  masters nodes{3};
  paths route{nodes};
  lock_manager busy{nodes.options()};
  lock_manager distant{route.options()};
  std::string channel;
  std::atomic<std::size_t> busy_grants = 0;
  std::vector<std::jthread> threads;
};

TEST_P(a_distant_waiter, is_passed_at_most_twice_for_each_holder) {
  std::vector<std::size_t> passed;
  const auto round = [&] {
    return passed.emplace_back(times_passed()) <= 2 * GetParam().holders();
  };
  EXPECT_TRUE(in_most_rounds(round)) << "times passed: " << testing::PrintToString(passed);
}

std::vector<rivalry> rivalries() {
  const lock_request owner{.owner = "busy"};
  const lock_request permit{.permits = 2};
  return {
      {.name = "plain_behind_plain"},
      {.name = "plain_behind_a_local_backlog", .backlog = 600, .distance = 30ms},
      {.name = "plain_behind_owner", .busy = owner},
      {.name = "owner_behind_owner", .busy = owner, .waiter = {.owner = "distant"}},
      {.name = "reader_behind_owner", .busy = owner, .waiter = read_request},
      {.name = "permit_behind_permits", .busy = permit, .waiter = permit, .threads = 2},
      {.name = "reader_behind_permits", .busy = permit, .waiter = read_request, .overlaps = true},
      {.name = "other_count_behind_permits",
       .busy = permit,
       .waiter = {.permits = 3},
       .overlaps = true},
      {.name = "permit_behind_readers", .busy = read_request, .waiter = permit, .overlaps = true},
  };
}

INSTANTIATE_TEST_SUITE_P(kinds, a_distant_waiter, testing::ValuesIn(rivalries()),
                         testing::PrintToStringParamName());

TEST(local_readers, enter_together_between_two_writers) {
  constexpr std::size_t reader_count = 50;
  masters nodes(3);
  lock_manager first(nodes.options());
  paths route(nodes);
  for (proxy& path : route) path.delay(direction::replies, 10ms);
  lock_manager reading(route.options());
  lock_manager second(nodes.options());
  ASSERT_TRUE(all_up(first) && all_up(reading) && all_up(second));

  std::vector<std::uint64_t> entered;
  const auto round = [&] {
    result<lease> held = first.acquire("r");
    if (!held) return false;
    std::vector<pending<lease>> readers{enqueue(nodes, read_request.wait_in(reading))};
    while (readers.size() < reader_count) readers.emplace_back(read_request.wait_in(reading));
    EXPECT_TRUE(eventually([&] { return reading.metrics().acquiring == reader_count; }));
    pending<lease> writer = enqueue(nodes, plain_request.wait_in(second));
    EXPECT_TRUE(eventually([&] { return wakeup_connections(nodes) >= 2 * nodes.size(); }));

    EXPECT_TRUE(succeeded(held->release()));
    const auto all_in = [&] { return std::ranges::all_of(readers, &pending<lease>::ended); };
    static_cast<void>(eventually([&] { return all_in() || writer.ended(); }, patience / 4));
    entered.push_back(reading.metrics().leases);
    const bool in_order = entered.back() == reader_count && !writer.ended();

    readers.clear();
    EXPECT_TRUE(succeeded(writer.take()));
    EXPECT_TRUE(eventually(
        [&] { return reading.metrics().acquiring == 0 && nodes.count(key_of("r")) == 0; }));
    return in_order;
  };
  EXPECT_TRUE(in_most_rounds(round)) << "readers inside: " << testing::PrintToString(entered);
}

// The parameter says whether the waiters in the local queue have owners.
class a_holding_owner : public testing::TestWithParam<bool> {
 public:
  static constexpr std::size_t backlog = 100;

  void SetUp() override { ASSERT_TRUE(all_up(here) && all_up(elsewhere)); }

  void fill_local_queue() {
    const queue_watch queue(nodes);
    for (std::size_t i = 0; i < backlog; ++i) {
      others.add(lock_request{.owner = GetParam() ? numbered_owner(i) : ""}.wait_in(here));
    }
    EXPECT_TRUE(eventually([&] { return queue.has_new_entry(); }));
  }

  masters nodes{3};
  lock_manager here{nodes.options()};
  lock_manager elsewhere{nodes.options()};
  lock_request mine{.owner = "me"};
  grant_counter others;
};

TEST_P(a_holding_owner, passes_the_local_queue_of_another_manager) {
  {
    const lease outer = must(mine.try_in(elsewhere).get());
    fill_local_queue();
    ASSERT_TRUE(succeeded(pending(mine.wait_in(here)).take()));
    EXPECT_EQ(others.count(), 0U);
  }
  EXPECT_TRUE(eventually([&] { return others.count() == backlog; })) << others.count();
}

TEST_P(a_holding_owner, leaves_a_local_queue_that_it_joined_before_it_held_the_lock) {
  connected_manager third(nodes.options());
  lease blocker = must(plain_request.try_in(third).get());
  pending<lease> first = enqueue(nodes, mine.wait_in(elsewhere));
  ASSERT_TRUE(wait_for_subscribers(nodes, 1));
  fill_local_queue();
  pending<lease> last(mine.wait_in(here));
  // Replies arrive in order, so the owner's first attempt has been refused after this.
  ASSERT_TRUE(succeeded(here.acquire("other")));

  ASSERT_TRUE(succeeded(blocker.release()));
  {
    const lease outer = must(first.take());
    ASSERT_TRUE(succeeded(last.take()));
    EXPECT_LT(others.count(), backlog);
  }
  EXPECT_TRUE(eventually([&] { return others.count() == backlog; })) << others.count();
}

INSTANTIATE_TEST_SUITE_P(behind, a_holding_owner, testing::Bool(),
                         [](const auto& test) { return test.param ? "owners" : "plain_waiters"; });

TEST(a_waiter_without_wakeups, is_served_before_those_that_queued_later) {  // W6
  masters nodes(3);
  options turned_off = nodes.options(), denied = nodes.options();
  turned_off.wakeups = false;
  for (std::size_t n = 0; n < nodes.size(); ++n)
    denied.nodes[n] = as_user(nodes[n], {"~*", "&*", "+@all", "-subscribe"});
  lock_manager holder(nodes.options()), later(nodes.options());
  for (const options& o : {turned_off, denied}) {
    lock_manager polling(o);
    for (const lock_request& kind :
         {lock_request{}, lock_request{.owner = "a"}, lock_request{.permits = 1}}) {
      EXPECT_TRUE(in_most_rounds([&] {
        std::stop_source give_up;
        result<lease> held = kind.wait_in(holder, {}).get();
        const queue_watch queue(nodes);
        const lock_request rival{.permits = kind.permits};
        pending<lease> first(rival.wait_in(polling, give_up.get_token()));
        EXPECT_TRUE(eventually([&] { return queue.has_new_entry(" 0"); }));
        const queue_watch behind(nodes);
        pending<lease> second(rival.wait_in(later, give_up.get_token()));
        EXPECT_TRUE(eventually([&] { return behind.has_new_entry(""); }));
        EXPECT_TRUE(succeeded(held->release()));
        EXPECT_TRUE(eventually([&] { return first.ended() || second.ended(); }));
        const bool is_in_order = first.ended();
        give_up.request_stop();
        return is_in_order;
      }));
    }
  }
}

}  // namespace
}  // namespace redlock::live
