#include "api/messages/answer_groups.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "api/messages/printable.h"

namespace redlock::detail {
namespace {

// The start of client::master_link::why_timed_out(). The number after it differs from node to
// node.
constexpr std::string_view round_trip_label = "measured round trip ";

answer_group group_of(const node_answer& n) {
  answer_group group{.kind = n.answer, .text = n.text, .nodes = {n.node}, .left = n.left};
  if ((n.answer == answer::refused && !n.text.empty()) ||
      (n.answer == answer::foreign && n.text.find('@') != std::string::npos)) {
    group.text.assign("held by ").append(holder_in(n.text));
  } else if (n.answer == answer::timed_out && n.text.starts_with(round_trip_label)) {
    const char* const end = n.text.data() + n.text.size();
    std::uint64_t ms = 0;
    const auto [rest, error] = std::from_chars(n.text.data() + round_trip_label.size(), end, ms);
    if (error == std::errc{}) {
      group.text.assign(rest, end);
      group.round_trips_ms.push_back(ms);
    }
  }
  return group;
}

std::string_view label_of(answer a) noexcept {
  switch (a) {
    case answer::absent:
      return "no key";
    case answer::foreign:
      return "foreign key";
    case answer::guarded:
      return "no vote";
    case answer::error:
      return "server error";
    case answer::timed_out:
      return "timed out";
    case answer::unsent:
      return "not sent";
    default:
      return to_string(a);
  }
}

}  // namespace

std::vector<answer_group> group_answers(std::span<const node_answer> nodes) {
  std::vector<answer_group> groups;
  for (const node_answer& n : nodes) {
    if (n.answer == answer::yes) continue;
    answer_group one = group_of(n);
    const auto same = std::ranges::find_if(
        groups, [&](const answer_group& g) { return g.kind == one.kind && g.text == one.text; });
    if (same == groups.end()) {
      groups.push_back(std::move(one));
      continue;
    }
    same->nodes.emplace_back(n.node);
    same->left = std::max(same->left, n.left);
    for (const std::uint64_t ms : one.round_trips_ms) same->round_trips_ms.push_back(ms);
  }
  std::ranges::stable_sort(groups, std::greater{},
                           [](const answer_group& g) { return g.nodes.size(); });
  return groups;
}

std::string answer_group::label() const {
  const bool has_end = kind == answer::guarded && left > std::chrono::nanoseconds{0};
  return std::string(label_of(kind)) + (has_end ? " for up to " + in_seconds(left) : "");
}

std::string answer_group::reason() const {
  std::string out;
  if (!round_trips_ms.empty()) {
    const auto [least, most] = std::ranges::minmax(round_trips_ms);
    out.append(round_trip_label).append(std::to_string(least));
    if (most != least) out.append(" to ").append(std::to_string(most));
  }
  append_printable(out, text);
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
