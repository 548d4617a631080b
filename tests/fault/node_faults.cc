// What befalls a server.

#include <chrono>
#include <csignal>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "faults.h"
#include "support/eventually.h"
#include "support/signals.h"

namespace redlock::fault {
namespace {

using live::redis_server;

// A setting that is changed, and changed back.
fault_kind setting(ground& where, std::string_view name, const std::string& which,
                   const std::string& bad, const std::string& good) {
  return {name, target::node, 2, 1000, [&where, which, bad, good](std::size_t i) {
            where.node(i).command({"CONFIG", "SET", which, bad});
            return [&where, which, good, i] {
              where.node(i).command({"CONFIG", "SET", which, good});
            };
          }};
}

// A command that does its harm at once.
fault_kind blow(ground& where, std::string_view name, const std::vector<std::string>& words) {
  return {name, target::node, 2, 0, [&where, words](std::size_t i) {
            where.node(i).command(words);
            return [] {};
          }};
}

bool keeps_data(std::size_t i) { return i >= durable_from; }

std::function<void()> kill_and_start_later(ground& where, std::size_t i) {
  where.node(i).kill();
  return [&where, i] {
    where.node(i).start();
    if (!keeps_data(i)) where.past[i].emptied = clock::now();
  };
}

std::function<void()> make_busy(redis_server& node) {
  auto endless = std::make_shared<std::jthread>([&node] {
    try {
      node.command({"EVAL", "while true do end", "0"});
    } catch (const std::exception&) {
      return;  // it was interrupted too rudely to say so
    }
  });
  return [&node, endless] {
    // Until the server calls it busy, the script cannot be killed.
    const bool ended = live::eventually([&] { return !node.command({"SCRIPT", "KILL"}).failed(); });
    if (!ended) node.kill();
    endless->join();
    if (!ended) node.start();
  };
}

// Lets the process run for a tenth of the time, as on a host that is overloaded.
std::function<void()> slow_down(const redis_server& node) {
  auto brake = std::make_shared<std::jthread>([pid = node.pid()](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      live::send_signal(pid, SIGSTOP);
      std::this_thread::sleep_for(std::chrono::milliseconds{90});
      live::send_signal(pid, SIGCONT);
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
    }
  });
  return [brake] {
    brake->request_stop();
    brake->join();
  };
}

std::function<void()> change_password(redis_server& node) {
  node.set_password("another");
  node.command({"CLIENT", "KILL", "TYPE", "normal"});
  return [&node] { node.set_password(""); };
}

std::function<void()> load(redis_server& node) {
  node.kill();
  node.start_loading();
  return [&node] {
    static_cast<void>(live::eventually([&] { return node.command({"PING"}).text == "PONG"; }));
  };
}

// Of a master that is not there, so it keeps what it has.
std::function<void()> make_replica(redis_server& node) {
  node.command({"REPLICAOF", "127.0.0.1", "1"});
  return [&node] { node.command({"REPLICAOF", "NO", "ONE"}); };
}

}  // namespace

std::vector<fault_kind> standalone_faults(ground& where) {
  const auto node = target::node;
  const auto later = [&where](std::size_t i) { return kill_and_start_later(where, i); };
  return {
      {"killed, restarted empty", node, 4, 300, later,
       [](std::size_t i) { return !keeps_data(i); }},
      {"killed, restarted with data", node, 2, 1000, later, keeps_data},
      {"loading", node, 1, 500, [&where](std::size_t i) { return load(where.node(i)); },
       keeps_data},
      {"busy", node, 2, 1000, [&where](std::size_t i) { return make_busy(where.node(i)); }},
      {"password changed", node, 2, 1000,
       [&where](std::size_t i) { return change_password(where.node(i)); }},
      {"replica", node, 1, 1000, [&where](std::size_t i) { return make_replica(where.node(i)); }},
  };
}

std::vector<fault_kind> node_faults(ground& where) {
  const auto pause = [&where](std::size_t i) {
    where.node(i).stop();
    return [&where, i] { where.node(i).cont(); };
  };
  return {
      {"stopped", target::node, 4, 1500, pause},
      {"slow", target::node, 2, 3000, [&where](std::size_t i) { return slow_down(where.node(i)); }},
      setting(where, "read-only", "min-replicas-to-write", "1", "0"),
      setting(where, "out of memory", "maxmemory", "1", "0"),
      // This can outlast a guard.
      {"stopped for long", target::node, 1, 6000, pause},
      blow(where, "scripts flushed", {"SCRIPT", "FLUSH"}),
      blow(where, "connections killed", {"CLIENT", "KILL", "TYPE", "normal"}),
      blow(where, "wake-ups cut", {"CLIENT", "KILL", "TYPE", "pubsub"}),
  };
}

}  // namespace redlock::fault
