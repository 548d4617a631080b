// An order needs evidence that singles out the cause. Anything else gets at most three likely
// causes, the likeliest first, or is left to `redlock doctor`.

#include "api/messages/remedies.h"

#include "api/messages/trouble_table.h"
#include "client/node_votes.h"
#include "client/option_name.h"
#include "protocol/errors.h"

namespace redlock::detail {
namespace {

advice order(std::string text) { return {.text = std::move(text), .is_order = true}; }

advice likely(const std::string& causes) {
  const bool has_several = causes.contains(',');
  return {(has_several ? "likely causes: " : "likely cause: ") + causes};
}

advice advice_for(node_trouble t, answer a) {
  // Only a refusal shows that the two sides disagree about TLS.
  if (t == node_trouble::tls && a != answer::denied)
    return likely("a frozen or busy server, a port without TLS");
  return brief_advice(t);
}

advice advice_for_timeout(const answer_cause& cause) {
  if (cause.round_trip <= cause.limit->effective) return advice_for(node_trouble::silent, {});
  const bool is_cut = cause.limit->effective < cause.limit->node_timeout;
  return likely("too short a " +
                (is_cut ? lock_option("ttl") : bare_option("node_timeout")).text() + ", overload");
}

advice advice_for_guard(const answer_cause& cause) {
  if (cause.no_vote == no_vote_reason::unverified)
    return order("allow a complete INFO, or each new client waits again (docs/your-redis.md)");
  if (cause.no_vote == no_vote_reason::clock_stepped)
    return likely("a step of the server's clock, a lag of the client's clock");
  if (is_loss(cause.no_vote) && cause.trouble == node_trouble::unknown) {
    const std::string move = cause.no_vote == no_vote_reason::flushed
                                 ? "give the locks a database or server of their own"
                                 : "give the locks a server of their own";
    if (cause.scope != trouble_scope::marker)
      return {"if it recurs, " + move + ", or risk two holders with restart_guard=0"};
    return {move +
            ", or use restart_guard=0 if a second holder would only waste work "
            "(docs/your-redis.md)"};
  }
  const bool has_fault = cause.scope == trouble_scope::marker ||
                         cause.scope == trouble_scope::witnesses ||
                         cause.ownership == owner_guard::unconfirmed;
  return has_fault ? advice_for(cause.trouble, answer::guarded) : advice{};
}

advice advice_for_missing_key(const answer_cause& cause) {
  if (cause.is_for_token) return likely("its TTL ran out, an earlier release, a wrong token");
  if (cause.no_vote != no_vote_reason::none || cause.ownership != owner_guard::none) return {};
  return likely("a forced release, a flush, an eviction");
}

}  // namespace

advice advice_for(errc code, answer a, const answer_cause& cause, std::string_view text) {
  if (cause.limit) return advice_for_timeout(cause);
  if (a == answer::guarded) return advice_for_guard(cause);
  // With a wider ACL, a client that has the wrong prefix would become a second holder.
  if (protocol::denies_key(text))
    return order("complete the user's ACL if " + bare_option("key_prefix").text() + " is right");
  if (cause.trouble != node_trouble::unknown) return advice_for(cause.trouble, a);
  if (a == answer::duplicate || a == answer::unsent || a == answer::refused) return {};
  if (a != answer::absent && a != answer::foreign) return {.needs_doctor = true};
  return code == errc::lost ? advice_for_missing_key(cause)
                            : order("find the program that owns the key");
}

advice advice_for(const node_status& n) {
  answer_cause cause = n.cause;
  const bool is_connected =
      cause.scope != trouble_scope::connection && cause.scope != trouble_scope::witnesses;
  answer a = n.state == node_state::replica     ? answer::replica
             : n.state == node_state::duplicate ? answer::duplicate
             : n.state == node_state::denied    ? answer::denied
             : !is_connected                    ? answer::unreachable
                                                : answer::error;
  if (n.no_vote != no_vote_reason::none) {
    a = answer::guarded;
    if (cause.scope < trouble_scope::marker) cause = {};
    if (n.ownership == owner_guard::none) cause.no_vote = n.no_vote;
  } else if (is_connected && cause.scope >= trouble_scope::setup &&
             cause.trouble == node_trouble::unknown) {
    return {};
  }
  return advice_for(errc::no_quorum, a, cause, n.last_error);
}

}  // namespace redlock::detail
