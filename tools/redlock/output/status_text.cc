// Renders what the nodes said of some resources.

#include "output/status_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string_view>

#include "output/json_line.h"
#include "output/table.h"
#include "output/text.h"
#include "output/waiter_text.h"

namespace redlock::tool {
namespace {

bool has_holder(const node_lock_status& n) { return n.answer == answer::yes; }

// What "granted" means to a question.
std::string word(const node_lock_status& n) {
  return has_holder(n) ? "held" : std::string(to_string(n.answer));
}

// Some of them, if they are many.
std::string names_of(const std::vector<lock_holder>& holders) {
  constexpr std::size_t most = 8;
  std::string names;
  for (const lock_holder& one : std::span(holders).first(std::min(holders.size(), most))) {
    names += names.empty() ? "" : ", ";
    names += printable(holder_in(one.token));
  }
  if (holders.size() > most) names += fmt::format(" and {} more", holders.size() - most);
  return names;
}

// Also someone who has it alone may let others in, of the same owner.
bool is_shared(const lock_status& seen) {
  return seen.held() && std::ranges::all_of(seen.holders, &lock_holder::shared);
}

std::string verdict(const lock_status& seen) {
  const bool is_sample = std::ranges::any_of(
      seen.nodes, [](const node_lock_status& n) { return n.holders.size() >= holders_seen_max; });
  const auto count = fmt::format("{} of {} nodes, {} needed{}", seen.votes, seen.nodes.size(),
                                 seen.quorum, is_sample ? "; only a sample of the holders" : "");
  if (seen.held()) {
    std::string how = is_shared(seen) ? "shared by" : "held by";
    if (const auto permits = seen.holders.front().permits; permits != 0) {
      how = fmt::format("{} of {} permits held by", seen.holders.size(), permits);
    }
    return fmt::format("{} {} ({})", how, names_of(seen.holders), count);
  }
  const std::string_view state = seen.known ? "not held" : "unknown";
  if (seen.taken != true) return fmt::format("{} ({})", state, count);
  return fmt::format("{} ({}), but taken: {} of the nodes would refuse an acquire", state, count,
                     std::ranges::count_if(seen.nodes, &node_lock_status::taken));
}

std::vector<std::string> row_of(const node_lock_status& n) {
  std::vector<std::string> out{printable(n.node), word(n), "-", "-"};
  if (n.taken) {
    const auto left = has_holder(n) ? n.ttl : n.key_ttl.value_or(n.ttl);
    out[3] =
        n.key_ttl ? fmt::format("{:.3f} s", static_cast<double>(left.count()) / 1000.0) : "forever";
  }
  if (has_holder(n)) {
    out[2] = names_of(n.holders);
    if (n.foreign) out[2] += fmt::format(" ({})", printable(n.text));
  } else if (!n.text.empty()) {
    out[2] = fmt::format("({})", printable(n.text));
  } else if (!n.token.empty()) {
    out[2] = printable(holder_in(n.token));
  }
  return out;
}

json or_null(std::string_view s, bool there) {
  return there ? json(std::string(s)) : json(nullptr);
}

json node_json(const node_lock_status& n) {
  const bool there = has_holder(n);
  json out;
  out["node"] = n.node;
  out["answer"] = word(n);
  out["holder"] = or_null(holder_in(n.token), there);
  out["ttl_ms"] = there ? json(n.ttl.count()) : json(nullptr);
  const bool has_replied = n.taken || n.answer == answer::absent;
  out["taken"] = has_replied ? json(n.taken) : json(nullptr);
  out["foreign"] = has_replied ? json(n.foreign) : json(nullptr);
  out["key_ttl_ms"] = n.key_ttl ? json(n.key_ttl->count()) : json(nullptr);
  return out;
}

}  // namespace

std::string guard_text(const detail::node_votes& n) {
  if (n.no_vote == no_vote_reason::none || n.usable() == 0) return n.no_vote_text();
  return fmt::format("{} of {} slots vote; the rest have {}", n.usable(), n.possible,
                     n.no_vote_text());
}

std::string as_table(const std::vector<resource_status>& all,
                     const std::vector<detail::node_votes>& nodes) {
  std::string out;
  for (const auto& [resource, seen] : all) {
    if (!out.empty()) out += '\n';
    out += fmt::format("{}: {}\n", printable(resource), verdict(seen));
    std::vector<std::vector<std::string>> rows{{"NODE", "ANSWER", "HOLDER", "LEFT"}};
    for (const auto& n : seen.nodes) rows.push_back(row_of(n));
    out += layout(rows);
    if (seen.last_fence) out += fmt::format("  last fence: {}\n", *seen.last_fence);
    out += waiter_lines(seen);
  }
  for (const detail::node_votes& n : nodes) {
    if (n.no_vote == no_vote_reason::none || n.is_unchecked) continue;
    out += fmt::format("{}: {}\n", printable(n.node), guard_text(n));
  }
  return out;
}

std::string as_json(const std::vector<resource_status>& all) {
  json out = json::array();
  for (const auto& [resource, seen] : all) {
    json one;
    one["resource"] = resource;
    one["held"] = seen.held() || seen.known ? json(seen.held()) : json(nullptr);
    one["holder"] = or_null(holder_in(seen.token), seen.held());
    one["holders"] = json::array();
    for (const lock_holder& h : seen.holders) {
      one["holders"].push_back(std::string(holder_in(h.token)));
    }
    const auto permits = seen.held() ? seen.holders.front().permits : 0;
    one["shared"] = is_shared(seen);
    one["permits"] = permits != 0 ? json(permits) : json(nullptr);
    one["votes"] = seen.votes;
    one["nodes"] = json::array();
    for (const auto& n : seen.nodes) one["nodes"].push_back(node_json(n));
    one["taken"] = seen.taken ? json(*seen.taken) : json(nullptr);
    one["foreign"] = std::ranges::any_of(seen.nodes, &node_lock_status::foreign);
    one["last_fence"] = seen.last_fence ? json(*seen.last_fence) : json(nullptr);
    one["waiting"] = seen.waiting ? json(*seen.waiting) : json(nullptr);
    add_waiters(one, seen.waiters, seen.longest_wait());
    out.push_back(std::move(one));
  }
  return as_line(out);
}

}  // namespace redlock::tool
