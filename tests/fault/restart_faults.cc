// Restarts of a master from its own files, and its replacement. These apply to every topology.

#include <chrono>
#include <stdexcept>
#include <thread>

#include "faults.h"
#include "support/eventually.h"

namespace redlock::fault {
namespace {

bool is_durable(const ground& where, std::size_t i) {
  return where.kind == topology::standalone && i >= durable_from;
}

bool stores_locks(ground& where, std::size_t i) {
  return where.kind == topology::standalone || where.members[i]->is_master();
}

// The server saves now, and crashes at the end of the fault. It then lacks the locks that were
// granted in between, and has those that were released.
std::function<void()> restart_from_rdb(ground& where, std::size_t i) {
  // SAVE fails while the server sends its data to a replica.
  if (!live::eventually([&] { return !where.node(i).command({"SAVE"}).failed(); })) {
    throw std::runtime_error("a server does not save its data");
  }
  return [&where, i] {
    where.node(i).restart();
    where.node(i).forget();  // so that its other restarts are empty
    where.past[i].emptied = clock::now();
  };
}

// The server keeps an AOF only for this one restart, and is not declared durable.
std::function<void()> restart_from_aof(ground& where, std::size_t i) {
  live::redis_server& node = where.node(i);
  node.require({"CONFIG", "SET", "appendonly", "yes"});
  return [&where, &node, i] {
    node.await_rewrite();
    node.kill();
    node.start_with({"--appendonly", "yes"});
    node.require({"CONFIG", "SET", "appendonly", "no"});
    node.forget();
    where.past[i].emptied = clock::now();
  };
}

// As in the runbook, the successor of a durable server starts only after `wait`. A cluster node
// keeps its nodes.conf, which is a condition of the promise.
std::function<void()> replace(ground& where, std::size_t i, std::chrono::milliseconds wait) {
  where.node(i).kill();
  where.node(i).forget();
  return [&where, i, earliest = clock::now() + wait] {
    if (is_durable(where, i)) std::this_thread::sleep_until(earliest);
    where.node(i).start();
    if (is_durable(where, i)) where.node(i).fill();
    where.past[i].emptied = clock::now();
  };
}

}  // namespace

std::vector<fault_kind> restart_faults(ground& where, const client_plan& plan) {
  const auto keeps_no_files = [&where](std::size_t i) {
    return stores_locks(where, i) && !is_durable(where, i);
  };
  const std::chrono::milliseconds wait{plan.max_ttl_ms * 111 / 100};
  return {
      {.name = "restarted from an older RDB",
       .target = target::node,
       .weight = 3,
       .longest_ms = plan.max_ttl_ms,
       .strike = [&where](std::size_t i) { return restart_from_rdb(where, i); },
       .possible = keeps_no_files},
      {.name = "restarted from its AOF",
       .target = target::node,
       .weight = 2,
       .longest_ms = plan.max_ttl_ms,
       .strike = [&where](std::size_t i) { return restart_from_aof(where, i); },
       .possible = keeps_no_files},
      {.name = "replaced by an empty server",
       .target = target::node,
       .weight = 2,
       .longest_ms = wait.count() + 500,
       .strike = [&where, wait](std::size_t i) { return replace(where, i, wait); },
       .possible = [&where](std::size_t i) { return stores_locks(where, i); },
       .shortest_ms = where.kind == topology::standalone ? wait.count() : 0},
  };
}

}  // namespace redlock::fault
