/* Readers, writers and owners in one hash, and the fences that they share (E1 to E4, E8).

   Each client makes one attempt. There is no clock: an entry may expire unless a live attempt or
   lease has counted it, and commands arrive late, as in lease.pml. Flags and reservations only
   refuse requests, so they are left out. Every fence is recent; see inheritance.pml.

   Bounds. Nodes: 3. Clients: 3; with fences, 2 at once or 3 in turn. Also: fences up to 3; one
   owner. */

#include "common.pml"

mtype:rule = {
  E1_one_key,                /* off: a plain writer does not see entries */
  E1_never_lowers_ttl,       /* off: the hash expires with any one entry */
  E2_deletes_expired,
  E2_renewal_skips_expired,
  E3_writer_refused,
  E3_reader_refused,
  E3_no_owner_is_another,    /* off: entries without an owner count as one owner's */
  E4_releases_own_field,
  E4_inherits_only_counter,  /* off: an entry inherits a shared fence below the counter */
  E4_writer_inherits_from_writer,
  E4_fence_ends_with_writer,
  E4_low_refill_publishes_nothing,
  E4_owned_reader_refill,    /* it publishes only a fence that raises the counter */
  E8_sample_proves_no_absence /* off: a writer that finds its owner's entry looks no further */
};
mtype:goal = { readers_share, owner_reenters, fence_is_shared, all_granted };

/* The kinds of client. The owner, if any, is the same for all. */
#define PLAIN 0
#define READER 1
#define OWNED_WRITER 2
#define OWNED_READER 3
#define ANY 4

#ifndef CLIENTS
#define CLIENTS 3
#endif
#ifndef FIRST
#define FIRST ANY
#endif
#ifndef SECOND
#define SECOND ANY
#endif
#ifndef THIRD
#define THIRD ANY
#endif
#ifndef FENCED
#define FENCED 0
#endif
#ifndef FENCE_MAX
#define FENCE_MAX 3 /* bounds the search: no counter is raised above it */
#endif
#ifndef STEPS_BACK
#define STEPS_BACK 0 /* expired entries stay in the hash, and a clock may step back */
#endif
#ifndef AT_ONCE
#define AT_ONCE 1 /* 0: an attempt begins only when the one before is decided */
#endif

#define N 3
#define ALL 7

mtype = { idle, acquiring, held, ended };

typedef client_state {
  mtype state = idle;
  byte fence;
  byte yes;     /* nodes whose entry backs the attempt or lease */
  byte accepted /* those of them that returned `fence` */
};
typedef node_state {
  byte live, expired; /* sets of clients */
  byte counter;
  byte shared /* the fence in the field `!`, or 0 */
};
client_state client[CLIENTS];
node_state node[N];
byte writers, owned, holders, granted; /* sets of clients */

#define me client[c]
#define it node[n]
#define others (only(CLIENTS) - 1 - only(c))
#define is_plain (has(writers, c) && !has(owned, c))
#define strangers (has(owned, c) -> others & ~owned : others)
#define conflicts (has(writers, c) -> strangers : strangers & writers)
#define is_above(d) (d >= CLIENTS || !has(granted & conflicts, d) || me.fence > client[d].fence)

proctype lease(byte c) {
  do
  :: d_step { me.state == idle && (c == 0 || client[c - 1].state != idle &&
              (AT_ONCE || client[c - 1].state != acquiring)) ->
       me.state = acquiring }
  :: d_step { me.state == acquiring && is_majority((FENCED -> me.accepted : me.yes), ALL) ->
       require(exclusion, (holders & conflicts) == 0);
       require(fence_order, !FENCED || is_above(0) && is_above(1) && is_above(2));
       reach(readers_share, (holders & ~writers) && !has(writers, c));
       reach(owner_reenters, (holders & writers) && has(writers, c));
       reach(fence_is_shared, c == 1 && has(holders, 0) && me.fence == client[0].fence);
       reach(all_granted, granted == others);
       add(holders, c); add(granted, c);
       me.state = held; me.accepted = 0;
       /* Fences are settled at the grant, and an ended lease allows all that a held one does. */
       if :: FENCED && !GOAL -> remove(holders, c); me.state = ended; me.yes = 0 :: else fi }
  :: d_step { me.state == acquiring || me.state == held ->
       remove(holders, c);
       me.state = ended; me.yes = 0; me.accepted = 0 }
  od
}

/* ---- The scripts ---- */

#define seen_strangers (has(owned, c) || on(E3_no_owner_is_another) -> strangers : others & owned)
#define overlooks (is_plain && !on(E1_one_key) || has(writers & owned, c) && \
                   (it.live & owned & others) && !on(E8_sample_proves_no_absence))
#define obstacles (has(writers, c) -> on(E3_writer_refused) * seen_strangers \
                                    : on(E3_reader_refused) * (seen_strangers & writers))
#define is_admitted (has(it.live, c) || (it.live & obstacles) == 0 || overlooks)
#define inheritable (is_plain || has(writers, c) && !(it.live & writers & others) && \
                     on(E4_writer_inherits_from_writer) -> 0 : it.shared)
#define inherits (inheritable > 0 && (it.shared == it.counter || !on(E4_inherits_only_counter)))
#define is_beside_writer (!has(writers, c) && (it.live & writers))
#define least_published (it.counter + (has(owned & ~writers, c) && on(E4_owned_reader_refill)))

inline add_entry() {
  it.expired = (on(E2_deletes_expired) -> 0 : it.expired & others);
  add(it.live, c)
}

inline delete_entry() {
  remove(it.live, c);
  if
  :: it.live == 0 || has(writers, c) && !(it.live & writers) && on(E4_fence_ends_with_writer) ->
     it.shared = 0
  :: else
  fi
}

inline on_number(number) {
  if
  :: me.state == acquiring && number > me.fence -> me.fence = number; me.accepted = only(n)
  :: me.state == acquiring && number == me.fence -> add(me.accepted, n)
  :: else
  fi
}

inline acquire() {
  if
  :: FENCED && inherits -> on_number(it.shared)
  :: FENCED && !inherits ->
     it.counter++;
     it.shared = (is_plain -> 0 : it.counter);
     on_number(it.counter)
  :: else
  fi;
  add_entry();
  put(me.yes, n, me.state == acquiring || has(me.yes, n))
}

inline refill() {
  if
  :: FENCED && !is_plain &&
     (me.fence >= least_published && !is_beside_writer || !on(E4_low_refill_publishes_nothing)) ->
     it.shared = max(it.counter, me.fence)
  :: else -> it.shared = inheritable
  fi;
  it.counter = max(it.counter, me.fence);
  add_entry()
}

inline renew() {
  remove(it.expired, c);
  add(it.live, c);
  it.shared = (!is_plain && me.fence > it.counter -> me.fence : it.shared);
  it.counter = max(it.counter, me.fence);
  if
  :: me.state == held -> add(me.yes, n)
  :: me.state == acquiring && has(me.yes, n) -> on_number(it.counter)
  :: else
  fi
}

#define is_renewable (has(it.live, c) || has(it.expired, c) && !on(E2_renewal_skips_expired))

#define is_undecided(d) (d < CLIENTS && (client[d].state == idle || client[d].state == acquiring))
#define is_running (is_undecided(0) || is_undecided(1) || is_undecided(2))

proctype link(byte c, n) provided (is_running) {
  do
  :: d_step { me.state != idle && !has(me.yes, n) && is_admitted &&
              (inherits || it.counter < FENCE_MAX) ->
       acquire() }
  :: d_step { has(granted, c) && is_admitted -> refill() }
  :: d_step { (has(granted, c) || me.fence > 0) && is_renewable -> renew() }
  /* A renewal has succeeded without this node. */
  :: d_step { me.state == held && is_majority(me.yes & ~only(n), ALL) -> remove(me.yes, n) }

  :: d_step { me.state == ended && has(it.live, c) ->
       it.live = (on(E4_releases_own_field) -> it.live : 0);
       delete_entry() }
  :: d_step { has(it.live, c) && !has(me.yes, n) ->
       it.live = (on(E1_never_lowers_ttl) -> it.live : 0);
       put(it.expired, c, STEPS_BACK && !is_plain);
       delete_entry() }
  :: d_step { has(it.expired, c) -> remove(it.expired, c); add(it.live, c) }
  od
}

inline choose_kind(wanted) {
  select(kind : PLAIN .. OWNED_READER);
  kind = (wanted == ANY -> kind : wanted);
  put(writers, k, kind == PLAIN || kind == OWNED_WRITER);
  put(owned, k, kind >= OWNED_WRITER);
  run lease(k); run link(k, 0); run link(k, 1);
  /* The nodes are alike, so the last client in a sequence may as well win the first two. */
  if :: AT_ONCE || k < CLIENTS - 1 -> run link(k, 2) :: else fi;
  kind = 0;
  k++
}

init {
  byte k, kind;
  atomic {
    choose_kind(FIRST);
    choose_kind(SECOND);
    if :: CLIENTS == 3 -> choose_kind(THIRD) :: else fi
  }
}
