/* Sentinels that show no run ID after a reset or a switch (V13).

   Each of two addresses has two servers, as when a replaced pod keeps its connections. Servers are
   numbered in the order in which they take over, and no Sentinel returns to an earlier one.
   failovers.pml covers what a Sentinel shows before it switches to the second address.

   A writer collects replies for one server and marks it. A voter then tries to confirm an earlier
   server, with polls that it sends afterwards. witnesses.pml covers the timing.

   Bounds. Nodes: 3 Sentinels, 4 servers. Clients: one writes a marker, one counts a vote. Also: one
   failover; any number of resets; no clock. */

#include "common.pml"

mtype:rule = {
  V13_no_info_between, /* off: a blank reply repeats a run ID that the Sentinel has since replaced */
  V13_unbroken_polls,  /* off: a gap in the polls, or a step of the clock, can hide an INFO */
  V13_same_term        /* off: a blank reply repeats it although address and epoch have changed */
};
mtype:goal = { blank_reply_counts };

#define VOTER 0
#define WRITER 1

/* What each Sentinel knows. `server` gave its last INFO, which a reset or a switch hides. */
byte server[3], is_blank, has_switched;

byte wanted[2];  /* the server that each client collects replies for */
byte replies[2];
bool is_marked;

/* Only the voter repeats run IDs: the writer has already counted any reply that it could repeat. */
byte shown; /* the Sentinels whose last run ID for the voter was that of its server */

inline on_info(at_least) {
  server[n] = max(server[n], at_least);
  remove(is_blank, n);
  if :: on(V13_no_info_between) -> remove(shown, n) :: else fi
}

proctype sentinel(byte n) {
  do
  :: d_step { on_info(2 * has(has_switched, n)) }
  :: d_step { on_info(2 * has(has_switched, n) + 1) }
  :: d_step { add(is_blank, n) }
  :: d_step { !has(has_switched, n) ->
       add(has_switched, n); add(is_blank, n);
       if :: on(V13_same_term) -> remove(shown, n) :: else fi }
  od
}

#define is_asking (is_marked == (c == VOTER))
#define names_wanted (has(is_blank, n) -> c == VOTER && has(shown, n) : server[n] == wanted[c])

proctype poll(byte c, n) {
  do
  :: d_step {
       reach(blank_reply_counts, is_asking && names_wanted && has(is_blank, n));
       if :: is_asking && names_wanted -> add(replies[c], n) :: else fi;
       if :: c == VOTER -> put(shown, n, names_wanted) :: else fi }
  /* After such a gap or step, info-refresh no longer shows whether there was an INFO. */
  :: d_step { c == VOTER && has(shown, n) && !on(V13_unbroken_polls) ->
       server[n] = 2 * has(has_switched, n) + 1 }
  od
}

proctype decide(byte c) {
  d_step { is_majority(replies[c], 7) ->
    require(one_owner, c == WRITER);
    is_marked = true;
    replies[c] = 0 }
}

init {
  byte c, n;
  atomic {
    select (n : 1 .. 3);
    wanted[WRITER] = n;
    select (n : 0 .. 2);
    n < wanted[WRITER];
    wanted[VOTER] = n;
    for (n : 0 .. 2) { run sentinel(n) }
    for (c : VOTER .. WRITER) {
      run decide(c);
      for (n : 0 .. 2) { run poll(c, n) }
    }
  }
}
