// The failure value and its message. A message starts with the cause, and lists nodes that gave the
// same answer together. It is printable ASCII, and contains no token.

#include "redlock/failure.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>
#include <vector>

#include "api/messages/printable.h"
#include "core/safety/ballot.h"
#include "redlock/status.h"
#include "util/user_input.h"

namespace redlock {
namespace {

using detail::append_printable;
using detail::in_seconds;
using detail::yes_of;

// The start of client::master_link::why_timed_out(). The number after it differs from node to
// node.
constexpr std::string_view round_trip_label = "measured round trip ";

// Nodes that gave the same answer, apart from the times in it.
struct answer_group {
  answer kind = answer::unsent;
  std::string text = {};  // with round_trips_ms: the part after the number
  std::vector<std::string_view> nodes = {};
  std::vector<std::uint64_t> round_trips_ms = {};
  std::chrono::nanoseconds left{0};  // the longest
};

// The client name in a token. The token itself can release the lock, so no message shows it.
std::string_view holder_in(std::string_view token) { return token.substr(token.find('@') + 1); }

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

// Every answer but yes, the largest group first.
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

// "unreachable (connection refused): 10.0.0.1:6379, 10.0.0.2:6379"
std::string describe_group(const answer_group& group) {
  std::string text(label_of(group.kind));
  if (group.kind == answer::guarded && group.left > std::chrono::nanoseconds{0}) {
    text.append(" for up to ").append(in_seconds(group.left));
  }
  std::string reason;
  if (!group.round_trips_ms.empty()) {
    const auto [least, most] = std::ranges::minmax(group.round_trips_ms);
    reason.append(round_trip_label).append(std::to_string(least));
    if (most != least) reason.append(" to ").append(std::to_string(most));
  }
  append_printable(reason, group.text);
  if (!reason.empty()) text.append(" (").append(reason).append(")");
  const char* separator = ": ";
  for (auto one = group.nodes.begin(); one != group.nodes.end(); ++one) {
    const std::string_view node = *one;
    if (std::find(group.nodes.begin(), one, node) != one) continue;
    text += std::exchange(separator, ", ");
    append_printable(text, node);
    const auto votes = std::count(one, group.nodes.end(), node);  // in one lane of a cluster
    if (votes > 1) text += " (" + std::to_string(votes) + " votes)";
  }
  return text;
}

// The holder that most nodes report, and its remaining time. Empty if no node reports one.
std::string holder_among(std::span<const node_answer> nodes) {
  std::string_view holder;
  std::ptrdiff_t most = 0;
  for (const node_answer& n : nodes) {
    if (n.answer != answer::refused || n.text.empty()) continue;
    const std::ptrdiff_t count =
        std::ranges::count_if(nodes, [&](const node_answer& o) { return o.text == n.text; });
    if (count <= most) continue;
    most = count;
    holder = n.text;
  }
  if (holder.empty()) return {};
  std::chrono::nanoseconds left{0};
  for (const node_answer& n : nodes) {
    if (n.text == holder) left = std::max(left, n.left);
  }
  std::string text = "held by ";
  append_printable(text, holder_in(holder));
  if (left > std::chrono::nanoseconds{0}) {
    text += ", for up to " + in_seconds(left) + " unless renewed";
  }
  return text;
}

// `node` is an endpoint::name().
bool is_local(std::string_view node) {
  const std::string host = util::lower_case(node.substr(0, node.rfind(':')));
  const bool is_numeric = host.find_first_not_of("0123456789.") == host.npos;
  return node.starts_with("unix:/") || (is_numeric && host.starts_with("127.")) ||
         host == "[::1]" || host == "localhost" || host == "localhost.";
}

// Says when a quorum can vote again. Empty unless the guards alone prevent a quorum.
std::string guarded_among(std::span<const node_answer> nodes, const votes& all) {
  std::vector<std::chrono::nanoseconds> ends;
  bool have_all_started = true;
  bool are_all_local = true;
  for (const node_answer& n : nodes) {
    const bool has_no_end = n.text.starts_with(to_string(owner_guard::unconfirmed)) ||
                            n.text.starts_with(to_string(owner_guard::unmarked));
    if (n.answer != answer::guarded || has_no_end) continue;
    ends.push_back(n.left);
    have_all_started = have_all_started && n.text.starts_with("restarted");
    are_all_local = are_all_local && is_local(n.node);
  }
  const std::size_t able = all.nodes - std::min(all.nodes, all.faults);
  if (able >= all.quorum || able + ends.size() < all.quorum) return {};
  std::ranges::sort(ends);
  std::string text = std::to_string(ends.size()) + " of " + std::to_string(all.nodes) + " nodes " +
                     (have_all_started ? "have just started and " : "") +
                     "may have forgotten locks: no new locks for another " +
                     in_seconds(ends[all.quorum - able - 1]);
  if (!have_all_started) return text;  // only standalone nodes are guarded as "restarted"
  text +=
      "; wait for them (lock_options::wait), or use durable nodes (appendonly yes, appendfsync "
      "always, ?durable=1)";
  constexpr std::chrono::seconds shortest_guard{12};
  if (ends.back() > shortest_guard) text += "; ?ttl_limit=10s on all clients shortens the guard";
  // Elsewhere this may be a real outage, in which the advice would admit a second holder.
  if (are_all_local) {
    text +=
        "; for throw-away servers, ?restart_guard=0 in their URIs turns the guard off, at the risk "
        "of a second holder after a restart";
  }
  return text;
}

// ": 1 of 5 nodes said yes, 3 needed". Empty for a lease that ended, since the clock or the manager
// can end it after a successful round.
std::string vote_count(errc code, const votes& all) {
  if (all.nodes == 0 || code == errc::lost || code == errc::not_held || code == errc::shut_down) {
    return {};
  }
  if (yes_of(all) + all.refused + all.faults == 0) return {};  // no node was asked
  // When too many nodes are down, the others are not asked, and "0 said yes" would blame them.
  const bool unasked = yes_of(all) + all.refused == 0 && all.faults < all.nodes &&
                       all.faults > all.nodes - all.quorum;
  return std::string(": ") + std::to_string(unasked ? all.nodes - all.faults : yes_of(all)) +
         " of " + std::to_string(all.nodes) + (unasked ? " nodes left, " : " nodes said yes, ") +
         std::to_string(all.quorum) + " needed";
}

// True if this answer tells more about the cause than the error code does.
bool is_cause_of(errc code, answer a) noexcept {
  if (code == errc::bad_configuration) return core::is_permanent(a);
  if (code == errc::no_quorum) return core::vote_of(a) == core::vote::fault;
  return code == errc::held_by_other && a == answer::foreign;
}

std::string joined(std::string lead, std::span<const answer_group> groups) {
  for (const answer_group& group : groups) lead.append("; ").append(describe_group(group));
  return lead;
}

std::string describe_failure(const failure& why, std::string_view explanation) {
  const errc code = why.code();
  if (code == errc::too_slow && explanation == detail::max_hold_reached) {
    return std::string(explanation);
  }
  std::vector<answer_group> groups = group_answers(why.nodes());
  std::string outcome = make_error_code(code).message();
  const std::string count = vote_count(code, why.votes());
  if (!explanation.empty()) {
    if (code == errc::too_slow) outcome = "too slow";  // it may be about a renewal, not a grant
    const auto is_guarded = [](const answer_group& g) { return g.kind == answer::guarded; };
    if (code == errc::no_quorum && std::ranges::any_of(groups, is_guarded)) outcome = "no quorum";
    if (code == errc::would_deadlock) outcome = "it would wait for ever";  // omits the usual causes
    append_printable(outcome.append(": "), explanation);
    return joined(outcome + count, groups);
  }

  std::string summary;
  if (code == errc::held_by_other) summary = holder_among(why.nodes());
  if (code == errc::no_quorum) summary = guarded_among(why.nodes(), why.votes());
  if (!summary.empty()) {
    std::erase_if(groups, [](const answer_group& g) {  // the summary covers these
      return core::vote_of(g.kind) == core::vote::no ||
             (g.kind == answer::guarded && g.text == "restarted");
    });
    return joined(summary, groups);
  }

  const auto cause = std::ranges::find_if(
      groups, [code](const answer_group& g) { return is_cause_of(code, g.kind); });
  if (cause == groups.end()) return joined(outcome + count, groups);
  summary = describe_group(*cause);
  groups.erase(cause);
  return joined(summary, groups) + "; " + (code == errc::no_quorum ? "no quorum" : outcome) + count;
}

}  // namespace

struct failure::details {
  redlock::votes votes{};
  std::vector<node_answer> nodes;
  std::string text;
  std::string resource = {};
};

failure::failure(errc code, std::string detail)
    : failure(code, redlock::votes{}, {}, std::move(detail)) {}

failure::failure(errc code, redlock::votes votes, std::vector<node_answer> nodes,
                 std::string detail)
    : code_(code),
      details_(std::make_shared<details>(details{votes, std::move(nodes), std::move(detail)})) {}

const failure::details& failure::said() const noexcept {
  static const details nothing;
  return details_ ? *details_ : nothing;
}

const votes& failure::votes() const noexcept { return said().votes; }
std::span<const node_answer> failure::nodes() const noexcept { return said().nodes; }

std::string_view failure::resource() const noexcept { return said().resource; }

std::string_view detail::explanation_of(const failure& why) noexcept { return why.said().text; }

failure failure::about(std::string_view resource) const {
  failure f(code_);
  details d = said();
  d.resource = resource;
  f.details_ = std::make_shared<const details>(std::move(d));
  return f;
}

std::string failure::message() const {
  std::string text;
  if (!resource().empty()) {
    append_printable(text, resource());
    text += ": ";
  }
  return text + describe_failure(*this, said().text);
}

lock_error::lock_error(failure why)
    : std::system_error(make_error_code(why.code())), why_(std::move(why)), text_(why_.message()) {}

// std::system_error would add the code's own text once more.
const char* lock_error::what() const noexcept { return text_.c_str(); }

}  // namespace redlock
