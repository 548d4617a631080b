#include "api/messages/answer_groups.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "api/messages/printable.h"
#include "client/operations/vote_report.h"
#include "protocol/errors.h"
#include "redlock/status.h"

namespace redlock::detail {
namespace {

// True if the text shows the value of a lock's key. The text of a `foreign` answer is either that
// value or a description of the key, and only a value with an '@' can be one of our tokens.
bool shows_token(const node_answer& n) noexcept {
  return (n.answer == answer::refused && !n.text.empty()) ||
         (n.answer == answer::foreign && n.text.contains('@'));
}

answer_group group_of(const node_answer& n) {
  answer_group group{.kind = n.answer, .nodes = {n.node}, .cause = n.cause, .left = n.left};
  if (shows_token(n)) {
    group.text.assign("held by ").append(holder_in(n.text));
  } else if (n.answer == answer::foreign) {
    group.text = n.text.empty() ? "a foreign key" : "a foreign key: " + n.text;
  } else if (!n.cause.limit) {
    group.text = n.text.substr(0, n.text.find_last_not_of('.') + 1);
  }
  // An answer that a program has made itself has only the server's error.
  if ((n.answer == answer::error || n.answer == answer::denied) &&
      n.cause.trouble == node_trouble::unknown)
    group.cause.trouble = protocol::trouble_of(n.text);
  return group;
}

// The last part of the text, without numbers. What is left out names a server or one of its slots.
std::string gist_of(const answer_group& g) {
  const std::size_t colon = g.text.rfind(": ");
  std::string gist = g.text.substr(colon == g.text.npos ? 0 : colon);
  std::erase_if(gist, [](char c) { return c >= '0' && c <= '9'; });
  return gist;
}

bool is_slow(const answer_cause& c) noexcept {
  return c.limit && c.round_trip > c.limit->effective;
}

// One cause gives any of three answers, depending on the state of the node's connection. Only for
// TLS does the answer tell two causes apart.
bool have_like_answers(const answer_group& a, const answer_group& b) noexcept {
  const auto is_known_fault = [](const answer_group& g) {
    return g.cause.trouble != node_trouble::unknown && g.cause.trouble != node_trouble::tls &&
           (g.kind == answer::denied || g.kind == answer::error || g.kind == answer::unreachable);
  };
  return a.kind == b.kind || (is_known_fault(a) && is_known_fault(b));
}

std::string evidence_of(const answer_group& g) {
  if (g.cause.limit) return client::timeout_text(g.cause);
  std::string text;
  append_printable(text, g.text);
  if (g.cause.ownership == owner_guard::new_owner)
    text += " after a failover, migration, restart or flush";
  if (g.kind == answer::absent)
    return "the key is missing" + (text.empty() ? "" : " on a guarded node: " + text);
  if (g.kind == answer::guarded) {
    const std::string time = g.left.count() > 0 ? " for up to " + in_seconds(g.left) : "";
    return "no vote" + time + (text.empty() ? "" : ": " + text);
  }
  if (!text.empty()) return text;
  return std::string(g.kind == answer::timed_out ? "no reply in time" : to_string(g.kind));
}

std::string names_of(const std::vector<std::string_view>& nodes) {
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

}  // namespace

std::vector<answer_group> group_answers(std::span<const node_answer> nodes) {
  std::vector<answer_group> groups;
  for (const node_answer& n : nodes) {
    if (n.answer == answer::yes) continue;
    answer_group one = group_of(n);
    const auto like = std::ranges::find_if(groups, [&one](const answer_group& g) {
      const bool is_known = g.cause.trouble != node_trouble::unknown;
      return have_like_answers(g, one) && g.cause.limit == one.cause.limit &&
             is_slow(g.cause) == is_slow(one.cause) && g.cause.trouble == one.cause.trouble &&
             (g.text == one.text || (is_known && gist_of(g) == gist_of(one)));
    });
    if (like == groups.end()) {
      groups.push_back(std::move(one));
      continue;
    }
    (like->text == one.text ? like->nodes : like->alike).emplace_back(n.node);
    if (one.kind == answer::denied) like->kind = one.kind;  // It can explain `bad_configuration`.
    like->left = std::max(like->left, n.left);
    like->cause.round_trip = std::max(like->cause.round_trip, n.cause.round_trip);
  }
  // In a cluster, the witnesses that fail are masters, and may have a group of their own.
  for (answer_group& g : groups) {
    const auto says_it = [&g](const answer_group& other) {
      return other.kind != answer::guarded && gist_of(other) == gist_of(g);
    };
    if (g.cause.ownership == owner_guard::unconfirmed && std::ranges::any_of(groups, says_it))
      g.text = to_string(g.cause.ownership);
  }
  std::ranges::stable_sort(groups, std::greater{},
                           [](const answer_group& g) { return g.nodes.size() + g.alike.size(); });
  return groups;
}

std::string answer_group::clause() const {
  return names_of(nodes) + (alike.empty() ? "" : ", and likewise " + names_of(alike)) + ": " +
         evidence_of(*this);
}

}  // namespace redlock::detail
