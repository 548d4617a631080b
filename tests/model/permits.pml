/* The permits of a semaphore (E7).

   Clients want one of two permits, and the last may move on to the other slot. Or it wants another
   kind of lock, or believes in three permits. There is no clock: an entry may expire unless a live
   attempt or lease has counted it, and commands arrive late, as in lease.pml.

   Bounds. Nodes: 3. Clients: 3. Also: two permits. */

#include "common.pml"

mtype:rule = {
  E7_one_slot,         /* off: each node gives any free slot, so it merely counts to K */
  E7_votes_per_slot,   /* off: votes for the first slot count for the next */
  E7_same_size,        /* off: semaphores with different K share the hash */
  E7_excludes_other_kinds,
  R4_compares_token,   /* off: a release deletes the slot's field, whoever holds it */
  N1_compares_token
};
mtype:goal = { both_permits_held, granted_other_slot };

#ifndef CLIENTS
#define CLIENTS 3
#endif
#ifndef LAST_KIND
#define LAST_KIND same /* or larger, or reader */
#endif

#define N 3
#define ALL 7
#define K 2
#define FREE CLIENTS
#define LAST (CLIENTS - 1)

mtype = { idle, acquiring, held, ended, same, larger, reader };

typedef client_state {
  mtype state = idle;
  byte slot, yes;
  byte tried /* the slots that it has asked for */
};
typedef node_state { byte slot[K + 1] = FREE }; /* the last is for a third permit, or a reader */
client_state client[CLIENTS];
node_state node[N];
byte holders;

#define me client[c]
#define is_odd(d) (d == LAST && LAST_KIND != same)
#define shares_slot(d) (d != c && has(holders, d) && client[d].slot == me.slot)

inline attempt(s) {
  me.state = acquiring;
  me.slot = s;
  add(me.tried, s);
  me.yes = (on(E7_votes_per_slot) -> 0 : me.yes)
}

/* The slots are alike, so the first client may as well ask for the first. */
#define may_try(s) ((me.state == idle || me.state == acquiring && c == LAST) && \
                    !has(me.tried, s) && is_odd(c) == (s == K) && (c > 0 || s == 0))

proctype lease(byte c) {
  do
  :: d_step { may_try(0) -> attempt(0) }
  :: d_step { may_try(1) -> attempt(1) }
  :: d_step { may_try(K) -> attempt(K) }
  :: d_step { me.state == acquiring && is_majority(me.yes, ALL) ->
       me.state = held;
       add(holders, c);
       require(exclusion, size(holders) <= (is_odd(LAST) && has(holders, LAST) -> 1 : K));
       require(exclusion, !shares_slot(0) && !shares_slot(1) && !shares_slot(LAST) ||
                          !on(E7_one_slot));
       reach(both_permits_held, size(holders) == K);
       reach(granted_other_slot, me.tried == 3) }
  /* One release is enough to show what a late one can do. */
  :: d_step { me.state == held && c == 0 -> me.state = ended; me.yes = 0; remove(holders, c) }
  od
}

#define field node[n].slot[s]
#define has_other_mode (s == K -> node[n].slot[0] != FREE || node[n].slot[1] != FREE \
                                : node[n].slot[K] != FREE)
#define checks_mode on((LAST_KIND == larger -> E7_same_size : E7_excludes_other_kinds))
#define is_free (field == FREE && !(has_other_mode && checks_mode))
#define is_mine (s == me.slot || !on(E7_one_slot) && s < K && !is_odd(c))

proctype link(byte c, n, s) {
  do
  :: d_step { me.state == acquiring && is_mine && (is_free || field == c) ->
       field = c; add(me.yes, n) }
  /* A refill, or an acquire that arrives late. */
  :: d_step { has(me.tried, s) && is_free -> field = c }
  :: d_step { me.state == held && is_mine &&
              (field == c || field != FREE && !on(N1_compares_token)) ->
       add(me.yes, n) }
  /* A renewal has succeeded without this node. */
  :: d_step { me.state == held && is_majority(me.yes & ~only(n), ALL) -> remove(me.yes, n) }
  /* A release, or expiry. */
  :: d_step { field == c && !(is_mine && has(me.yes, n)) -> field = FREE }
  :: d_step { me.state == ended && is_mine && !on(R4_compares_token) -> field = FREE }
  od
}

init {
  byte c, n, s;
  atomic {
    for (c : 0 .. CLIENTS - 1) {
      run lease(c);
      for (n : 0 .. N - 1) {
        for (s : 0 .. K) { if :: is_odd(c) == (s == K) -> run link(c, n, s) :: else fi }
      }
    }
  }
}
