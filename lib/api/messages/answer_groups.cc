#include "api/messages/answer_groups.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "api/messages/printable.h"
#include "api/messages/remedies.h"
#include "client/operations/vote_report.h"
#include "protocol/errors.h"

namespace redlock::detail {
namespace {

// True if the text shows the value of a lock's key. The text of a `foreign` answer is either that
// value or a description of the key, and only a value with an '@' can be one of our tokens.
bool shows_token(const node_answer& n) noexcept {
  return (n.answer == answer::refused && !n.text.empty()) ||
         (n.answer == answer::foreign && n.text.find('@') != std::string::npos);
}

answer_group group_of(const node_answer& n) {
  answer_group group{.kind = n.answer,
                     .nodes = {n.node},
                     .cause = n.cause,
                     .slowest = n.cause.round_trip,
                     .left = n.left};
  if (shows_token(n)) {
    group.text.assign("held by ").append(holder_in(n.text));
  } else if (!n.cause.limit) {
    group.text = n.text;
  }
  // An answer that a program has made itself has only the server's error.
  if ((n.answer == answer::error || n.answer == answer::denied) &&
      n.cause.trouble == node_trouble::unknown)
    group.cause.trouble = protocol::trouble_of(n.text);
  return group;
}

}  // namespace

std::vector<answer_group> group_answers(std::span<const node_answer> nodes) {
  std::vector<answer_group> groups;
  for (const node_answer& n : nodes) {
    if (n.answer == answer::yes) continue;
    answer_group one = group_of(n);
    const auto same = std::ranges::find_if(groups, [&](const answer_group& g) {
      return g.kind == one.kind && g.text == one.text && g.cause.limit == one.cause.limit;
    });
    if (same == groups.end()) {
      groups.push_back(std::move(one));
      continue;
    }
    same->nodes.emplace_back(n.node);
    same->left = std::max(same->left, n.left);
    same->cause.round_trip = std::min(same->cause.round_trip, one.cause.round_trip);
    same->slowest = std::max(same->slowest, one.slowest);
  }
  std::ranges::stable_sort(groups, std::greater{},
                           [](const answer_group& g) { return g.nodes.size(); });
  return groups;
}

std::string answer_group::label() const {
  const bool has_end = kind == answer::guarded && left > std::chrono::nanoseconds{0};
  return std::string(label_of(kind, cause)) + (has_end ? " for up to " + in_seconds(left) : "");
}

std::string answer_group::reason() const {
  if (cause.limit) return client::timeout_text(cause, slowest);
  std::string out;
  append_printable(out, text);
  if (kind == answer::guarded && cause.ownership == owner_guard::new_owner)
    out += " after a failover, migration, restart or flush";
  return out;
}

std::string answer_group::names() const {
  std::string out;
  for (auto one = nodes.begin(); one != nodes.end(); ++one) {
    if (std::find(nodes.begin(), one, *one) != one) continue;
    if (one != nodes.begin()) out += ", ";
    append_printable(out, *one);
    const auto votes = std::count(one, nodes.end(), *one);  // in one lane of a cluster
    if (votes > 1) out += " (" + std::to_string(votes) + " votes)";
  }
  return out;
}

std::string answer_group::description() const {
  const std::string why = reason();
  return label() + (why.empty() ? "" : " (" + why + ")") + ": " + names();
}

}  // namespace redlock::detail
