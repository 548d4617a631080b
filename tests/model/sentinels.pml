/* One name for all Sentinels of a group: how many of them must name a term (V10).

   The Sentinels learn of a failover in any order, or never. A writer marks the new term, and a
   voter then tries to confirm the old one. Each poll reaches any set of Sentinels, and stands for
   the replies within one L. witnesses.pml covers the timing.

   A Sentinel may remember dead peers, and may forget all peers and learn of the live ones again.
   The outsider monitors the same master but is no member, and answers at a member's address.

   Bounds. Nodes: 3 to 5 Sentinels, up to 3 dead ones, and an outsider. Clients: one writes a
   marker, one counts a vote. Also: one failover; any number of resets; no clock. */

#include "common.pml"

mtype:rule = {
  V10_whole_group,       /* off: the listed Sentinel suffices */
  V10_counts_down_peers, /* off: peers that are flagged down are left out of the size */
  V10_remembers_size,    /* off: the size is the largest in the current replies */
  V10_checks_id,         /* off: the outsider counts */
  assume_informed_start, /* a new client reaches a Sentinel that knows all live peers */
  assume_most_remember,  /* fewer than half of the Sentinels lack a live peer at one time */
  assume_no_split_join,  /* off: a Sentinel that has forgotten peers takes the outsider for one */
  assume_no_exemption    /* off: the voter asks only its listed Sentinel */
};
mtype:goal = { marked, marked_beside_forgetful, blocked_by_dead_peers, size_falls };

#ifndef LIVE
#define LIVE 3 /* at most 5 */
#endif
#ifndef DEAD
#define DEAD 0
#endif
#ifndef RESETS
#define RESETS 0 /* 1: Sentinels may forget their peers */
#endif

#define VOTER 0
#define WRITER 1

byte known[5] = LIVE + DEAD; /* the size that each Sentinel reports */
byte forgetful;              /* the Sentinels that lack a live peer */
byte switched;               /* those that name the new term */
byte group[2];               /* the size that each client uses; 0 before its first poll */
bool is_marked;
byte i, reported; /* 0 between steps */

proctype sentinel(byte n) {
  do
  :: add(switched, n)
  :: d_step { RESETS && (2 * size(forgetful | only(n)) < LIVE || !on(assume_most_remember)) ->
       known[n] = 1;
       add(forgetful, n) }
  :: d_step { known[n] < LIVE -> known[n]++; put(forgetful, n, known[n] < LIVE) }
  od
}

#define is_informed (replies & ~forgetful || !on(assume_informed_start))
#define may_fall (2 * size(replies) >= group[c] && reported >= size(replies))
#define has_outsider (!on(V10_checks_id) || replies & forgetful && !on(assume_no_split_join))
#define agreeing (c == WRITER -> size(replies & switched) : size(replies & ~switched) + has_outsider)
#define is_exempt (!on(V10_whole_group) || c == VOTER && !on(assume_no_exemption))
#define is_confirmed (is_exempt -> agreeing > 0 : 2 * agreeing > group[c])

proctype poll(byte c, replies) {
  do
  :: d_step { group[c] > 0 || is_informed ->
       for (i : 0 .. LIVE - 1) { reported = max(reported, has(replies, i) * known[i]) }
       reported = (on(V10_counts_down_peers) -> reported : size(replies));
       reach(size_falls, may_fall && reported < group[c]);
       group[c] = (may_fall || !on(V10_remembers_size) -> reported : max(group[c], reported));
       reach(blocked_by_dead_peers, agreeing == LIVE && !is_confirmed);
       reach(marked, c == WRITER && is_confirmed);
       reach(marked_beside_forgetful, c == WRITER && is_confirmed && replies & forgetful);
       require(one_owner, !(c == VOTER && is_marked && is_confirmed));
       is_marked = is_marked || c == WRITER && is_confirmed;
       i = 0;
       reported = 0 }
  od
}

init {
  byte n;
  atomic {
    for (n : 0 .. LIVE - 1) { run sentinel(n) }
    for (n : 1 .. only(LIVE) - 1) { run poll(VOTER, n); run poll(WRITER, n) }
  }
}
