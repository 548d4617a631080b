#include "faults/fault_injector.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <thread>

#include "exit_code.h"
#include "faults/key_loss.h"
#include "output/text.h"
#include "sandbox/loopback.h"

namespace redlock::tool {
namespace {

constexpr auto effect_patience = std::chrono::seconds{30};
constexpr std::size_t routes_max = 100;

std::vector<std::string> names_of(const std::map<std::string, std::vector<std::uint16_t>>& routes) {
  std::vector<std::string> names;
  names.reserve(routes.size());
  for (const auto& route : routes) names.push_back(route.first);
  return names;
}

}  // namespace

std::string fault_injector::apply(const fault& f) {
  using enum fault_verb;
  if (!f.servers.empty() && f.servers.back() > servers_.size()) {
    throw failed(exit_code::usage, fmt::format("there is no server {}: this sandbox has {}",
                                               f.servers.back(), servers_.size()));
  }
  expect_own(f.servers);
  switch (f.verb) {
    case kill:
    case restart:
      for (const unsigned n : f.servers) server_at(n).kill();
      if (f.verb == restart) this->start(f.servers);
      break;
    case start:
      this->start(f.servers);
      break;
    case pause:
      for (const unsigned n : f.servers) server_at(n).signal(SIGSTOP);
      for (const unsigned n : f.servers) {
        await(n, "stop", [](const server& s) { return !s.is_running() || s.is_paused(); });
      }
      break;
    case resume:
      for (const unsigned n : f.servers) server_at(n).signal(SIGCONT);
      break;
    case flush:
    case evict:
      lose_keys(f);
      break;
    case route:
      return make_route(f.routes.front());
    case delay:
    case cut:
    case disconnect:
      disturb_routes(f);
      break;
    case heal:
      this->heal();
      break;
  }
  return {};
}

sandbox_shape fault_injector::shape() {
  expect_standalone("random faults");
  for (unsigned n = 1; n <= servers_.size(); ++n) expect_own({n});
  return {static_cast<unsigned>(servers_.size()), restart_guard_of(*standalone_),
          restart_guard_of({.is_guarded = true, .ttl_limit = standalone_->ttl_limit}),
          names_of(routes_)};
}

fault_injector::numbers fault_injector::own_servers() {
  numbers own;
  for (unsigned n = 1; n <= servers_.size(); ++n) {
    if (server_at(n).claim_ports()) own.push_back(n);
  }
  return own;
}

void fault_injector::expect_standalone(const char* what) const {
  if (standalone_) return;
  throw failed(exit_code::usage,
               fmt::format("{} need standalone masters; with --sentinel or --cluster, use kill, "
                           "start, restart, pause, resume, flush, evict or heal",
                           what));
}

void fault_injector::expect_own(const numbers& all) {
  for (const unsigned n : all) {
    if (server_at(n).claim_ports()) continue;
    throw failed(exit_code::usage,
                 fmt::format("server {} on {} is a process that this sandbox has not started; stop "
                             "it yourself, and then run 'redlock fault start {}'",
                             n, server_at(n).address(), n));
  }
}

void fault_injector::start(const numbers& all) {
  numbers started;
  for (const unsigned n : all) {
    // A server that somebody has just killed by hand may still be dying.
    await(n, "accept connections", [](const server& s) {
      return !s.is_running() || s.is_paused() || ping(s.port()) != pong::closed;
    });
    if (server_at(n).is_running()) continue;
    server_at(n).start_again();
    started.push_back(n);
  }
  for (const unsigned n : started) {
    await(n, "come up", [n](const server& s) {
      if (s.is_running()) return ping(s.port()) == pong::serving;
      throw failed(exit_code::unavailable,
                   fmt::format("server {} has exited; its log ends:\n{}", n, s.last_words()));
    });
  }
}

void fault_injector::await(unsigned number, const char* goal,
                           const std::function<bool(server&)>& is_done) {
  server& s = server_at(number);
  const auto deadline = std::chrono::steady_clock::now() + effect_patience;
  for (s.notice_end(); !is_done(s); s.notice_end()) {
    if (is_ending_) throw failed(exit_code::unavailable, "the sandbox has ended");
    if (std::chrono::steady_clock::now() > deadline) {
      throw failed(exit_code::unavailable, fmt::format("server {} does not {}; its log ends:\n{}",
                                                       number, goal, s.last_words()));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
}

void fault_injector::lose_keys(const fault& f) {
  unsigned n = 0;
  const auto each_server = [&](const auto& act) {
    for (const unsigned number : f.servers) act(server_at(n = number));
  };
  try {
    each_server([&](server& s) {
      s.notice_end();
      s.disconnect();  // It may have restarted.
      const bool serves = s.is_running() && !s.is_paused() && s.is_ready();
      if (serves && s.ask({"ROLE"}).items.at(0).text == "master") return;
      throw failed(exit_code::usage,
                   fmt::format("server {} is not a master that is running and answers", n));
    });
    if (f.verb == fault_verb::flush) return each_server([](server& s) { s.ask({"FLUSHALL"}); });
    std::map<unsigned, eviction> evictions;
    each_server([&](server& s) { evictions.try_emplace(n, s); });
    const auto known_at = std::chrono::steady_clock::now() + eviction_notice;
    await(n, "evict", [&](server&) { return std::chrono::steady_clock::now() >= known_at; });
    each_server([&](server&) { evictions.at(n).run(); });
  } catch (const failed&) {
    throw;
  } catch (const std::runtime_error& why) {
    throw failed(exit_code::unavailable, fmt::format("server {}: {}", n, printable(why.what())));
  }
}

std::string fault_injector::make_route(const std::string& name) {
  expect_standalone("routes");
  if (!routes_.contains(name)) {
    if (routes_.size() == routes_max) {
      throw failed(exit_code::usage, fmt::format("a sandbox has at most {} routes", routes_max));
    }
    if (!relays_) relays_.emplace();
    for (server& s : servers_) s.claim_ports();  // No relay may take the port of a dead server.
    std::vector<std::uint16_t> ports;
    try {
      for (const server& s : servers_) ports.push_back(relays_->open(s.port()));
    } catch (const failed&) {
      for (const std::uint16_t port : ports) relays_->close(port);
      throw;
    }
    routes_.emplace(name, std::move(ports));
  }
  return standalone_uris(routes_.at(name), *standalone_) + '\n';
}

void fault_injector::disturb_routes(const fault& f) {
  expect_standalone("network faults");
  if (routes_.empty()) {
    throw failed(exit_code::usage,
                 "network faults need a route: start your client with "
                 "REDLOCK_NODES=$(redlock fault route NAME)");
  }
  for (const std::string& route : f.routes) {
    if (routes_.contains(route)) continue;
    throw failed(exit_code::usage, fmt::format("there is no route {}: this sandbox has {}", route,
                                               fmt::join(names_of(routes_), ", ")));
  }
  for (const auto& [name, ports] : routes_) {
    if (!f.routes.empty() && std::ranges::count(f.routes, name) == 0) continue;
    for (const unsigned n : f.servers) {
      if (f.verb == fault_verb::delay) relays_->set_delay(ports[n - 1], f.delay);
      if (f.verb == fault_verb::cut) relays_->set_cut(ports[n - 1], true);
      if (f.verb == fault_verb::disconnect) relays_->disconnect(ports[n - 1]);
    }
  }
}

// The network comes first, so that it is healed even if a server does not start.
void fault_injector::heal() {
  for (const auto& route : routes_) {
    for (const std::uint16_t port : route.second) {
      relays_->set_delay(port, {});
      relays_->set_cut(port, false);
    }
  }
  const numbers own = own_servers();
  for (const unsigned n : own) server_at(n).signal(SIGCONT);
  start(own);
}

}  // namespace redlock::tool
