// Asks each node on a thread of its own, then compares what they have.

#include "diagnostics/lock_scan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "api/deployment_format.h"
#include "diagnostics/client_view.h"
#include "exit_code.h"
#include "output/text.h"
#include "protocol/stored_format.h"
#include "redlock/lock_manager.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::minutes scan_max{5};
constexpr std::size_t inspections_at_once = 256;
constexpr milliseconds endless = milliseconds::max();
constexpr std::chrono::days endless_holder{365};  // as lock_holder::ttl

struct holder {
  std::string token;
  milliseconds left{0};
};
struct key {
  std::vector<holder> holders;
  milliseconds left{0};
  std::optional<std::int64_t> waiting = {};
  bool foreign = false;
};
struct node_keys {
  std::string run_id;
  std::unordered_map<std::string, key> by_name;  // what follows the key prefix
  std::optional<bool> may_read_queues;           // empty until one has been tried
  std::string silence;                           // why it does not count
};

// A slot that is being migrated redirects for the keys that it no longer has.
bool has_left(const reply& r) { return r.is == reply::type::error && r.text.starts_with("ASK "); }

// Adds the live holders of a hash to `k`. Returns true if it has a live entry, flag or reservation.
bool add_holders(const reply& fields, std::int64_t now_ms, key& k) {
  const detail::stored_hash hash = detail::read_stored_hash(fields);
  k.foreign = k.foreign || hash.has_foreign_field;
  bool is_live = false;
  for (const detail::stored_entry& entry : hash.entries) {
    const milliseconds left = entry.deadline - milliseconds{now_ms};
    if (left <= milliseconds{0}) continue;
    is_live = true;
    if (entry.token) k.holders.push_back({*entry.token, std::min(left, k.left)});
  }
  return is_live;
}

// Looks again at keys that are no strings. One without an expiry is rarely a lock and may be huge,
// so only a sample of it is read.
void look_at_hashes(const std::vector<std::string>& keys, std::string_view key_prefix,
                    detail::node_connection& to, node_keys& found) {
  if (keys.empty()) return;
  std::vector<words> questions{{"TIME"}};
  for (const std::string& name : keys) {
    const bool expires = found.by_name[name.substr(key_prefix.size())].left != endless;
    questions.push_back(expires ? words{"HGETALL", name}
                                : words{"HRANDFIELD", name, "100", "WITHVALUES"});
  }
  const std::vector<reply> said = to.ask(questions);
  if (said[0].items.size() != 2) throw std::runtime_error(said[0].text);
  const std::int64_t now_ms =
      util::number_in<std::int64_t>(said[0].items[0].text).value_or(0) * 1000 +
      util::number_in<std::int64_t>(said[0].items[1].text).value_or(0) / 1000;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::string name = keys[i].substr(key_prefix.size());
    const reply& hash = said[i + 1];
    key& k = found.by_name[name];
    if (hash.is == reply::type::error && !has_left(hash)) {
      if (k.left != endless && !hash.text.starts_with("WRONGTYPE")) {
        throw std::runtime_error(hash.text);
      }
      k.foreign = true;
    }
    if (!add_holders(hash, now_ms, k) && !k.foreign) {
      found.by_name.erase(name);
    } else if (k.left == endless) {
      k.foreign = true;
    }
  }
}

// Tries one queue first, or a user without the right would be denied once for each lock.
bool may_read_queues(const std::string& lock, detail::node_connection& to, node_keys& found) {
  if (!found.may_read_queues) {
    const reply length = to.ask({words{"LLEN", protocol::queue_key(lock)}}).front();
    found.may_read_queues = !length.text.starts_with("NOPERM");
  }
  return *found.may_read_queues;
}

// Adds the keys that a SCAN has named, unless they are gone by now.
void look_at(const std::vector<reply>& names, std::string_view key_prefix,
             detail::node_connection& to, node_keys& found) {
  if (names.empty()) return;
  const bool reads_queues = may_read_queues(names.front().text, to, found);
  const std::size_t each = reads_queues ? 3 : 2;  // questions for one key
  std::vector<words> questions;
  for (const reply& name : names) {
    questions.push_back({"GETRANGE", name.text, "0", "511"});
    questions.push_back({"PTTL", name.text});
    if (reads_queues) questions.push_back({"LLEN", protocol::queue_key(name.text)});
  }
  const std::vector<reply> said = to.ask(questions);
  std::vector<std::string> hashes;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string& name = names[i].text;
    if (!name.starts_with(key_prefix)) throw std::runtime_error("an odd reply to SCAN");
    // A short prefix matches these, but no lock can have their names.
    if (protocol::is_reserved_key(name)) continue;
    const reply& value = said[each * i];
    const reply& left = said[each * i + 1];
    if (has_left(value) || has_left(left)) continue;
    const bool is_string = value.is != reply::type::error;
    if (!is_string && !value.text.starts_with("WRONGTYPE")) throw std::runtime_error(value.text);
    if (left.number < -1) continue;
    key k{.holders = {}, .left = left.number < 0 ? endless : milliseconds{left.number}};
    if (reads_queues && said[each * i + 2].is == reply::type::number) {
      k.waiting = said[each * i + 2].number;
    }
    if (is_string) {
      k.foreign = k.left == endless || value.text.empty();
      const bool is_holder =
          k.foreign ? protocol::has_token_form(value.text) : !protocol::is_reservation(value.text);
      if (is_holder) k.holders = {{value.text, k.foreign ? endless_holder : k.left}};
    }
    // SCAN may name a key twice.
    const bool is_new = found.by_name.emplace(name.substr(key_prefix.size()), k).second;
    if (is_new && !is_string) hashes.push_back(name);
  }
  look_at_hashes(hashes, key_prefix, to, found);
}

node_keys keys_of(detail::node_connection& to, const vote_map& map, std::size_t server,
                  std::string_view key_prefix, const std::string& pattern) {
  node_keys found;
  const std::vector<reply> about = to.ask({words{"INFO", "server"}, words{"INFO", "replication"}});
  found.run_id = fields_of(about[0])["run_id"];
  const std::string role = fields_of(about[1])["role"];
  if (!role.empty() && role != "master") throw std::runtime_error("it is a replica");
  const std::string any_tag(map.servers[server].tag_size(), '?');
  const std::string all = glob_escaped(key_prefix) + any_tag + pattern;
  // These go first: a master would redirect us for a key of a slot that it is still importing.
  const auto is_no_vote = [&](const reply& name) {
    return name.text.starts_with(key_prefix) &&
           !map.resource_of(server, std::string_view(name.text).substr(key_prefix.size()));
  };
  std::string cursor = "0";
  const auto end = std::chrono::steady_clock::now() + scan_max;
  do {
    reply page = to.ask({words{"SCAN", cursor, "MATCH", all, "COUNT", "1000"}}).front();
    if (page.text.starts_with("NOPERM"))
      throw std::runtime_error("use the monitoring user: " + page.text);
    if (page.items.size() != 2) throw std::runtime_error(page.text);
    if (std::chrono::steady_clock::now() > end) throw std::runtime_error("SCAN does not end");
    cursor = page.items[0].text;
    std::erase_if(page.items[1].items, is_no_vote);
    look_at(page.items[1].items, key_prefix, to, found);
  } while (cursor != "0");
  return found;
}

// A server has one vote, by however many names it is known.
void silence_duplicates(std::vector<node_keys>& all) {
  for (auto one = all.begin(); one != all.end(); ++one) {
    const bool known = !one->run_id.empty() &&
                       std::any_of(all.begin(), one,
                                   [&](const auto& other) { return other.run_id == one->run_id; });
    if (known) one->silence = "it is the same server as another node";
  }
}

// What the nodes of its lane have of one resource.
counted_lock count(const std::string& resource, const lane& votes,
                   const std::vector<node_keys>& seen, std::size_t quorum) {
  std::map<std::string, std::vector<milliseconds>> left;  // of each token
  counted_lock l;
  l.resource = resource;
  std::vector<milliseconds> key_lives;  // one for each node that was counted, with 0 for a free one
  for (const vote& v : votes) {
    const node_keys& on = seen[v.server];
    if (!on.silence.empty()) {
      ++l.uncounted;
      continue;
    }
    const auto found = on.by_name.find(v.tag + resource);
    key_lives.push_back(found == on.by_name.end() ? milliseconds{0} : found->second.left);
    if (found == on.by_name.end()) continue;
    const key& k = found->second;
    ++l.keys;
    l.foreign = l.foreign || k.foreign;
    l.waiting = std::max(l.waiting, k.waiting);  // nullopt is the least
    for (const holder& h : k.holders) left[h.token].push_back(h.left);
  }
  std::ranges::sort(key_lives);
  // In a lane without a quorum, the longest known life has to do.
  const milliseconds life = key_lives[std::min(quorum, key_lives.size()) - 1];
  if (life != endless) l.taken_for = life;
  for (auto& [token, each] : left) {
    const bool is_held = each.size() >= quorum;
    std::ranges::sort(each, std::greater{});
    const milliseconds until = is_held ? each[quorum - 1] : milliseconds{0};
    if (is_held) l.holders.push_back(token);
    if (std::pair(each.size(), until) < std::pair(l.votes, l.left)) continue;
    l.token = token;
    l.votes = each.size();
    l.left = until;
  }
  return l;
}

// "connection refused: 10.0.0.1:6379, 10.0.0.2:6379; no quorum answered"
std::string why_no_quorum(const vote_map& map, const std::vector<node_keys>& seen) {
  std::map<std::string, std::vector<std::string>> by_cause;
  for (std::size_t i = 0; i < seen.size(); ++i) {
    if (!seen[i].silence.empty()) by_cause[seen[i].silence].push_back(map.servers[i].name);
  }
  std::string text;
  for (const auto& [cause, names] : by_cause) {
    text += fmt::format("{}: {}; ", cause, fmt::join(names, ", "));
  }
  return printable(text) + "no quorum answered";
}

// Inspects the locks that have a queue. One whose inspection fails keeps the length of its queue.
void name_waiters(const options& o, std::vector<counted_lock>& all) {
  std::unique_ptr<lock_manager> locks;  // most scans need no manager
  for (auto next = all.begin(); next != all.end();) {
    std::vector<std::pair<counted_lock*, std::future<result<lock_status>>>> asked;
    for (; next != all.end() && asked.size() < inspections_at_once; ++next) {
      if (next->waiting.value_or(0) == 0) continue;
      if (!locks) locks = start_reader(o);
      asked.emplace_back(&*next, locks->inspect_async(next->resource).future());
    }
    for (auto& [l, answer] : asked) {
      result<lock_status> seen = answer.get();
      if (!seen || seen->waiters.empty()) continue;
      l->waiting = static_cast<std::int64_t>(seen->waiting.value_or(0));
      l->longest_wait = seen->longest_wait();
      l->waiters = std::move(seen->waiters);
    }
  }
}

}  // namespace

lock_scan scan_locks(const options& o, const std::string& pattern) {
  const vote_map map = find_votes(o);
  std::vector<node_keys> seen(map.servers.size());
  for (std::size_t i = 0; i < seen.size(); ++i) seen[i].silence = map.servers[i].error;
  for_each_server(o, map, [&](std::size_t i, detail::node_connection& to) {
    try {
      seen[i] = keys_of(to, map, i, o.key_prefix, pattern);
    } catch (const std::runtime_error& why) {
      seen[i].silence = why.what();
    }
  });
  silence_duplicates(seen);

  const auto counted = map.count([&](std::size_t i) { return seen[i].silence.empty(); });
  lock_scan all{.nodes = node_count(o),
                .quorum = quorum_of(o),
                .counted = std::ranges::min(counted),
                .silent = {},
                .unknown_lanes = lanes_below(counted, quorum_of(o)),
                .locks = {}};
  if (all.unknown_lanes.size() == map.lanes.size()) {
    throw failed(exit_code::unavailable, why_no_quorum(map, seen));
  }
  std::set<std::string> resources;
  for (std::size_t i = 0; i < seen.size(); ++i) {
    if (!seen[i].silence.empty()) {
      all.silent.push_back(printable(map.servers[i].name + ": " + seen[i].silence));
      continue;
    }
    for (const auto& [name, k] : seen[i].by_name) resources.emplace(*map.resource_of(i, name));
  }
  for (const std::string& resource : resources) {
    all.locks.push_back(count(resource, map.lane_of(resource), seen, all.quorum));
  }
  name_waiters(o, all.locks);
  return all;
}

}  // namespace redlock::tool
