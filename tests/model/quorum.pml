/* Whether any two quorums share a server (G1, D1, D2, D9).

   Each of two clients makes one attempt. Time and faults play no part here; guards.pml combines
   them with node lists that differ.

   Bounds. Nodes: 2 to 5. Clients: 2. Also: one duplicate address, one reconnect and one replica. */

#include "common.pml"

mtype:rule = {
  G1_majority,          /* off: half of the nodes are enough */
  G1_fixed_quorum,      /* off: unreachable nodes lower the quorum */
  D1_one_vote,          /* off: a server votes once for each of its addresses */
  D1_not_asked_again,   /* off: a round asks a node again after its reconnect */
  D2_no_replica_vote,
  D9_lists_differ_by_one /* off: the second client has replaced a node in its list */
};
mtype:goal = { granted_with_longer_list, granted_with_shorter_list };

#ifndef N
#define N 4 /* the length of the longer list, at most 5 */
#endif

#define FREE 2
#define ALIAS 1 /* this address may lead to server 0 */

byte list[2];
byte key[N] = FREE;
bool has_alias[2]; /* clients may resolve an address differently */
bool was_cut_off[2]; /* address 0 led to another server when the round began, and then reconnects */
bool is_replica;   /* of server 0 */
byte yes[2], unreachable[2];
bool is_held[2];

#define server(n) (has_alias[c] && n == ALIAS -> 0 : n)
#define counted(c) (on(G1_fixed_quorum) -> list[c] : list[c] & ~unreachable[c])
#define has_quorum(c) (2 * size(yes[c]) + !on(G1_majority) > size(counted(c)))
#define is_known_duplicate(n) (server(n) != n && !was_cut_off[c])
#define may_vote(n) ((!is_known_duplicate(n) || !on(D1_one_vote)) && \
                     (n != 0 || !was_cut_off[c] || !on(D1_not_asked_again)) && \
                     (server(n) != 0 || !is_replica || !on(D2_no_replica_vote)))

proctype link(byte c, n) {
  if
  :: d_step { may_vote(n) && key[server(n)] != 1 - c -> key[server(n)] = c; add(yes[c], n) }
  :: d_step { !on(G1_fixed_quorum) -> add(unreachable[c], n) }
  fi
}

proctype client(byte c) {
  d_step {
    has_quorum(c) ->
    is_held[c] = true;
    require(exclusion, !is_held[1 - c]);
    reach(granted_with_longer_list, list[c] > list[1 - c]);
    reach(granted_with_shorter_list, list[c] < list[1 - c])
  }
}

/* Replication overwrites a replica's keys. */
proctype replication() {
  do
  :: d_step { is_replica -> key[0] = FREE }
  od
}

init {
  byte n;
  atomic {
    list[0] = only(N) - 1;
    list[1] = list[0];
    if
    :: skip
    :: remove(list[1], N - 1)
    :: !on(D9_lists_differ_by_one) -> remove(list[0], N - 2); remove(list[1], N - 1)
    fi;
    if :: skip :: has_alias[0] = true fi;
    if :: skip :: has_alias[1] = true fi;
    if :: skip :: was_cut_off[0] = true fi;
    if :: skip :: is_replica = true fi;
    run client(0); run client(1); run replication();
    for (n : 0 .. N - 1) {
      if :: has(list[0], n) -> run link(0, n) :: else fi;
      if :: has(list[1], n) -> run link(1, n) :: else fi
    }
  }
}
