#include "api/messages/outage_text.h"

#include <algorithm>
#include <utility>

#include "api/messages/printable.h"
#include "api/messages/remedies.h"
#include "core/safety/ballot.h"
#include "redlock/detail/option_name.h"
#include "redlock/status.h"
#include "util/user_input.h"

namespace redlock::detail {
namespace {

constexpr std::string_view own_clock_hint =
    "the client's clock may have stopped, as in a paused virtual machine";

// True for a guard that ends by itself, at a known time.
bool ends_by_itself(answer a, std::chrono::nanoseconds left) noexcept {
  return a == answer::guarded && left > std::chrono::nanoseconds{0};
}

// True for a guard that each new client starts again, until an operator removes its cause.
bool recurs(const answer_cause& cause) noexcept {
  return cause.no_vote == no_vote_reason::unverified ||
         cause.no_vote == no_vote_reason::clock_stepped || cause.scope == trouble_scope::marker;
}

// `node` is an endpoint::name().
bool is_local_node(std::string_view node) {
  const std::string host = util::lower_case(node.substr(0, node.rfind(':')));
  const bool is_numeric = host.find_first_not_of("0123456789.") == host.npos;
  return node.starts_with("unix:/") || (is_numeric && host.starts_with("127.")) ||
         host == "[::1]" || host == "localhost" || host == "localhost.";
}

bool has_stepped(const answer_group& g) noexcept {
  return g.cause.no_vote == no_vote_reason::clock_stepped;
}

// A client sees a step as a change in the difference of two clocks. If a quorum shows one, its own
// clock is the likelier cause.
bool may_be_own_clock(const answer_group& g, const votes& all) noexcept {
  return has_stepped(g) && g.nodes.size() >= all.quorum;
}

// A single server's clock is compared with the client's wall clock (D4). In a cluster, that server
// can have several votes.
std::string own_clock_text(const answer_group& g) {
  std::string text(own_clock_hint);
  const auto is_first = [&g](std::string_view node) { return node == g.nodes.front(); };
  if (std::ranges::all_of(g.nodes, is_first)) text += ", or be behind the server's";
  return text;
}

// True if this answer tells more about the cause than the error code does.
bool is_cause_of(errc code, answer a) noexcept {
  if (code == errc::bad_configuration) return core::is_permanent(a);
  if (code == errc::no_quorum) return core::vote_of(a) == core::vote::fault;
  if (code == errc::lost) return a != answer::unsent;
  return code == errc::held_by_other && a == answer::foreign;
}

// The number of nodes that a quorum lacks, if all that have no fault agree.
std::size_t missing_votes(const votes& all) noexcept {
  const std::size_t able = all.nodes - std::min(all.nodes, all.faults);
  return all.quorum - std::min<std::size_t>(all.quorum, able);
}

}  // namespace

std::string describe_guards(std::span<const node_answer> nodes, const votes& all) {
  std::vector<std::chrono::nanoseconds> ends;
  bool have_all_started = true;
  bool may_be_throw_away = true;
  for (const node_answer& n : nodes) {
    if (!ends_by_itself(n.answer, n.left) || recurs(n.cause)) continue;
    ends.push_back(n.left);
    have_all_started = have_all_started && n.cause.no_vote == no_vote_reason::restarted;
    may_be_throw_away = may_be_throw_away && is_local_node(n.node) && !n.cause.had_quorum;
  }
  const std::size_t missing = missing_votes(all);
  if (missing == 0 || ends.size() < std::max<std::size_t>(all.faults, missing)) return {};
  std::ranges::sort(ends);
  const std::vector<answer_group> groups = group_answers(nodes);
  const std::string share = std::to_string(ends.size()) + " of " + std::to_string(all.nodes);
  std::string text = share + " nodes " + (have_all_started ? "have just started and " : "") +
                     "may have forgotten locks";
  text += ": no new locks for another " + in_seconds(ends[missing - 1]) + "; wait for them (" +
          lock_option("wait").text() + ")";
  const bool covers_all_nodes = have_all_started && ends.size() >= all.nodes;
  for (const answer_group& g : groups) {
    const bool is_news = g.cause.has_remark || !covers_all_nodes;
    if (g.kind == answer::guarded && is_news) text += "; " + g.reason() + ": " + g.names();
  }
  // With remote servers, or a manager that has worked, this may be a real outage, in which the
  // advice would admit a second holder. Only standalone nodes are guarded as "restarted".
  if (have_all_started && may_be_throw_away && ends.size() == all.nodes) {
    text +=
        "; for throw-away servers, ?restart_guard=0 in their URIs turns the guard off, at the risk "
        "of a second holder after a restart";
  }
  return text;
}

std::string clock_note(std::span<const answer_group> groups) {
  return std::ranges::any_of(groups, has_stepped) ? "; " + std::string(own_clock_hint) : "";
}

std::string take_remedies(errc code, const votes& all, std::vector<answer_group>& groups) {
  const auto is_cause = [code](const answer_group& g) { return is_cause_of(code, g.kind); };
  if (std::ranges::none_of(groups, is_cause)) return {};
  // Known faults come first, since an operator can mend them at once. Nothing shortens a guard.
  std::ranges::stable_sort(groups, {}, [code](const answer_group& g) {
    const bool is_unexplained = g.cause.trouble == node_trouble::closed ||
                                g.cause.trouble == node_trouble::silent ||
                                (g.cause.limit && code != errc::lost);
    return ends_by_itself(g.kind, g.left) ? 2 : is_unexplained ? 1 : 0;
  });
  std::string text;
  std::string_view doubt;
  std::size_t regained = 0;
  const auto remedy_of = [&](const answer_group& g) {
    return (may_be_own_clock(g, all) ? "check the client's clock, or " : "") +
           remedy_for(code, g.kind, g.cause);
  };
  do {
    const auto first = std::ranges::find_if(groups, is_cause);
    if (first == groups.end()) break;
    const std::string remedy = remedy_of(*first);
    text.append(text.empty() ? "" : ", and ").append(remedy);
    const char* separator = " ";
    for (auto g = first; g != groups.end();) {
      if (!is_cause(*g) || remedy_of(*g) != remedy) {
        ++g;
        continue;
      }
      text += std::exchange(separator, ", ") + g->names() + " (" + g->label();
      if (const std::string reason = g->reason(); !reason.empty()) text += ": " + reason;
      if (code != errc::lost && may_be_own_clock(*g, all)) text += "; " + own_clock_text(*g);
      if (code != errc::lost && ends_by_itself(g->kind, g->left) && recurs(g->cause))
        text += "; without a repair, each new process may wait that long again";
      if (code == errc::lost && ends_by_itself(g->kind, g->left))
        text += "; new locks can wait longer than renewals";
      text += ")";
      if (doubt.empty()) doubt = doubt_about(g->kind, g->cause);
      regained += g->nodes.size();
      g = groups.erase(g);
      if (regained >= missing_votes(all)) break;
    }
  } while (regained < missing_votes(all));
  return text.append(doubt);
}

}  // namespace redlock::detail
