// Credentials that come from elsewhere, for every connection anew.

#include <atomic>
#include <fstream>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "support/fake_server.h"
#include "support/live.h"
#include "support/stand_in.h"
#include "support/temp_dir.h"

namespace redlock::live {
namespace {

void set_password(masters& nodes, const std::string& password) {
  for (redis_server& node : nodes) {
    node.command({"ACL", "SETUSER", "app", "reset", "on", ">" + password, "~*", "&*", "+@all"});
  }
}

void kill_connections(masters& nodes) {
  for (redis_server& node : nodes) node.command({"CLIENT", "KILL", "USER", "app"});
}

// What the callbacks of a test ask, and what they may outlive.
struct vault {
  std::mutex mutex;
  std::string password = "0ld-secret";
  std::atomic<int> asked = 0;
  std::atomic<bool> open = true;

  credentials get() {
    ++asked;
    while (!open) std::this_thread::sleep_for(1ms);
    const std::lock_guard lock(mutex);
    return {"app", password};
  }
  void set(const std::string& to) {
    const std::lock_guard lock(mutex);
    password = to;
  }
};

options asking(masters& nodes, const std::shared_ptr<vault>& whom) {
  options o = nodes.options();
  o.credentials = [whom](const endpoint&) { return whom->get(); };
  return o;
}

// Some servers repeat what they do not understand.
TEST(a_password, is_not_repeated_whatever_the_server_says_to_it) {
  for (const std::string said :
       {"-ERR unknown command `AUTH`, with args beginning with: `app`, `s3cret`, \r\n",
        "$6\r\ns3cret\r\n", "s3cret\r\n"}) {
    const fake_server server([&](std::string_view) { return said; });
    options o;
    o.nodes.emplace_back("redis://app:s3cret@" + server.uri().substr(8));
    o.connect_timeout = 10s;
    lock_manager locks(std::move(o));
    const result<lease> refused = locks.acquire("r");
    ASSERT_FALSE(refused);
    EXPECT_FALSE(has_text(refused.error().message(), "s3cret"));
    EXPECT_FALSE(has_text(locks.nodes()[0].last_error, "s3cret"));
  }
}

bool connected_again(const lock_manager& locks) {
  return eventually([&] {
    for (const node_status& n : locks.nodes()) {
      if (n.state != node_state::up || n.connects < 2) return false;
    }
    return true;
  });
}

void expect_no_secret(const lock_manager& locks) {
  for (const node_status& n : locks.nodes()) {
    EXPECT_FALSE(has_text(n.last_error, "-secret"));
  }
}

TEST(credentials_from_a_callback, follow_a_password_that_changes) {
  masters nodes(3);
  set_password(nodes, "0ld-secret");
  const auto secrets = std::make_shared<vault>();
  connected_manager locks(asking(nodes, secrets));
  const lease held = must(locks.acquire("r", {.ttl = 30s, .renewal = renewal::every(20ms)}));

  secrets->set("n3w-secret");
  set_password(nodes, "n3w-secret");
  kill_connections(nodes);
  EXPECT_TRUE(connected_again(locks));
  const auto end = held.expires_at();
  EXPECT_TRUE(eventually([&] { return held.expires_at() > end; })) << "renewed all the same";
  EXPECT_TRUE(held.held());
  EXPECT_GE(secrets->asked, 6);
  expect_no_secret(locks);
}

TEST(credentials_from_a_callback, that_are_wrong_for_a_while_are_asked_for_until_they_are_right) {
  masters nodes(3);
  set_password(nodes, "n3w-secret");
  const auto secrets = std::make_shared<vault>();
  lock_manager locks(asking(nodes, secrets));
  const failure refused = must_fail(errc::bad_configuration, locks.acquire("r"));
  EXPECT_GE(count(refused, answer::denied), 2U) << refused.message();
  EXPECT_FALSE(has_text(refused.message(), "-secret"));
  expect_no_secret(locks);
  secrets->set("n3w-secret");
  EXPECT_TRUE(all_up(locks));
  EXPECT_TRUE(succeeded(locks.acquire("r")));
}

TEST(credentials_from_a_callback, that_come_slowly_hold_up_their_node_alone) {
  masters nodes(3);
  set_password(nodes, "0ld-secret");
  const auto slow = std::make_shared<vault>();
  slow->open = false;
  options o = nodes.options();
  const std::string first = nodes[0].name();
  o.credentials = [slow, first](const endpoint& e) {
    return e.name() == first ? slow->get() : credentials{"app", "0ld-secret"};
  };
  {
    lock_manager locks(o);
    EXPECT_TRUE(succeeded(locks.acquire("r")));
    EXPECT_NE(locks.nodes()[0].state, node_state::up);
    slow->open = true;
    EXPECT_TRUE(all_up(locks));
    slow->open = false;
    nodes[0].command({"CLIENT", "KILL", "USER", "app"});
    EXPECT_TRUE(eventually([&] { return slow->asked == 2; }));
  }  // and not its end either
  slow->open = true;
}

TEST(credentials_from_a_callback, that_throws_are_reported_for_the_node) {
  masters nodes(1);
  options o = nodes.options();
  o.credentials = [](const endpoint&) -> credentials { throw std::runtime_error("sealed"); };
  lock_manager locks(std::move(o));
  const failure refused = must_fail(errc::no_quorum, locks.acquire("r"));
  EXPECT_NE(refused.message().find(nodes[0].name() + ": no credentials: sealed, so repair"),
            std::string::npos)
      << refused.message();
}

TEST(credentials_from_a_callback, see_the_endpoint_and_may_give_none) {
  masters nodes(1);
  options o = nodes.options();
  std::atomic<bool> same = false;
  {
    const endpoint expected = o.nodes[0];
    o.credentials = [&same, expected](const endpoint& e) -> credentials {
      same = e.port == expected.port;
      return {};
    };
    lock_manager locks(std::move(o));
    EXPECT_TRUE(succeeded(locks.acquire("r")));
  }
  EXPECT_TRUE(same);
}

TEST(a_password_file, is_read_again_for_every_connection) {
  masters nodes(3);
  set_password(nodes, "0ld-secret");
  const temp_dir directory;
  const std::string path = directory.path() / "password";
  const auto write = [&](const std::string& password) { std::ofstream(path) << password << '\n'; };
  write("0ld-secret");
  options o = nodes.options();
  o.password_file = path;
  for (endpoint& node : o.nodes) node.username = "app";
  connected_manager locks(std::move(o));
  EXPECT_TRUE(succeeded(locks.acquire("r")));

  set_password(nodes, "n3w-secret");
  kill_connections(nodes);
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  expect_no_secret(locks);
  write("n3w-secret");
  EXPECT_TRUE(connected_again(locks));
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = 10s})));
}

TEST(a_password_file, that_cannot_be_read_is_named) {
  masters nodes(1);
  options o = nodes.options();
  o.password_file = "/no/such/file";
  lock_manager locks(std::move(o));
  const failure refused =
      must_fail(errc::bad_configuration, locks.acquire("r", {.wait = wait_forever}));
  EXPECT_TRUE(has_text(refused.message(), "/no/such/file cannot be read"));
}

// Rule D8.
TEST(a_stale_token, ends_no_wait) {
  masters nodes(1);
  set_password(nodes, "0ld-secret");
  const auto secrets = std::make_shared<vault>();
  connected_manager locks(asking(nodes, secrets));
  set_password(nodes, "n3w-secret");
  kill_connections(nodes);
  ASSERT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));

  const std::vector<std::string> both{"a", "b"};
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire(both)));
  pending<lease> one(locks.acquire_async("r", {.wait = wait_forever}));
  pending<lease> set(locks.acquire_async(both, {.wait = wait_forever}));
  const failure impatient =
      must_fail(errc::no_quorum, locks.acquire("s", {.wait = patience, .max_attempts = 2}));
  EXPECT_TRUE(has_text(impatient.message(), "WRONGPASS"));
  secrets->set("n3w-secret");
  EXPECT_TRUE(succeeded(one.take()));
  EXPECT_TRUE(succeeded(set.take()));
}

TEST(a_stale_token, on_the_first_connection_ends_no_wait) {
  masters nodes(1);
  set_password(nodes, "n3w-secret");
  const auto secrets = std::make_shared<vault>();
  lock_manager locks(asking(nodes, secrets));
  pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  ASSERT_TRUE(eventually([&] { return secrets->asked > 3; }));
  secrets->set("n3w-secret");
  EXPECT_TRUE(succeeded(waiter.take()));
}

TEST(a_stale_token, on_an_open_connection_is_replaced) {
  stand_in server;
  server.answer_with("-NOAUTH Authentication required.\r\n");
  options o;
  o.nodes.emplace_back(server.uri());
  o.restart_guard = o.fairness = false;
  o.credentials = [](const endpoint&) { return credentials{"app", "token"}; };
  lock_manager locks(std::move(o));
  const pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  ASSERT_TRUE(eventually([&] { return waiter.ended() || locks.nodes()[0].connects > 2; }));
  EXPECT_FALSE(waiter.ended());
}

TEST(a_stale_token, does_not_turn_wake_ups_off) {
  masters nodes(1);
  set_password(nodes, "0ld-secret");
  const auto secrets = std::make_shared<vault>();
  connected_manager locks(asking(nodes, secrets));
  set_password(nodes, "n3w-secret");
  nodes.set(0, key_of("r"), "other", 60s);
  const pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  ASSERT_TRUE(eventually([&] { return locks.nodes()[0].last_error.starts_with("wake-ups"); }));
  secrets->set("n3w-secret");
  EXPECT_TRUE(eventually([&] { return !nodes[0].command({"PUBSUB", "CHANNELS"}).items.empty(); }));
}

TEST(a_password_file, ends_a_wait_only_if_it_has_never_worked) {
  masters nodes(1);
  set_password(nodes, "right");
  const temp_dir directory;
  options o = nodes.options();
  o.password_file = directory.path() / "password";
  o.nodes[0].username = "app";
  std::ofstream(o.password_file) << "wrong";
  lock_manager locks(o);
  const lock_options twice{.wait = patience, .max_attempts = 2};
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r", twice)));
  for (const char* meanwhile : {"stale", ""}) {
    std::ofstream(o.password_file) << "right";
    ASSERT_TRUE(all_up(locks));
    std::ofstream(o.password_file) << meanwhile;
    kill_connections(nodes);
    ASSERT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
    EXPECT_TRUE(failed_with(errc::no_quorum, locks.acquire("r", twice))) << meanwhile;
  }
}

TEST(a_password, that_is_fixed_ends_a_wait_even_if_it_has_worked) {
  masters nodes(1);
  set_password(nodes, "0ld-secret");
  options o = nodes.options();
  o.nodes[0].username = "app";
  o.nodes[0].password = "0ld-secret";
  connected_manager locks(std::move(o));
  set_password(nodes, "n3w-secret");
  kill_connections(nodes);
  pending<lease> waiter(locks.acquire_async("r", {.wait = wait_forever}));
  EXPECT_TRUE(failed_with(errc::bad_configuration, waiter.take()));
}

}  // namespace
}  // namespace redlock::live
