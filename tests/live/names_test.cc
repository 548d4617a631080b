// A name server that takes its time, for one name.

#include <dlfcn.h>
#include <netdb.h>

#include <condition_variable>
#include <cstring>
#include <mutex>
#include <string>

#include "support/live.h"

namespace redlock::live {
namespace {

// The name server that knows slow.test, once it is told to answer. Never destroyed: the look-ups of
// managers that are gone may still wait in it.
class name_server {
 public:
  void ask() {
    std::unique_lock lock(mutex_);
    ++asked_;
    changed_.wait(lock, [this] { return answers_; });
    ++answered_;
  }
  void answer(bool answers) {
    const std::lock_guard lock(mutex_);
    answers_ = answers;
    if (answers) changed_.notify_all();
  }
  [[nodiscard]] int asked() {
    const std::lock_guard lock(mutex_);
    return asked_;
  }
  [[nodiscard]] int waiting() {
    const std::lock_guard lock(mutex_);
    return asked_ - answered_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool answers_ = true;
  int asked_ = 0;
  int answered_ = 0;
};

name_server& fake_dns() {
  static name_server& only = *new name_server;
  return only;
}

// While it lives, whoever looks slow.test up, waits.
struct names_hang {
  names_hang() { fake_dns().answer(false); }
  ~names_hang() {
    fake_dns().answer(true);
    EXPECT_TRUE(eventually([] { return fake_dns().waiting() == 0; }));
  }
};

// Two masters by address, and a third by name.
options by_name(masters& nodes) {
  options o = nodes.options();
  o.nodes[2] = endpoint("redis://slow.test:" + std::to_string(nodes[2].port()));
  return o;
}

using a_name_server_that_hangs = with_masters<3>;

TEST_F(a_name_server_that_hangs, holds_up_nothing_but_its_own_node) {
  options o = by_name(nodes);
  o.connect_timeout = 1h;
  std::optional<names_hang> hang(std::in_place);
  lock_manager locks(std::move(o));
  ASSERT_TRUE(eventually([] { return fake_dns().waiting() == 1; }));
  const lease held = must(locks.acquire("r", {.ttl = 60s, .renewal = renewal::every(50ms)}));
  for (int i = 0; i < 10; ++i) {
    const auto before = held.expires_at();
    ASSERT_TRUE(eventually([&] { return held.expires_at() > before; }));
    ASSERT_TRUE(succeeded(locks.acquire("s" + std::to_string(i))));
  }
  EXPECT_EQ(locks.nodes()[2].state, node_state::connecting);
  EXPECT_EQ(fake_dns().waiting(), 1);

  hang.reset();
  EXPECT_TRUE(all_up(locks));
  EXPECT_TRUE(eventually([&] { return held.nodes_held() == 3; }));
}

TEST_F(a_name_server_that_hangs, is_given_up_in_time_and_not_asked_again_while_it_hangs) {
  options o = by_name(nodes);
  o.connect_timeout = 300ms;
  std::optional<names_hang> hang(std::in_place);
  const int before = fake_dns().asked();
  lock_manager locks(std::move(o));
  EXPECT_TRUE(eventually(
      [&] { return locks.nodes()[2].last_error == "the name was not resolved in time"; }));
  EXPECT_TRUE(throughout(3s, [&] { return fake_dns().asked() == before + 1; }));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = patience})));
  hang.reset();
  EXPECT_TRUE(eventually([&] { return locks.nodes()[2].connects > 0; }));
}

TEST_F(a_name_server_that_hangs, does_not_hold_up_the_end_of_a_lock_manager) {
  const names_hang hang;
  {
    lock_manager locks(by_name(nodes));
    ASSERT_TRUE(eventually([] { return fake_dns().waiting() == 1; }));
  }
  EXPECT_EQ(fake_dns().waiting(), 1);
}

TEST(a_slow_name_lookup, is_used_when_it_arrives_between_two_attempts_to_connect) {
  masters nodes(3);
  options o = by_name(nodes);
  o.connect_timeout = 1s;
  std::optional<names_hang> hang(std::in_place);
  const int before = fake_dns().asked();
  lock_manager locks(std::move(o));
  // The pauses double; the fourth is long enough for the answer to arrive in it.
  for (int pause = 0; pause < 4; ++pause) {
    ASSERT_TRUE(eventually([&] { return locks.nodes()[2].state == node_state::connecting; }));
    ASSERT_TRUE(eventually([&] { return locks.nodes()[2].state == node_state::down; }));
  }
  hang.reset();
  EXPECT_TRUE(all_up(locks));
  EXPECT_EQ(fake_dns().asked(), before + 1);
}

}  // namespace
}  // namespace redlock::live

// Stands in for the C library's in the whole program, which is asked for all other names.
extern "C" int getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                           addrinfo** found) {
  using function = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto real = reinterpret_cast<function>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const bool numbers_only = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
  if (host != nullptr && !numbers_only && std::strcmp(host, "slow.test") == 0) {
    redlock::live::fake_dns().ask();
    host = "127.0.0.1";
  }
  return real(host, port, hints, found);
}
