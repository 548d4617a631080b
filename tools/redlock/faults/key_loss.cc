#include "faults/key_loss.h"

#include <fmt/format.h>

#include <stdexcept>
#include <string_view>

#include "diagnostics/each_node.h"

namespace redlock::tool {
namespace {

// A cluster node takes only keys of its own slots.
void add_victim(const server& s) {
  constexpr int names_max = 1000;
  for (int name = 1;; ++name) {
    try {
      s.ask({"SET", fmt::format("redlock-fault:{}", name), "", "EX", "60"});
      return;
    } catch (const std::runtime_error& why) {
      if (!std::string_view(why.what()).starts_with("MOVED") || name == names_max) throw;
    }
  }
}

}  // namespace

eviction::eviction(const server& s) : server_(s) {
  set("maxmemory", "1000gb");
  set("maxmemory-policy", "volatile-random");
}

eviction::~eviction() {
  try {
    set("maxmemory-policy", policy_);
    set("maxmemory", limit_);
  } catch (const std::runtime_error&) {
    return;  // A server that has ended starts again with its own settings.
  }
}

// A server evicts for a limited time before each command, and refuses writes once it has no more
// keys with a TTL.
void eviction::run() const {
  add_victim(server_);
  set("maxmemory", "1");
  const auto evicted = [this] { return fields_of(server_.ask({"INFO", "stats"}))["evicted_keys"]; };
  constexpr int looks_max = 10'000;
  std::string count = evicted();
  for (int look = 0; look < looks_max; ++look) {
    const std::string before = std::exchange(count, evicted());
    if (count == before) break;
  }
  set("maxmemory", "1000gb");
}

std::string eviction::setting(const char* name) const {
  return pairs_of(server_.ask({"CONFIG", "GET", name}))[name];
}

void eviction::set(const char* name, const std::string& value) const {
  server_.ask({"CONFIG", "SET", name, value});
}

}  // namespace redlock::tool
