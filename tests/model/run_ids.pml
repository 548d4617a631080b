/* Sentinels that show no run ID after a reset, or the old one while they lead a failover (V13, V14).

   Each of two addresses has two servers, as when a replaced pod keeps its connections. Servers are
   numbered in the order in which they take over, and no Sentinel returns to an earlier one.
   Sentinel 0 leads a failover from the first address to the second.

   A writer collects replies for one server and marks it. A voter then tries to confirm an earlier
   server, with polls that it sends afterwards. witnesses.pml covers the timing.

   Bounds. Nodes: 3 Sentinels, 4 servers. Clients: one writes a marker, one counts a vote. Also: one
   failover; any number of resets; no clock. */

#include "common.pml"

mtype:rule = {
  V13_no_info_between, /* off: a blank reply repeats a run ID that the Sentinel has since replaced */
  V13_unbroken_polls,  /* off: the run ID is remembered over a gap, which can hide an INFO */
  V14_own_run_id,      /* off: the leader seconds any server at its new address */
  V14_three_listed,
  V14_same_failover    /* off: the two replies of a poll may straddle the promotion */
};
mtype:goal = { blank_reply_counts, marked_with_leader };

#ifndef FAILOVER
#define FAILOVER 0
#endif
#ifndef RESETS
#define RESETS 0
#endif
#ifndef WRITER_LIST
#define WRITER_LIST 7
#endif
#ifndef VOTER_LIST
#define VOTER_LIST 7
#endif
#ifndef OLD_VOTER
#define OLD_VOTER 0 /* 1: the voter is of version 0.3.0 */
#endif

#define VOTER 0
#define WRITER 1
#define NONE 4
#define address(server) ((server) / 2)

/* What each Sentinel knows. `server` gave its last INFO, which a reset hides. */
byte server[3], epoch[3], is_blank, has_switched;
byte promoted = NONE; /* the replica that the leader has chosen; it has epoch 1 once promoted */

typedef client_state {
  byte server, epoch; /* the term that it collects replies for */
  byte replies;
  byte listed = NONE  /* the promoted replica in the first reply of a poll of the leader */
};
client_state client[2];
bool is_marked;

/* Only the voter repeats run IDs: the writer has already counted any reply that it could repeat. */
byte shown; /* the Sentinels whose last run ID for the voter was that of its term */

inline on_info(n, at_least) {
  server[n] = max(server[n], at_least);
  remove(is_blank, n);
  if :: on(V13_no_info_between) -> remove(shown, n) :: else fi
}

#define is_leading (promoted != NONE && !has(has_switched, 0))

proctype sentinel(byte n) {
  do
  :: d_step { on_info(n, 2 * has(has_switched, n)) }
  :: d_step { on_info(n, 2 * has(has_switched, n) + 1) }
  :: d_step { RESETS && !(n == 0 && is_leading) -> add(is_blank, n) }
  :: d_step { epoch[0] == 1 && !has(has_switched, n) ->
       add(has_switched, n); add(is_blank, n); epoch[n] = 1;
       if :: n == 0 -> server[0] = promoted :: else fi }
  :: d_step { FAILOVER && n == 0 && promoted == NONE -> promoted = 2 }
  :: d_step { n == 0 && is_leading -> epoch[0] = 1 }
  :: d_step { n == 0 && is_leading -> promoted = 3 }
  od
}

#define me client[c]
#define list (c == VOTER -> VOTER_LIST : WRITER_LIST)
#define is_current_version (c == WRITER || !OLD_VOTER)
#define asks_leader (is_current_version && n == 0 && (size(list) >= 3 || !on(V14_three_listed)))
#define names_promoted (me.listed != NONE && is_leading && (epoch[0] == 1 || !on(V14_same_failover)))
#define seconds (!on(V14_own_run_id) && address(me.server) == 1)
#define is_asking (is_marked == (c == VOTER))
#define names_server (n == 0 && names_promoted -> seconds || me.listed == me.server : \
                      (has(is_blank, n) -> c == VOTER && has(shown, n) : server[n] == me.server))
#define names_term (names_server && epoch[n] == me.epoch)

proctype poll(byte c, n) {
  do
  /* SENTINEL REPLICAS. */
  :: d_step { is_asking && asks_leader && is_leading && (epoch[0] == 1 || !on(V14_same_failover)) ->
       me.listed = promoted }
  /* SENTINEL MASTER. */
  :: d_step {
       reach(blank_reply_counts, is_asking && names_term && has(is_blank, n));
       if :: is_asking && names_term -> add(me.replies, n) :: else fi;
       if :: c == VOTER && !OLD_VOTER -> put(shown, n, names_term && !(n == 0 && is_leading)) :: else fi;
       if :: n == 0 -> me.listed = NONE :: else fi }
  /* After a gap in the polls, info-refresh no longer shows whether there was an INFO. */
  :: d_step { c == VOTER && has(shown, n) && !on(V13_unbroken_polls) ->
       server[n] = 2 * has(has_switched, n) + 1 }
  od
}

proctype decide(byte c) {
  d_step { is_majority(me.replies, list) ->
    reach(marked_with_leader, c == WRITER && is_leading && me.replies == 3 && me.server == 2);
    require(one_owner, c == WRITER);
    is_marked = true;
    me.replies = 0;
    me.listed = NONE }
}

init {
  byte c, n;
  atomic {
    select (n : 1 .. (1 + 2 * FAILOVER));
    client[WRITER].server = n;
    client[WRITER].epoch = address(n);
    select (n : 0 .. 2);
    n < client[WRITER].server;
    client[VOTER].server = n;
    select (n : 0 .. FAILOVER);
    client[VOTER].epoch = n;
    for (n : 0 .. 2) { run sentinel(n) }
    for (c : VOTER .. WRITER) {
      run decide(c);
      for (n : 0 .. 2) { if :: has(list, n) -> run poll(c, n) :: else fi }
    }
  }
}
