/* Which cluster a client follows when addresses are reused (V3).

   Two clusters accept the same login. A node that has left an address may be followed there by any
   other node, and a master may leave its cluster for the other one with its ID. The client polls
   its listed address and those that accepted replies name. witnesses.pml assumes `one_cluster`.

   If the listed address leads to the other cluster for a while, the client must not lose sight of
   its own: while both reply, neither owner is confirmed (V4).

   Bounds. Nodes: two clusters, of 3 and 2 masters. Clients: 1. Also: one listed address; one master
   changes its cluster. */

#include "common.pml"

mtype:rule = {
  V3_known_cluster,       /* off: every reply is accepted */
  V3_most_known_masters,  /* off: one known master in a reply suffices */
  V3_keeps_home,          /* off: a reply at the listed address replaces the client's cluster */
  assume_listed_addresses /* off: the listed address may lead to the other cluster */
};
mtype:goal = { follows_changed_cluster, forgets_other_cluster };

#ifndef STALE_SEED
#define STALE_SEED 0 /* 1: the listed address leads anywhere, once the client has a cluster */
#endif

/* Nodes 0 to 2 are the masters of the client's cluster, and nodes 3 and 4 those of the other one.
   Node n starts at address n. */
#define NODES 5
#define FIRST_MASTERS 7
#define LISTED 0

byte ours = FIRST_MASTERS;
byte node_at[NODES] = { 0, 1, 2, 3, 4 };
byte home;                  /* the masters of the cluster whose owners the client has confirmed */
byte seed;                  /* the masters in a recent reply at the listed address */
byte polled = only(LISTED); /* addresses */

#define list_of(n) (has(ours, n) -> ours : (only(NODES) - 1) & ~ours)
#define list list_of(node_at[a])
#define knows(masters) (on(V3_most_known_masters) -> is_majority(list, masters) : list & masters)
#define is_accepted (a == LISTED || knows(home) || knows(seed) || !on(V3_known_cluster))
#define names(a) has(home | seed, node_at[a]) << a

proctype poll(byte a) {
  do
  :: d_step { has(polled, a) && is_accepted ->
       reach(follows_changed_cluster, a != LISTED && home != 0 && home != list);
       reach(forgets_other_cluster, a == LISTED && list == home && seed != 0 && !(seed & ours));
       seed = (a == LISTED -> list : seed);
       home = (home == 0 || knows(home) || (a == LISTED && !on(V3_keeps_home)) -> list : home);
       require(one_cluster, (STALE_SEED -> is_majority(ours, home) : has(ours, node_at[a])));
       polled = only(LISTED) | names(1) | names(2) | names(3) | names(4) }
  od
}

#define may_be_stale (!on(assume_listed_addresses) || (STALE_SEED && home != 0))

proctype reuse(byte a, n) {
  do
  :: d_step { a != LISTED || has(ours, n) || may_be_stale -> node_at[a] = n }
  od
}

init {
  byte a, n;
  atomic {
    for (a : 0 .. NODES - 1) {
      run poll(a);
      for (n : 0 .. NODES - 1) { run reuse(a, n) }
    }
  }
  do
  :: seed = 0
  :: d_step { ours == FIRST_MASTERS && node_at[LISTED] != 2 -> remove(ours, 2) }
  od
}
