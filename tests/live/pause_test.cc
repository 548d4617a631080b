// The client's own pauses are not blamed on the nodes (A4). The test runs the loop, and so decides
// where it pauses.

#include <array>
#include <thread>

#include "user_loop.h"

namespace redlock::live {
namespace {

struct a_paused_client : testing::Test {
  static constexpr nanoseconds timeout = 500ms;

  [[nodiscard]] options its_options() {
    options o = nodes.options();
    o.loop = loop.get();
    o.node_timeout = o.hung_timeout = o.connect_timeout = timeout;
    return o;
  }
  static void pause() { std::this_thread::sleep_for(timeout * 3 / 2); }
  [[nodiscard]] bool await_idle() {
    return loop.run_until([&] {
      return std::ranges::all_of(locks.nodes(), [](const node_status& n) {
        return n.state == node_state::up && n.pending == 0;
      });
    });
  }

  // Starts one operation of each kind, lets `interrupt` pause, and expects all of them to succeed.
  template <class F>
  void check_all_kinds(F interrupt) {
    lease renewed = loop.end_of(locks.acquire_async("renewed", {.wait = 10s})).value();
    lease released = loop.end_of(locks.acquire_async("released", {.wait = 10s})).value();
    const std::string token =
        loop.end_of(locks.acquire_async("adopted", {.wait = 10s})).value().detach().value();
    ASSERT_TRUE(await_idle());
    const std::uint64_t connects = locks.nodes().front().connects;
    pending acquire(locks.acquire_async("free", {.max_attempts = 1}));
    pending adoption(locks.adopt_async("adopted", token));
    pending renewal(renewed.renew_async());
    pending release(released.release_async());
    interrupt();
    ASSERT_TRUE(loop.run_until(
        [&] { return acquire.ended() && adoption.ended() && renewal.ended() && release.ended(); }));
    EXPECT_TRUE(succeeded(acquire.take()));
    EXPECT_TRUE(succeeded(adoption.take()));
    EXPECT_TRUE(succeeded(renewal.take()));
    EXPECT_TRUE(succeeded(release.take()));
    EXPECT_EQ(locks.nodes().front().connects, connects);
  }
  void TearDown() override { static_cast<void>(loop.end_of(locks.close())); }

  masters nodes{3};
  user_loop loop;
  lock_manager locks{its_options()};
};

TEST_F(a_paused_client, reads_the_replies_that_have_arrived) {
  check_all_kinds([&] {
    for (std::size_t n = 0; n < 3; ++n) nodes[n].stop();
    uv_run(loop.get(), UV_RUN_NOWAIT);
    for (std::size_t n = 0; n < 3; ++n) nodes[n].cont();
    pause();
  });
}

TEST_F(a_paused_client, gives_the_nodes_time_for_what_it_had_not_written) {
  // The callback of an invalid call runs after the operations have begun, and before the write.
  check_all_kinds([&] { locks.acquire_async("").then([](const result<lease>&) { pause(); }); });
}

TEST_F(a_paused_client, finishes_connecting) {
  pause();
  ASSERT_TRUE(succeeded(loop.end_of(locks.acquire_async("free"))));
  for (const node_status& n : locks.nodes()) EXPECT_EQ(n.last_error, "");
}

TEST_F(a_paused_client, gets_no_lease_that_ran_out_while_the_replies_waited) {
  ASSERT_TRUE(succeeded(loop.end_of(locks.acquire_async("first", {.wait = 10s}))));
  // A busy machine can pause the client before it writes the attempt. That attempt is rightly
  // reopened (A4), so the test starts again unless all nodes have run it during the pause.
  for (int round = 0; round < 10; ++round) {
    ASSERT_TRUE(await_idle());
    std::array<std::size_t, 3> sets{};
    for (std::size_t n = 0; n < 3; ++n) sets[n] = nodes[n].calls("set");
    for (std::size_t n = 0; n < 3; ++n) nodes[n].stop();
    pending acquire(locks.acquire_async("short" + std::to_string(round), {.ttl = timeout}));
    uv_run(loop.get(), UV_RUN_NOWAIT);
    bool has_run = !acquire.ended();
    for (std::size_t n = 0; n < 3; ++n) nodes[n].cont();
    pause();
    for (std::size_t n = 0; n < 3; ++n) has_run = has_run && nodes[n].calls("set") > sets[n];
    ASSERT_TRUE(loop.run_until([&] { return acquire.ended(); }));
    if (!has_run) continue;
    EXPECT_TRUE(failed_with(errc::too_slow, acquire.take()));
    return;
  }
  FAIL() << "no attempt was written before its pause";
}

}  // namespace
}  // namespace redlock::live
