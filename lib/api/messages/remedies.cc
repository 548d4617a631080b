#include "api/messages/remedies.h"

#include "protocol/errors.h"
#include "redlock/detail/node_votes.h"

namespace redlock::detail {
namespace {

struct advice {
  std::string_view label;
  std::string_view remedy;
};

constexpr std::string_view check_load = "check the load and the network of";

// Both members of the result are empty for an unknown trouble.
advice advice_for(node_trouble t, answer a) noexcept {
  using enum node_trouble;
  switch (t) {
    case unknown:
      break;
    case silent:
      return {"no reply", check_load};
    case closed:
      return {"connection lost", "wait for the reconnect to"};
    case host_name:
      return {"unknown host", "check the host name and the DNS record of"};
    case tls:
      // A server or proxy in trouble can look like one that expects the other protocol.
      if (a == answer::unreachable)
        return {"unreachable", "check whether TLS is expected, and then the server, at"};
      [[fallthrough]];
    case certificate:
      return {"denied", "correct the TLS settings for"};
    case no_credentials:
      return {"cannot log in", "repair this client's password file or callback for"};
    case login:
      return {"login refused", "correct the user name or password for"};
    case permission:
      return {"denied", "complete the user's ACL on"};
    case protected_mode:
      return {"denied", "set a password on"};
    case wrong_uri:
      return {"denied", "correct the URI of"};
    case too_old:
      return {"too old", "upgrade"};
    case missing_command:
      return {"denied", "enable the missing command on"};
    case evicts:
      return {"denied", "set maxmemory-policy noeviction on"};
    case max_clients:
      return {"too many clients", "close idle connections or raise maxclients on"};
    case loading:
      return {"loading its data", "wait for"};
    case busy_script:
      return {"busy", "end the script on"};
    case memory:
      return {"full", "free memory on"};
    case persistence:
      return {"refuses writes", "repair the persistence of"};
    case replicas:
      return {"refuses writes", "restore the replicas of"};
    case cluster_down:
      return {"cluster down", "give every slot a running master in the cluster of"};
    case slot_moves:
      return {"redirects", "wait for, or complete, the migration or failover of"};
    case paused:
      return {"writes paused", "wait for the failover of, or run CLIENT UNPAUSE on,"};
    case lost_master:
      return {"unreachable", "restore, or wait for the failover of,"};
    case failover:
      return {"changing its master", "wait for the failover or restart of"};
  }
  return {};
}

bool is_about_witnesses(const answer_cause& cause) noexcept {
  return (cause.ownership == owner_guard::unconfirmed || cause.scope == trouble_scope::witnesses) &&
         cause.trouble != node_trouble::failover;
}

std::string_view remedy_for_guard(const answer_cause& cause) noexcept {
  if (is_about_witnesses(cause)) return "restore";
  if (cause.scope == trouble_scope::marker) return "check";
  if (cause.no_vote == no_vote_reason::unverified) return "allow INFO on";
  if (cause.no_vote == no_vote_reason::clock_stepped) return "synchronise the clock of";
  return "wait for";
}

advice advice_for(errc code, answer a, const answer_cause& cause) noexcept {
  constexpr std::string_view find_deletion =
      "look for a flush, an eviction, an empty restart or a forced release on";
  switch (a) {
    case answer::unreachable:
      return {to_string(a), "restore"};
    case answer::timed_out:
      return {"timed out", check_load};
    case answer::error:
      return {"server error", "check"};
    case answer::denied:
      return {to_string(a), "correct the access to"};
    case answer::replica:
      return {to_string(a), "list a master instead of"};
    case answer::duplicate:
      return {to_string(a), "list another server instead of"};
    case answer::absent:
      if (cause.ownership == owner_guard::new_owner)
        return {"no key", "look for a failover, a restart or a flush on"};
      return {"no key", find_deletion};
    case answer::foreign:
      return {"foreign key",
              code == errc::lost ? find_deletion : "find the program that owns the key on"};
    case answer::guarded:
      return {"no vote", remedy_for_guard(cause)};
    case answer::unsent:
      return {"not sent", "wait for"};
    default:
      return {to_string(a), "wait for"};
  }
}

}  // namespace

std::string_view label_of(answer a, const answer_cause& cause) noexcept {
  const bool is_exact = cause.trouble != node_trouble::unknown && a != answer::guarded;
  return (is_exact ? advice_for(cause.trouble, a) : advice_for(errc::no_quorum, a, cause)).label;
}

std::string remedy_for(errc code, answer a, const answer_cause& cause) {
  if (is_about_witnesses(cause) && cause.trouble == node_trouble::lost_master)
    return "wait for the failover of, or restore the witnesses of,";
  const bool is_exact = cause.trouble != node_trouble::unknown;
  std::string text((is_exact ? advice_for(cause.trouble, a) : advice_for(code, a, cause)).remedy);
  return is_about_witnesses(cause) ? text + " the witnesses of" : text;
}

std::string_view doubt_about(answer a, const answer_cause& cause) noexcept {
  using enum node_trouble;
  if (protocol::is_lack(cause.trouble)) return "; `redlock doctor` names all that is missing";
  if (cause.trouble == failover || cause.trouble == slot_moves)
    return "; if this lasts, run `redlock doctor`";
  const bool is_unknown =
      cause.trouble == silent || cause.trouble == closed ||
      (cause.trouble == unknown && (a == answer::timed_out || a == answer::error));
  return is_unknown ? "; the cause is not known: run `redlock doctor`" : "";
}

node_remedy remedy_for(const node_status& n) {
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
  return {remedy_for(errc::no_quorum, a, cause), std::string(doubt_about(a, cause))};
}

}  // namespace redlock::detail
