// Each question beside what reads its answer.

#include "diagnostics/node_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "diagnostics/client_view.h"
#include "diagnostics/each_node.h"
#include "diagnostics/server_probes.h"
#include "diagnostics/sharding.h"
#include "output/text.h"
#include "protocol/durability.h"
#include "protocol/errors.h"
#include "protocol/stored_format.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

using std::chrono::system_clock;

// Tries each command that the library's scripts need, on a string, a hash and a list (KEYS) under
// the key prefix, whose ACL rule is ARGV[1]. ARGV[2] and ARGV[3] are purposes, and ARGV[4] is the
// hash tag in a cluster. Gives three texts for each that fails: the server's; if it is denied, what
// ACL SETUSER has to give; and what locks lack without it. Nothing is written that could not be
// removed.
constexpr const char* try_commands = R"(
local failed = {}
local function try(purpose, names, ...)
  local r = redis.pcall(...)
  local why = type(r) == 'table' and r.err
  if not why then return true end
  -- As Redis says it up to 7.0, and since.
  local is_denied = string.find(why, 'user executing') or string.find(why, 'permission')
  local of_names = string.find(why, 'of the keys') or string.find(why, 'access a key') or string.find(why, 'channel')
  local rule = of_names and names or '+' .. string.lower(select(1, ...))
  failed[#failed + 1] = string.find(why, 'called from') and why .. ': ' .. select(1, ...) or why
  failed[#failed + 1] = is_denied and rule or ''
  failed[#failed + 1] = purpose
  return of_names
end
local names, lock, hash, queue = ARGV[1], KEYS[1], KEYS[2], KEYS[3]
try('', names, 'SET', lock, '', 'PX', '1')
try('', names, 'GET', lock)
try('inspect locks', names, 'GETRANGE', lock, '0', '1')
try('', names, 'PTTL', lock)
local expires = try('', names, 'PEXPIRE', lock, '1')
local goes = try('', names, 'DEL', lock)
local shared, turn = ARGV[2], ARGV[3]
if expires or goes then
  try(shared, names, 'HSET', hash, '!', '')
  redis.pcall('PEXPIRE', hash, '1')
  try(turn, names, 'LPUSH', queue, '')
  try(turn, names, 'RPUSH', queue, '')
  redis.pcall('PEXPIRE', queue, '1')
end
try(shared, names, 'HGET', hash, '!')
try(shared, names, 'HMGET', hash, '!')
try(shared, names, 'HGETALL', hash)
try(shared, names, 'HLEN', hash)
try(shared, names, 'HRANDFIELD', hash, '1')
try(shared, names, 'HDEL', hash, '!')
redis.pcall('DEL', hash)
try(turn, names, 'LLEN', queue)
try(turn, names, 'LINDEX', queue, '0')
try(turn, names, 'LPOS', queue, '')
try(turn, names, 'LREM', queue, '0', '')
try(turn, names, 'LPOP', queue)
redis.pcall('DEL', queue)
local publish = ARGV[4] == '' and 'PUBLISH' or 'SPUBLISH'
try(turn, '&redlock-wake:*', publish, 'redlock-wake:' .. ARGV[4] .. 'doctor', '')
return failed)";

struct question {
  words command;
  const char* rule;        // allows it
  const char* purpose;     // of it, as in denial
  std::string names = {};  // the rule that allows its keys or its channel
  std::function<void(node_report&, const reply&)> read = [](node_report&, const reply&) {};
};

void add(std::vector<denial>& to, denial d) {
  if (std::ranges::find(to, d.rule, &denial::rule) == to.end()) to.push_back(std::move(d));
}

void read_config(node_report& n, const reply& r) { n.config.merge(pairs_of(r)); }

// A command that the ACL has always rejected is listed too, with no calls.
void read_flushes(node_report& n, const reply& r) {
  auto stats = fields_of(r);
  for (const auto& [field, command] :
       {std::pair{"cmdstat_flushall", "FLUSHALL"}, {"cmdstat_flushdb", "FLUSHDB"}}) {
    if (!stats[field].empty() && !stats[field].starts_with("calls=0"))
      n.flushes.emplace_back(command);
  }
}

void read_tries(node_report& n, const reply& r) {
  if (r.is != reply::type::list) n.failures.emplace_back("an odd reply to EVAL");
  for (std::size_t i = 0; i + 2 < r.items.size(); i += 3) {
    const std::string& rule = r.items[i + 1].text;
    const std::string& purpose = r.items[i + 2].text;
    if (!rule.empty()) {
      add(n.denials, {rule, purpose});
    } else if (!purpose.empty()) {
      n.limits.emplace(purpose, protocol::plain_error(r.items[i].text));
    } else {
      n.failures.push_back(r.items[i].text);
      return;  // the others fail as it does
    }
  }
}

std::vector<question> reading_questions(topology of, bool is_declared_durable) {
  std::vector<question> all{
      {{"TIME"}, "+time", ""},
      {{"PING"}, "+ping", "check its wake-up connections"},
      {{"CLIENT", "SETNAME", "redlock-doctor"}, "+client|setname", purpose::name},
      {{"INFO"}, "+info", "", "", [](node_report& n, const reply& r) { n.info = fields_of(r); }},
      {{"INFO", "commandstats"}, "+info", "see past flushes", "", read_flushes}};
  if (is_declared_durable) {
    for (const char* const pattern : protocol::durability_settings) {
      all.push_back({{"CONFIG", "GET", pattern},
                     "+config|get",
                     "see whether it is durable",
                     "",
                     read_config});
    }
  } else if (of == topology::cluster) {
    all.push_back({{"CLUSTER", "MYID"}, "+cluster|myid", ""});
    all.push_back({{"CONFIG", "GET", full_coverage_setting, no_failover_setting},
                   "+config|get",
                   "see whether it needs full coverage",
                   "",
                   read_config});
  }
  return all;
}

// A server whose writes are paused answers none of these.
std::vector<question> writing_questions(topology of, const std::string& key_prefix,
                                        const std::string& tag, const std::string& name) {
  const std::string key =
      key_prefix + tag + name + "{0}";  // one slot, for a node that insists on it
  const std::string keys = fmt::format("~{}*", glob_escaped(key_prefix));
  return {{{"SCRIPT", "LOAD", "return 1"}, "+script|load", "call scripts by their names"},
          {{"EVALSHA", std::string(40, '0'), "0"}, "+evalsha", "call scripts by their names"},
          {{"EVAL", try_commands, "3", key, key + "/hash", key + "/list", keys, purpose::share,
            purpose::queue, tag},
           "+eval",
           "",
           keys,
           read_tries},
          {{"EVAL", "return 1", "1", protocol::fence_key(key)},
           "+eval",
           "take fenced locks",
           '~' + protocol::fence_key("*")},
          {{"EVAL", "return 1", "1", protocol::queue_key(key)},
           "+eval",
           of == topology::standalone ? purpose::queue : "",  // the markers are there, too
           '~' + protocol::queue_key("*")}};
}

// A refused EXEC ends the transaction too, so these leave none open.
std::vector<question> transaction_questions(const std::string& tag) {
  const std::string key = protocol::queue_key(tag + "doctor");
  return {{{"WATCH", key}, "+watch", purpose::watch, '~' + protocol::queue_key("*")},
          {{"UNWATCH"}, "+unwatch", purpose::watch},
          {{"MULTI"}, "+multi", purpose::watch},
          {{"EXEC"}, "+exec", purpose::watch}};
}

// Nothing else can be asked after it.
question last_question(const std::string& tag) {
  return {{tag.empty() ? "SUBSCRIBE" : "SSUBSCRIBE",
           fmt::format("{}{}doctor", protocol::wakeup_prefix, tag)},
          tag.empty() ? "+subscribe" : "+ssubscribe",
          purpose::queue,
          fmt::format("&{}*", protocol::wakeup_prefix)};
}

void take(node_report& n, const question& asked, const reply& r) {
  if (r.is != reply::type::error) {
    asked.read(n, r);
  } else if (r.text.starts_with("NOPERM") || r.text.contains(": NOPERM")) {
    const bool of_names = !asked.names.empty() && r.text.contains(" to access ");
    add(n.denials, {of_names ? asked.names : asked.rule, asked.purpose});
  } else if (!r.text.starts_with("NOSCRIPT") && *asked.purpose == '\0') {
    n.failures.push_back(r.text);
  }
}

void ask_all(node_report& n, detail::node_connection& to, const std::vector<question>& all) {
  std::vector<words> commands;
  commands.reserve(all.size());
  for (const question& q : all) commands.push_back(q.command);
  const std::vector<reply> said = to.ask(commands);
  for (std::size_t i = 0; i < said.size(); ++i) take(n, all[i], said[i]);
}

// One of the server's tags; if possible, not that of a slot that it is migrating.
std::string tag_to_try(detail::node_connection& to, const voting_server& server,
                       const std::string& key_prefix, const std::string& name) {
  if (server.tags.empty()) return {};
  std::vector<words> commands;
  commands.reserve(server.tags.size());
  for (const std::string& tag : server.tags) {
    commands.push_back({"PTTL", fmt::format("{}{}{}", key_prefix, tag, name)});
  }
  const std::vector<reply> said = to.ask(commands);
  const auto served = std::ranges::find(said, reply::type::number, &reply::is);
  return server.tags[served == said.end() ? 0 : static_cast<std::size_t>(served - said.begin())];
}

void ask(node_report& n, detail::node_connection& to, const voting_server& server,
         const std::string& key_prefix) {
  to.ask({words{"PING"}});  // so that it is connected when the clock is read
  n.host = to.address();
  read_clock(n, to);
  ask_all(n, to, reading_questions(n.topology, n.is_declared_durable));
  try {
    const std::string name = scratch_resource();
    const std::string tag = tag_to_try(to, server, key_prefix, name);
    ask_all(n, to, writing_questions(n.topology, key_prefix, tag, name));
    probe_server(n, to, key_prefix + tag + name);
    if (n.topology == topology::cluster) {
      ask_all(n, to, transaction_questions(tag));
    } else {
      n.sharding = test_sharding(to, key_prefix, name);
    }
    ask_all(n, to, {last_question(tag)});
  } catch (const std::runtime_error& why) {
    const bool is_silent = detail::cause_of(why) == node_trouble::silent;
    if (is_silent) n.cause = node_trouble::paused;
    n.failures.emplace_back(is_silent ? "it answers reads, but no write in time" : why.what());
  }
}

// What is known without asking.
node_report blank_report(endpoint e, const voting_server& server) {
  if (!server.address.host.empty()) {
    e.host = server.address.host;
    e.port = server.address.port;
  }
  node_report n;
  n.node = server.name;
  n.topology = server.topology;
  n.error = server.error;
  if (server.error.empty()) n.client = redis_cli_for(e);
  n.is_declared_durable = e.durable;
  if (!e.username.empty()) n.user = e.username;
  return n;
}

// The Sentinels of which a client needs a majority. Empty unless each has told its ID.
std::set<std::string> sentinel_ids_of(const topology_poll& s) {
  std::set<std::string> ids;
  for (const witness_report& w : s.witnesses) {
    if (w.sentinel_id.empty()) return {};
    ids.insert(w.sentinel_id);
  }
  for (const witness_report& w : s.discovered) {
    if (w.error.empty()) ids.insert(w.sentinel_id);
  }
  if (ids.size() < s.table.group_size) return {};
  return ids;
}

}  // namespace

void read_clock(node_report& n, detail::node_connection& to) {
  const auto asked = system_clock::now();
  const reply time = to.ask({words{"TIME"}}).front();
  const auto answered = system_clock::now();
  n.round_trip = answered - asked;
  if (time.items.size() != 2) return;
  const auto shown =
      std::chrono::seconds{util::number_in<std::int64_t>(time.items[0].text).value_or(0)} +
      std::chrono::microseconds{util::number_in<std::int64_t>(time.items[1].text).value_or(0)};
  n.clock_ahead = shown - (asked + n.round_trip / 2).time_since_epoch();
}

std::vector<node_report> ask_nodes(const options& o, const vote_map& map) {
  std::vector<node_report> all;
  all.reserve(map.servers.size());
  for (const voting_server& s : map.servers) all.push_back(blank_report(o.nodes[s.entry], s));
  for_each_server(o, map, [&](std::size_t i, detail::node_connection& to) {
    try {
      ask(all[i], to, map.servers[i], o.key_prefix);
    } catch (const std::runtime_error& why) {
      all[i].error = why.what();
      all[i].cause = detail::cause_of(why);
    }
    all[i].certificates = to.certificates();
  });
  return all;
}

void delete_from_sharded_nodes(const options& o, const vote_map& map,
                               const std::vector<node_report>& reports,
                               const std::string& resource) {
  for_each_server(o, map, [&](std::size_t i, detail::node_connection& to) {
    if (reports[i].sharding.empty()) return;
    try {
      to.ask({words{"DEL", o.key_prefix + resource}});
    } catch (const std::runtime_error&) {
      return;
    }
  });
}

listed_nodes identify_nodes(const options& o) {
  const std::vector<topology_poll> polls_by_entry = poll_entries(o);
  const vote_map map = map_votes(o.nodes, polls_by_entry);
  listed_nodes all;
  for (std::size_t entry = 0; entry < o.nodes.size(); ++entry) {
    const detail::owner_table& table = polls_by_entry[entry].table;
    all.push_back({.where = o.nodes[entry],
                   .run_id = table.masters.empty() ? "" : std::to_string(table.masters_id),
                   .sentinel_ids = sentinel_ids_of(polls_by_entry[entry])});
  }
  for (const voting_server& s : map.servers) all[s.entry].error += s.error;
  for_each_server(o, map, [&](std::size_t i, detail::node_connection& to) {
    if (map.servers[i].topology == topology::cluster) return;
    listed_node& n = all[map.servers[i].entry];
    try {
      n.run_id = fields_of(to.ask({words{"INFO", "server"}}).front())["run_id"];
    } catch (const std::runtime_error& why) {
      n.error = why.what();
    }
  });
  return all;
}

}  // namespace redlock::tool
