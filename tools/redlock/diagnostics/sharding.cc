// The keys have the hash tags {0} to {95}, which all belong to different slots.

#include "diagnostics/sharding.h"

#include <fmt/format.h>

#include <stdexcept>
#include <vector>

#include "diagnostics/each_node.h"
#include "diagnostics/server_probes.h"
#include "protocol/stored_format.h"

namespace redlock::tool {
namespace {

constexpr int keys_per_family = 32;

// DEL comes first, so that nothing is written that could not be removed.
constexpr const char* write_key = R"lua(
  redis.call('DEL', KEYS[1])
  redis.call('SET', KEYS[1], 'doctor', 'PX', '60000')
  return redis.call('GET', KEYS[1]))lua";
constexpr const char* count_keys = R"lua(
  local found = 0
  for _, key in ipairs(KEYS) do found = found + (redis.call('GET', key) and 1 or 0) end
  return found)lua";
constexpr const char* delete_key = "return redis.call('DEL', KEYS[1])";

// Counters and queues reveal a proxy that routes by these prefixes. The queues' keys also differ in
// their slots if `key_prefix` has a hash tag of its own.
words keys_to_try(const std::string& key_prefix, const std::string& scratch_name) {
  words keys;
  for (const std::string& family :
       {key_prefix, protocol::fence_key(key_prefix), protocol::queue_key("")}) {
    for (int i = 0; i < keys_per_family; ++i) {
      keys.push_back(fmt::format("{}{}/{{{}}}", family, scratch_name, keys.size()));
    }
  }
  return keys;
}

// Runs the script once for each key. Returns the keys for which it succeeded.
words run_on_each(detail::node_connection& to, const char* script, const words& keys) {
  std::vector<words> commands;
  commands.reserve(keys.size());
  for (const std::string& key : keys) commands.push_back({"EVAL", script, "1", key});
  const std::vector<reply> replies = to.ask(commands);
  words succeeded;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (replies[i].is != reply::type::error) succeeded.push_back(keys[i]);
  }
  return succeeded;
}

// A proxy may reject the call by closing the connection.
reply count_together(detail::node_connection& to, const words& keys) {
  words command{"EVAL", count_keys, std::to_string(keys.size())};
  command.insert(command.end(), keys.begin(), keys.end());
  try {
    return to.ask({command}).front();
  } catch (const std::runtime_error& why) {
    return {.is = reply::type::error, .text = why.what(), .number = 0, .items = {}};
  }
}

}  // namespace

std::string test_sharding(detail::node_connection& to, const std::string& key_prefix,
                          const std::string& scratch_name) {
  const words all = keys_to_try(key_prefix, scratch_name);
  const words written = run_on_each(to, write_key, all);
  const reply found = written.size() > 1 ? count_together(to, written) : reply{};
  const bool is_responsive = !run_on_each(to, delete_key, all).empty();
  // An error that single keys get too says nothing about slots.
  if (written.size() <= 1 || !is_responsive || found.number == std::ssize(written)) return {};
  if (found.is == reply::type::error) {
    if (is_about_state(found.text)) return {};
    return "it rejects a script with keys of different slots: " + found.text;
  }
  return fmt::format("a script sees only {} of {} keys", found.number, written.size());
}

}  // namespace redlock::tool
