// One Lua test for each behaviour. Add one when a script in lib/protocol/scripts starts to rely on
// another.

#include "diagnostics/server_probes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <thread>
#include <vector>

#include "diagnostics/each_node.h"
#include "protocol/errors.h"

namespace redlock::tool {
namespace {

// Each test has one key, so that it also runs behind a proxy that rejects keys of different slots.
struct behaviour {
  std::string_view statement;   // what a sound node does
  std::string_view needs = {};  // the purpose of the optional commands that it uses
  std::string_view test;
  std::string_view expected = "1";  // the reply, as summary_of() shows it; true becomes 1
  std::string_view setup = {};      // an earlier script; it must give its key a TTL
  std::string_view limits = {};     // if no lock depends on it: what clients cannot do without it
};

// Between the setups and the tests. The setups below rely on this value.
constexpr std::chrono::milliseconds pause_after_setup{50};

constexpr std::string_view test_prelude = R"lua(
local key, call = KEYS[1], redis.call
local function is_wrong_type(...)
  local reply = redis.pcall(...)
  if type(reply) ~= 'table' or not reply.err then return false end
  return string.find(reply.err, 'WRONGTYPE') ~= nil or error(reply.err, 0)
end
local function now()
  local clock = call('TIME')
  return clock[1] * 1000 + math.floor(clock[2] / 1000)
end
local function has_ttl(ms, since)
  local left = call('PTTL', key)
  return left <= ms + 1 and left >= ms - (now() - since) - 100
end
)lua";

constexpr std::array all_behaviours{
    // A renewal gives math.max() its TTL as a text, and other scripts mix the two types as well.
    behaviour{.statement = "scripts run in Lua 5.1, without which renewals fail", .test = R"lua(
      local is_ok, larger = pcall(math.max, '60000', 1)
      return _VERSION == 'Lua 5.1' and is_ok and larger == 60000)lua"},
    behaviour{.statement = "SET NX sets a missing key, and leaves a string alone", .test = R"lua(
      return call('SET', key, 'a', 'NX', 'PX', '60000') and
        call('SET', key, 'b', 'NX', 'PX', '90000') == false and
        call('GET', key) == 'a' and call('PTTL', key) <= 60001)lua"},
    behaviour{.statement = "SET NX leaves a hash alone", .needs = purpose::share, .test = R"lua(
      call('HSET', key, 'f', 'v')
      return call('SET', key, 'a', 'NX', 'PX', '60000') == false and
        call('HGET', key, 'f') == 'v')lua"},
    behaviour{.statement = "SET NX leaves a list alone", .needs = purpose::queue, .test = R"lua(
      call('RPUSH', key, 'v')
      return call('SET', key, 'a', 'NX', 'PX', '60000') == false and call('LLEN', key) == 1)lua"},
    behaviour{.statement = "SET replaces a hash", .needs = purpose::share, .test = R"lua(
      local start = now()
      call('HSET', key, 'f', 'v')
      call('SET', key, 'a', 'PX', '60500')
      return call('GET', key) == 'a' and has_ttl(60500, start))lua"},
    behaviour{
        .statement = "GET of a hash fails with WRONGTYPE", .needs = purpose::share, .test = R"lua(
      call('HSET', key, 'f', 'v')
      return is_wrong_type('GET', key) and not pcall(call, 'GET', key))lua"},
    behaviour{.statement = "hash commands on a string fail with WRONGTYPE",
              .needs = purpose::share,
              .test = R"lua(
      call('SET', key, 'a', 'PX', '60000')
      return is_wrong_type('HMGET', key, 'f') and is_wrong_type('HGET', key, 'f') and
        is_wrong_type('HLEN', key) and is_wrong_type('HSET', key, 'f', 'v') and
        call('GET', key) == 'a')lua"},
    behaviour{.statement = "GET, PTTL, PEXPIRE and DEL report a missing key", .test = R"lua(
      return call('GET', key) == false and call('PTTL', key) == -2 and
        call('PEXPIRE', key, '60000') == 0 and call('DEL', key) == 0)lua"},
    behaviour{.statement = "DEL deletes a key", .test = R"lua(
      call('SET', key, 'a', 'PX', '60000')
      return call('DEL', key) == 1 and call('GET', key) == false)lua"},
    behaviour{.statement = "SET gives a key the TTL that PTTL shows, in milliseconds",
              .test = R"lua(
      local start = now()
      call('SET', key, 'a', 'NX', 'PX', '60500')
      local is_exact = has_ttl(60500, start)
      call('SET', key, 'b', 'EX', '30')
      return is_exact and has_ttl(30000, start))lua"},
    behaviour{.statement = "PEXPIRE sets the TTL in milliseconds", .test = R"lua(
      local start = now()
      call('SET', key, 'a', 'PX', '30000')
      return call('PEXPIRE', key, '60500') == 1 and has_ttl(60500, start))lua"},
    // The batch scripts use GT only on a server that has acl_check_cmd.
    behaviour{.statement = "PEXPIRE GT only lengthens a TTL", .test = R"lua(
      if not redis.acl_check_cmd then return true end
      local start = now()
      call('SET', key, 'a', 'PX', '30000')
      local is_longer = redis.pcall('PEXPIRE', key, '60500', 'GT') == 1
      redis.pcall('PEXPIRE', key, '10000', 'GT')
      return has_ttl(is_longer and 60500 or 30000, start))lua"},
    behaviour{.statement = "a key lasts until its TTL ends",
              .test = "return call('GET', key) == 'a'",
              .setup = "call('SET', key, 'a', 'PX', '60000')"},
    behaviour{.statement = "an expired string is gone",
              .test = R"lua(
      return call('GET', key) == false and call('PTTL', key) == -2 and
        call('SET', key, 'b', 'NX', 'PX', '60000') ~= false)lua",
              .setup = "call('SET', key, 'a', 'PX', '10')"},
    behaviour{.statement = "an expired hash is gone",
              .needs = purpose::share,
              .test = R"lua(
      return call('PTTL', key) == -2 and call('HSET', key, 'g', 'v') == 1 and
        call('HGET', key, 'f') == false)lua",
              .setup = "call('HSET', key, 'f', 'v') call('PEXPIRE', key, '10')"},
    behaviour{
        .statement = "HSET and HDEL keep the TTL of a hash", .needs = purpose::share, .test = R"lua(
      local start = now()
      call('HSET', key, 'f', 'v')
      call('PEXPIRE', key, '60500')
      call('HSET', key, 'g', 'v')
      call('HDEL', key, 'f')
      return has_ttl(60500, start))lua"},
    behaviour{.statement = "a hash disappears with its last field",
              .needs = purpose::share,
              .test = R"lua(
      call('HSET', key, 'f', 'v')
      call('HDEL', key, 'f')
      return call('PTTL', key) == -2 and call('GET', key) == false)lua"},
    behaviour{.statement = "HLEN, HMGET and HGETALL show all fields of a hash, and no deleted one",
              .needs = purpose::share,
              .test = R"lua(
      call('HSET', key, 'old', 'v')
      call('DEL', key)
      call('HSET', key, 'f', 'v', 'g', 'v', 'h', 'v')
      call('HSET', key, 'f', 'w')
      call('HDEL', key, 'h')
      local values, all = call('HMGET', key, 'old', 'f'), table.concat(call('HGETALL', key))
      return call('HLEN', key) == 2 and values[1] == false and values[2] == 'w' and
        (all == 'fwgv' or all == 'gvfw'))lua"},
    behaviour{.statement = "HRANDFIELD returns fields of the hash with their values",
              .needs = purpose::share,
              .test = R"lua(
      call('HSET', key, 'f', 'ff', 'g', 'gg', 'h', 'hh')
      local sample = call('HRANDFIELD', key, '2', 'WITHVALUES')
      for i = 1, #sample, 2 do
        if type(sample[i]) ~= 'string' or sample[i + 1] ~= string.rep(sample[i], 2) then
          return false
        end
      end
      return true)lua"},
    behaviour{.statement = "HRANDFIELD returns a small hash in full",
              .needs = purpose::share,
              .test = R"lua(
      call('HSET', key, 'f', 'v', 'g', 'v', 'h', 'v', 'i', 'v', 'j', 'v')
      local sample = call('HRANDFIELD', key, '100', 'WITHVALUES')
      table.sort(sample)
      return table.concat(sample) == 'fghijvvvvv')lua",
              .limits = "see all holders of a lock"},
    behaviour{.statement = "a list keeps its order, and disappears with its last item",
              .needs = purpose::queue,
              .test = R"lua(
      return call('RPUSH', key, 'b') == 1 and call('RPUSH', key, 'c') == 2 and
        call('LPUSH', key, 'a') == 3 and call('LPOS', key, 'c') == 2 and
        call('LPOS', key, 'd') == false and call('LREM', key, '1', 'b') == 1 and
        call('LPOP', key) == 'a' and call('LPOP', key) == 'c' and call('LPOP', key) == false and
        call('PTTL', key) == -2)lua"},
    behaviour{.statement = "TIME in a script shows the passing time",
              .test = "return now() - call('GET', key) >= 40",
              .setup = "call('SET', key, string.format('%.0f', now()), 'PX', '60000')"},
    behaviour{.statement = "a script keeps all digits of a 53-bit integer",
              .test = R"lua(
      local fence = tonumber('9007199254740989') + 1
      return {fence, string.format('%.0f', fence), string.format('%d', 1000)})lua",
              .expected = "[9007199254740990 '9007199254740990' '1000']"},
    behaviour{.statement = "a script can return a list of numbers, texts and errors",
              .test = "return {-2, '', {err = 'ERR item'}, 0}",
              .expected = "[-2 '' error 0]"}};

std::string summary_of(const reply& r) {
  switch (r.is) {
    case reply::type::number:
      return std::to_string(r.number);
    case reply::type::text:
      return "'" + r.text + "'";
    case reply::type::error:
      return "error";
    case reply::type::nothing:
      return "nil";
    case reply::type::list:
      break;
  }
  std::vector<std::string> items;
  items.reserve(r.items.size());
  for (const reply& item : r.items) items.push_back(summary_of(item));
  return fmt::format("[{}]", fmt::join(items, " "));
}

// DEL and PEXPIRE come first, so that neither the setup nor the test writes what cannot be removed.
words setup_command(const behaviour& b, const std::string& key) {
  constexpr std::string_view frame = "{} call('DEL', key) call('PEXPIRE', key, '1') {}";
  return {"EVAL", fmt::format(frame, test_prelude, b.setup), "1", key};
}

// The key is deleted even if the test raises an error.
words test_command(const behaviour& b, const std::string& key) {
  constexpr std::string_view frame = R"lua({}
    local is_ok, result = pcall(function() {} end)
    call('DEL', key)
    if is_ok then return result end
    return type(result) == 'table' and result or {{err = tostring(result)}})lua";
  return {"EVAL", fmt::format(frame, test_prelude, b.test), "1", key};
}

// True if the report already says why the commands of a test may fail.
bool explains_errors(const node_report& n, const behaviour& b) {
  const auto is_relevant = [&](const denial& d) {
    return d.purpose.empty() || d.purpose == b.needs;
  };
  return !n.failures.empty() || std::ranges::any_of(n.denials, is_relevant) ||
         n.limits.contains(std::string(b.needs));
}

void judge(node_report& n, const behaviour& b, const reply& r) {
  const bool is_error = r.is == reply::type::error;
  if (summary_of(r) == b.expected || (is_error && explains_errors(n, b))) return;
  if (is_error &&
      (is_about_state(r.text) || protocol::trouble_of(r.text) == node_trouble::slot_moves))
    return n.failures.push_back(r.text);
  const std::string what = fmt::format("{}{}{}", b.statement, is_error ? ": " : "",
                                       is_error ? protocol::plain_error(r.text) : "");
  if (b.limits.empty()) {
    n.deviations.push_back(what);
  } else {
    n.limits.emplace(b.limits, "it fails the test that " + what);
  }
}

}  // namespace

bool is_about_state(std::string_view error) noexcept {
  using enum detail::node_trouble;
  constexpr std::array states{memory,  persistence,  replicas,    busy_script,
                              loading, cluster_down, max_clients, login};
  return std::ranges::count(states, protocol::trouble_of(error)) > 0 ||
         error.contains("READONLY") || error.contains("MASTERDOWN");
}

void probe_server(node_report& n, detail::node_connection& to, const std::string& scratch_key) {
  const auto key_of = [&](const behaviour& b) {
    return fmt::format("{}/test/{}", scratch_key, &b - all_behaviours.data());
  };
  std::vector<words> setups;
  setups.reserve(all_behaviours.size());
  for (const behaviour& b : all_behaviours) setups.push_back(setup_command(b, key_of(b)));
  const std::vector<reply> prepared = to.ask(setups);

  std::vector<const behaviour*> ready;
  std::vector<words> tests;
  for (std::size_t i = 0; i < all_behaviours.size(); ++i) {
    const behaviour& b = all_behaviours[i];
    if (prepared[i].is == reply::type::error) {
      judge(n, b, prepared[i]);
    } else {
      ready.push_back(&b);
      tests.push_back(test_command(b, key_of(b)));
    }
  }
  std::this_thread::sleep_for(pause_after_setup);
  const std::vector<reply> tested = to.ask(tests);
  for (std::size_t i = 0; i < ready.size(); ++i) judge(n, *ready[i], tested[i]);
}

}  // namespace redlock::tool
