// causes_client: one lock_manager for table_test.py, with the default options unless an argument
// sets one. It answers each line of its input with one line of JSON.
//
//   acquire, fenced   tries one lock on a new resource; null if it is granted and released
//   renew             the same, with a renewal
//   hold SECONDS      takes leases with that TTL, and keeps them; true if it has got all
//   losses            for each of those: why it has ended, or null
//   leader            asks for the leader of an election; null if that works
//   nodes             nodes() and the voters
//   kinds             the troubles and guards behind the previous reply, as [enum, value]

#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/messages/remedies.h"
#include "client/node_votes.h"
#include "redlock/redlock.h"

namespace {

using nlohmann::json;
using namespace std::chrono_literals;

std::string new_resource() { return "cause/" + std::to_string(std::random_device()()); }

void add_kinds(json& kinds, redlock::detail::node_trouble trouble, redlock::no_vote_reason no_vote,
               redlock::owner_guard ownership) {
  kinds.push_back({"node_trouble", trouble});
  kinds.push_back({"no_vote_reason", no_vote});
  kinds.push_back({"owner_guard", ownership});
}

template <class T>
json error_of(const redlock::result<T>& r, json& kinds) {
  if (r) return {};
  for (const redlock::node_answer& n : r.error().nodes()) {
    add_kinds(kinds, n.cause.trouble, n.cause.no_vote, n.cause.ownership);
  }
  return r.error().message();
}

json lock_once(redlock::lock_manager& locks, std::string_view how, json& kinds) {
  auto lease = locks.acquire(new_resource(), {.fenced = how == "fenced"});
  if (!lease) return error_of(lease, kinds);
  return error_of(how == "renew" ? lease->renew() : lease->release(), kinds);
}

// The expiry meets each lease at another point of its retries, so one lease would prove little.
bool hold(redlock::lock_manager& locks, int seconds, std::vector<redlock::lease>& held) {
  held.clear();
  for (int i = 0; i < 8; ++i) {
    auto lease = locks.acquire(new_resource(), {.ttl = seconds * 1s + i * 7ms, .wait = 10s});
    if (!lease) return false;
    held.push_back(*std::move(lease));
  }
  return true;
}

json losses(const std::vector<redlock::lease>& held) {
  json all = json::array();
  for (const redlock::lease& lease : held) {
    const auto why = lease.why();
    all.push_back(why ? json(why->message()) : json());
  }
  return all;
}

json nodes(const redlock::lock_manager& locks, json& kinds) {
  const redlock::metrics m = locks.metrics();
  json all{{"voters", m.voters}, {"quorum", m.quorum}, {"nodes", json::array()}};
  for (const redlock::node_status& n : locks.nodes()) {
    add_kinds(kinds, n.cause.trouble, n.no_vote, n.ownership);
    all["nodes"].push_back({{"state", to_string(n.state)},
                            {"error", n.last_error},
                            {"guard", n.no_vote_text()},
                            {"advice", redlock::detail::advice_for(n).words()}});
  }
  return all;
}

}  // namespace

int main(int argc, char** argv) try {
  redlock::options options = redlock::options::from_environment();
  for (const std::string_view flag : std::span(argv + 1, argv + argc)) {
    const std::string value(flag.substr(flag.find('=') + 1));
    if (flag.starts_with("--password-file=")) options.password_file = value;
    if (flag.starts_with("--tls-ca=")) options.tls.ca_file = value;
    if (flag == "--require-noeviction") options.require_noeviction = true;
  }
  redlock::lock_manager locks(options);
  std::vector<redlock::lease> held;
  json kinds;
  for (std::string word; std::cin >> word;) {
    if (word != "kinds") kinds = json::array();
    int seconds = 0;
    if (word == "hold") std::cin >> seconds;
    std::cout << (word == "hold"     ? json(hold(locks, seconds, held))
                  : word == "losses" ? losses(held)
                  : word == "nodes"  ? nodes(locks, kinds)
                  : word == "kinds"  ? kinds
                  : word == "leader" ? error_of(redlock::election(locks, "e").leader(), kinds)
                                     : lock_once(locks, word, kinds))
              << '\n'
              << std::flush;
  }
} catch (const std::exception& e) {
  std::cerr << e.what() << '\n';
  return 1;
}
