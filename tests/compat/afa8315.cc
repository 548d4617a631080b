// A program written against release afa8315 (0.2.0). It uses the public names that this release
// added; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include <redlock/election.h>
#include <redlock/testing.h>

// Some versions of the two Asios cannot be included together.
#ifdef REDLOCK_TEST_BOOST
#include <redlock/boost_asio.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
namespace net = boost::asio;
#else
#include <redlock/asio.h>

#include <asio/io_context.hpp>
#include <asio/use_future.hpp>
namespace net = asio;
#endif

#include "both_releases.h"

namespace {

void use_new_options() {
  const std::vector<endpoint> nodes = parse_nodes("redis://127.0.0.1:1,127.0.0.1:2");
  CHECK(nodes.size() == 2 && nodes[1].port == 2);

  // Designated initialisers also freeze the order of the members.
  const options defaults{.nodes = nodes, .max_ttl = 60s, .read_only_setup = false};
  CHECK(options{}.max_ttl == defaults.max_ttl && !options{}.read_only_setup);

  options o = sandbox();
  o.max_ttl = 1h;
  lock_manager locks(o);
  const result<lease> held = locks.acquire("long", {.ttl = 1h, .wait = 30s});
  CHECK(held && !held->why() && !held->failure());

  o.read_only_setup = true;
  lock_manager reader(o);
  await_nodes(reader);
  const result<lock_status> seen = reader.inspect("long");
  CHECK(seen && seen->token == held->token());
}

void use_election() {
  const election_options defaults;
  CHECK(defaults.ttl == 10s && defaults.max_hold == 0s && !defaults.stop_margin &&
        defaults.poll_interval == 250ms);

  options o = sandbox();
  o.client_name = "frozen";
  lock_manager locks(o);
  election vote(locks, "leader",
                {.ttl = 30s, .max_hold = 1h, .stop_margin = 1s, .poll_interval = 5ms});
  CHECK(vote.leader().value().empty());
  int terms = 0;
  CHECK(vote.run([&](const lease& term, const std::stop_token& resigned) {
    ++terms;
    CHECK(term.held() && vote.leader().value() == "frozen");
    std::stop_source seen;
    CHECK(vote.observe(
        [&](const result<std::string>& leader) {
          if (leader && *leader == "frozen") seen.request_stop();
        },
        seen.get_token()));
    vote.resign();
    CHECK(eventually([&] { return resigned.stop_requested(); }));
  }));
  CHECK(vote.run([&](const std::stop_token&) { ++terms; }, std::stop_token{}));
  CHECK(terms == 2);
  vote.resign();
  CHECK(fails(vote.run([](const std::stop_token&) {}), errc::cancelled));
}

void use_asio() {
  lock_manager locks(sandbox());
  await_nodes(locks);
  int granted = 0;
  const auto count = [&](result<lease> r) { granted += r && r->held() ? 1 : 0; };

  net::io_context io;
  CHECK(redlock::async(io, locks.inspect_async("a"), net::use_future).get() && !io.stopped());
  redlock::async(io, locks.acquire_async("a"), count);
  redlock::async(io.get_executor(), locks.acquire_async("b"), count);
  io.run();
  count(redlock::async(locks.acquire_async("c"), net::use_future).get());
  CHECK(granted == 3);
}

void use_cluster() {
  CHECK(redlock::testing::cluster().size() == 3);
  redlock::testing::cluster nodes(5);
  nodes.expect_threads(false);
  lock_manager locks(nodes.options());
  const clock::time_point start = nodes.now();
  nodes.delay(0, 1ms);

  result<lease> held = locks.acquire("r", {.ttl = 10s});
  nodes.stop(1);
  nodes.advance(1min);
  CHECK(held && held->held() && nodes.now() >= start + 1min);
  nodes.start(1);
  nodes.restart(2);
  nodes.lose(*held);
  CHECK(!held->held() && held->why() && held->why()->code() == errc::lost);

  nodes.advance(2min);
  held = locks.acquire("r", {.wait = 1min});
  CHECK(held && nodes.lose("r") == 1 && !held->held());

  nodes.cut_off(locks);
  CHECK(fails(locks.acquire("r"), errc::no_quorum));
  nodes.reconnect(locks);
  held = locks.acquire("r", {.wait = 1min});
  CHECK(held);
}

}  // namespace

int main() {
  use_new_options();
  use_election();
  use_asio();
  use_cluster();
}
