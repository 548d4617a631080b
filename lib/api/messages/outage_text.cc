#include "api/messages/outage_text.h"

#include <algorithm>
#include <utility>

#include "api/messages/printable.h"
#include "api/messages/remedies.h"
#include "client/node_votes.h"
#include "client/option_name.h"
#include "core/safety/ballot.h"
#include "redlock/status.h"
#include "util/user_input.h"

namespace redlock::detail {
namespace {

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

std::string describe_guards(std::span<const node_answer> nodes, const votes& all,
                            bool is_for_waiter) {
  std::vector<std::chrono::nanoseconds> ends;
  bool have_all_started = true;
  bool may_be_first_try = true;
  for (const node_answer& n : nodes) {
    if (!ends_by_itself(n.answer, n.left) || recurs(n.cause)) continue;
    ends.push_back(n.left);
    have_all_started = have_all_started && n.cause.no_vote == no_vote_reason::restarted;
    may_be_first_try = may_be_first_try && is_local_node(n.node) && !n.cause.had_quorum;
  }
  const std::size_t missing = missing_votes(all);
  if (missing == 0 || ends.size() < std::max<std::size_t>(all.faults, missing)) return {};
  std::ranges::sort(ends);
  std::string text = std::to_string(ends.size()) + " of " + std::to_string(all.nodes) + " nodes " +
                     (have_all_started ? "have just started" : "may have forgotten locks") +
                     ": no new locks for another " + in_seconds(ends[missing - 1]);
  std::string news;
  const bool covers_all_nodes = have_all_started && ends.size() >= all.nodes;
  advice remedy;
  bool has_advice = false;
  for (answer_group& g : group_answers(nodes)) {
    if (g.kind != answer::guarded || (covers_all_nodes && !g.cause.has_remark)) continue;
    g.left = {};
    news += "; " + g.clause();
    if (is_loss(g.cause.no_vote)) remedy = advice_for(errc::no_quorum, g.kind, g.cause, g.text);
    // The remark on a restarted node says what to do about durable=1.
    has_advice |= g.cause.no_vote == no_vote_reason::restarted && g.cause.has_remark;
  }
  // A message gives one piece of advice.
  if (!is_for_waiter && !has_advice && remedy.text.empty())
    text += ", so retry then, or set " + lock_option("wait").text();
  text += news;
  // With remote servers, or a manager that has worked, this may be a real outage, in which the
  // advice would admit a second holder. Only standalone nodes are guarded as "restarted".
  if (may_be_first_try && news.empty())
    text +=
        "; the URI parameter restart_guard=0 skips this, if a second holder would only waste work";
  return text + remedy.suffix();
}

std::string describe_groups(errc code, std::vector<answer_group> groups, bool may_guess,
                            bool is_for_waiter) {
  const auto advice_of = [code](const answer_group& g) {
    if (!is_cause_of(code, g.kind)) return advice{};
    // A client sees a step as a change in the difference of two clocks, one of which is its own.
    if (g.cause.no_vote == no_vote_reason::clock_stepped && g.nodes.front() != g.nodes.back())
      return advice{"likely causes: a pause of the client's clock, a step of the servers' clocks"};
    return advice_for(code, g.kind, g.cause, g.text);
  };
  // Known faults come first, since an operator can mend them at once.
  std::ranges::stable_sort(groups, {}, [&](const answer_group& g) {
    const advice a = advice_of(g);
    return a.is_order ? 0 : a != advice{} ? 1 : 2;
  });
  const bool is_mixed = std::ranges::any_of(groups, [&](const answer_group& g) {
    return advice_of(g) != advice{} && advice_of(g) != advice_of(groups.front());
  });
  std::string text;
  bool needs_doctor = false;
  for (auto g = groups.begin(); g != groups.end(); ++g) {
    if (code == errc::lost) g->left = {};  // the guard on renewals is shorter than that on locks
    text += (text.empty() ? "" : "; ") + g->clause();
    advice a = advice_of(*g);
    if (g + 1 != groups.end() && advice_of(g[1]) == a) continue;
    if (is_for_waiter && g->cause.trouble == node_trouble::loading) a = {};
    if (!a.is_order && !a.text.empty() && (is_mixed || !may_guess))
      a = {.needs_doctor = is_mixed && core::vote_of(g->kind) == core::vote::fault};
    needs_doctor = std::exchange(a.needs_doctor, false) || needs_doctor;
    text += a.suffix();
  }
  return text + advice{.needs_doctor = needs_doctor}.suffix();
}

}  // namespace redlock::detail
