/* What a lost lease does with its remaining keys (R5).

   A holder has a set of two resources, through two leases of one owner. Nodes restart empty, and are
   then guarded. The holder may find at any time that no quorum has a resource. Its work goes on
   until the last valid_until that it saw, or until it has released both leases.

   Bounds. Nodes: 3. Clients: 2. Also: a TTL of 3 ticks; two restarts. */

#include "common.pml"

mtype:rule = {
  R5_keeps_keys,         /* off: a lost lease is released right after its stop signal */
  R5_set_keeps_all,      /* off: only the lost resource of a set keeps its keys */
  R5_last_lease_releases /* off: the first release of an owner's lost leases deletes the keys */
};
mtype:goal = { rival_follows_lost_release, rival_follows_expiry };

#define TTL 3
#define ALL 7

byte keys[2];  /* for each resource, the nodes that have the holder's key */
byte key_left = TTL, valid_left = TTL;
byte leases = 2;
byte lost;     /* the resources that the holder has found lost */
byte guard_left[3], restarts;

#define guarded ((guard_left[0] > 0) + 2 * (guard_left[1] > 0) + 4 * (guard_left[2] > 0))
#define is_working (valid_left > 0 && leases > 0)
#define releases(r) (!is_working || lost && (!on(R5_keeps_keys) || \
                     !has(lost, r) && !on(R5_set_keeps_all) || \
                     leases < 2 && !on(R5_last_lease_releases)))

proctype resource(byte r) {
  do
  :: d_step { !is_majority(keys[r], ALL) -> add(lost, r) }
  :: d_step { releases(r) -> keys[r] = 0 }
  :: d_step { is_majority(ALL & ~keys[r] & ~guarded, ALL) -> /* a rival is granted */
       require(no_early_rival, !is_working);
       reach(rival_follows_lost_release, lost && valid_left > 0);
       reach(rival_follows_expiry, lost && leases > 0) }
  od
}

proctype node(byte n) {
  do
  :: d_step { restarts < 2 -> restarts++; remove(keys[0], n); remove(keys[1], n); guard_left[n] = TTL }
  /* A refill, which a guarded node gets too. */
  :: d_step { !lost && is_working -> add(keys[0], n); add(keys[1], n) }
  od
}

init {
  atomic {
    if :: keys[0] = 3 :: keys[0] = ALL fi;
    if :: keys[1] = 3 :: keys[1] = 6 :: keys[1] = ALL fi;
    run resource(0); run resource(1); run node(0); run node(1); run node(2)
  }
  do
  :: d_step { leases > 0 -> leases-- }
  :: d_step { !lost && is_working && is_majority(keys[0], ALL) && is_majority(keys[1], ALL) ->
       valid_left = TTL; key_left = TTL }
  :: d_step {
       lessen(valid_left, 1); lessen(key_left, 1);
       lessen(guard_left[0], 1); lessen(guard_left[1], 1); lessen(guard_left[2], 1);
       if :: key_left == 0 -> keys[0] = 0; keys[1] = 0 :: else fi }
  od
}
