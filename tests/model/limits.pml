/* A TTL limit in the node list, and the rollouts that change it (D11).

   There is one node, so each wrong vote is a second holder. Both clients start without a limit,
   lower it to SHORT, and may raise it again. detection.pml shows that they notice each loss.

   Bounds. Nodes: 1. Clients: 2. Also: limits of 1 and 3 ticks; TTLs of up to 4. */

#include "common.pml"

mtype:rule = {
  D11_refuses_longer_ttl,
  D11_guard_is_limit,        /* off: a guard lasts for the client's own max_ttl */
  D11_limit_from_list,       /* off: clients read it from the node, which may have an old copy */
  D11_guards_empty_server,
  assume_long_ttls_ended,    /* max_ttl is lowered only when all leases with a TTL above LONG have ended */
  assume_max_ttl_first,      /* a limit is lowered only when all clients have that max_ttl */
  assume_old_limit_waited,   /* and their longer leases have ended */
  assume_lists_raised_first  /* a longer TTL is used only when all clients have the higher limit */
};
mtype:goal = { granted_after_short_guard, long_lease_after_raise };

#define SHORT 1
#define LONG 3
#define FREE 2
#ifndef FIRST_TTL
#define FIRST_TTL LONG /* all clients' TTL and max_ttl at first; LONG is the default guard */
#endif

byte key = FREE, key_left;
byte age = FIRST_TTL;     /* since the last loss, up to FIRST_TTL */
byte stored_limit = LONG; /* only for D11_limit_from_list */
bool is_raising;
bool holds_long[2]; /* the client's lease has a TTL above LONG */
byte limit[2] = LONG, max_ttl[2] = FIRST_TTL, ttl[2] = FIRST_TTL, valid_left[2];

#define c _pid
#define is_ready(n) ((max_ttl[n] == SHORT || !on(assume_max_ttl_first)) && \
                     (valid_left[n] == 0 || !on(assume_old_limit_waited)))
#define own_limit (limit[c] == LONG -> max(LONG, max_ttl[c]) : limit[c])
#define guard (!on(D11_guard_is_limit) -> max_ttl[c] : \
               (on(D11_limit_from_list) -> own_limit : stored_limit))
#define longest min(ttl[c], (on(D11_refuses_longer_ttl) -> min(max_ttl[c], own_limit) : max_ttl[c]))
#define is_covered(n) (ttl[n] <= LONG && !holds_long[n] || !on(assume_long_ttls_ended))
#define may_lengthen (limit[0] == LONG && limit[1] == LONG || !on(assume_lists_raised_first))

active [2] proctype client() {
  do
  :: d_step { key == FREE && (age >= guard || !on(D11_guards_empty_server)) ->
       key = c; key_left = longest; valid_left[c] = longest; holds_long[c] = longest > LONG;
       require(exclusion, valid_left[1 - c] == 0);
       reach(granted_after_short_guard, age < LONG);
       reach(long_lease_after_raise, is_raising && key_left == LONG) }
  :: d_step { ttl[c] > LONG -> ttl[c] = LONG }
  :: d_step { !is_raising && is_covered(0) && is_covered(1) -> max_ttl[c] = SHORT }
  :: d_step { !is_raising && is_ready(0) && is_ready(1) ->
       limit[c] = SHORT; stored_limit = SHORT }
  :: d_step { limit[0] == SHORT && limit[1] == SHORT && max_ttl[0] == max_ttl[1] ->
       is_raising = true }
  :: d_step { is_raising -> limit[c] = LONG; stored_limit = LONG }
  :: d_step { is_raising && may_lengthen -> max_ttl[c] = LONG }
  :: d_step { is_raising && limit[c] == SHORT && !on(D11_refuses_longer_ttl) -> max_ttl[c] = LONG }
  od
}

active proctype server() {
  do
  :: d_step { key = FREE; key_left = 0; age = 0 }
  :: d_step { is_raising -> key = FREE; key_left = 0; age = 0; stored_limit = SHORT }
  :: d_step {
       lessen(key_left, 1);
       key = (key_left == 0 -> FREE : key);
       age = min(age + 1, FIRST_TTL);
       lessen(valid_left[0], 1); lessen(valid_left[1], 1);
       holds_long[0] = holds_long[0] && valid_left[0] > 0;
       holds_long[1] = holds_long[1] && valid_left[1] > 0 }
  od
}
