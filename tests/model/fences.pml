/* Fences of plain locks, with raises and refills (F1 to F4, S3).

   Clients acquire one after the other or at once, with any hints: their clocks need not agree.
   There is no clock. A key may expire unless a live attempt or lease has counted it, and commands
   arrive late, as in lease.pml.

   Bounds. Nodes: 3. Clients: 2 at once, or 3 in turn. Also: fences up to 6; two lost counters. */

#include "common.pml"

mtype:rule = {
  F1_increments,     /* off: an acquire sets the counter to max(stored, hint) */
  F1_hint,           /* off: hints do not follow the clock */
  F2_quorum_accepts, /* off: the highest value of a quorum is the fence, without a raise */
  F2_highest_value,  /* off: the first value is the fence, and higher ones count for it */
  F2_raise_needs_key,
  F3_never_lowers,
  F3_refill_carries_fence,
  F4_outlives_clock, /* off: a counter is lost before the clock has passed it */
  S3_quorum_accepts  /* off: a set takes another resource's higher fence without a raise */
};
mtype:goal = { granted_after_raise, granted_after_loss, all_granted };

#ifndef CLIENTS
#define CLIENTS 2
#endif
#ifndef AT_ONCE
#define AT_ONCE 1 /* 0: an attempt begins only when the lease before has ended */
#endif
#ifndef LOSSES
#define LOSSES 0 /* how often a node may lose its counter, by a restart or expiry */
#endif
#ifndef SETS
#define SETS 0 /* the first client's fence may come from another resource of its set */
#endif

#define N 3
#define ALL 7
#define FREE CLIENTS
#define FENCE_MAX 6 /* bounds the search: no counter is raised above it */

mtype = { idle, acquiring, held, ended };

typedef client_state {
  mtype state = idle;
  byte hint, fence;
  byte yes;      /* nodes that have the key */
  byte accepted; /* those of them that returned `fence` */
  byte unasked = ALL; /* nodes that have yet to execute the acquire */
  bool was_raised, was_granted
};
client_state client[CLIENTS];
byte key[N] = FREE, counter[N];
byte clock;      /* the lowest hint of a new attempt */
byte last_fence; /* of the latest grant */
byte losses, grants;

#define me client[c]
#define is_undecided(c) (c < CLIENTS && (client[c].state == idle || client[c].state == acquiring))
#define is_running (is_undecided(0) || is_undecided(1) || is_undecided(2))
#define backers (on(F2_quorum_accepts) -> me.accepted : me.yes)

inline begin(ahead) { me.state = acquiring; me.hint = on(F1_hint) * clock + ahead }

inline on_number(number) {
  if
  :: number > me.fence && (on(F2_highest_value) || me.fence == 0) ->
     me.fence = number; me.accepted = only(n)
  :: number == me.fence || number > me.fence && !on(F2_highest_value) && me.fence > 0 ->
     add(me.accepted, n)
  :: else
  fi
}

/* The clients are alike, so they may as well begin in order. */
#define may_begin (me.state == idle && (c == 0 || client[c - 1].state == ended || \
                                        AT_ONCE && client[c - 1].state != idle))

proctype lease(byte c) {
  do
  :: d_step { may_begin -> begin(1) }
  :: d_step { may_begin -> begin(3) }
  :: d_step { me.state == acquiring && is_majority(backers, ALL) ->
       require(fence_order, me.fence > last_fence);
       grants++;
       reach(granted_after_raise, me.was_raised);
       reach(granted_after_loss, grants == 2 && losses == LOSSES);
       reach(all_granted, grants == CLIENTS);
       last_fence = me.fence;
       me.state = held; me.was_granted = true; me.was_raised = false; me.accepted = 0 }
  :: d_step { me.state == acquiring && SETS && c == 0 && is_majority(backers, ALL) &&
              me.fence < FENCE_MAX - 1 ->
       me.fence++;
       me.accepted = (on(S3_quorum_accepts) -> 0 : me.accepted) }
  :: d_step { me.state == acquiring || me.state == held ->
       me.state = ended; me.yes = 0; me.accepted = 0; me.was_raised = false }
  od
}

#define drawn max(counter[n] + on(F1_increments), me.hint)
#define raised (on(F3_never_lowers) -> max(counter[n], me.fence) : me.fence)
#define may_take (key[n] == FREE || key[n] == c)
#define is_counting (me.state == acquiring)

proctype link(byte c, n) provided (is_running) {
  do
  :: d_step { me.state != idle && has(me.unasked, n) && may_take && drawn <= FENCE_MAX ->
       remove(me.unasked, n);
       key[n] = c;
       counter[n] = drawn;
       if :: is_counting -> add(me.yes, n); on_number(counter[n]) :: else fi }
  /* A raise, or a renewal. */
  :: d_step { me.fence > 0 && (key[n] == c || !on(F2_raise_needs_key)) ->
       me.was_raised = is_counting && (me.was_raised || GOAL && counter[n] < me.fence);
       counter[n] = raised;
       if :: is_counting && has(me.yes, n) -> on_number(counter[n]) :: else fi }
  /* A refill. */
  :: d_step { me.was_granted && may_take ->
       key[n] = c;
       counter[n] = (on(F3_refill_carries_fence) -> raised : counter[n]) }
  /* A release, or expiry. */
  :: d_step { key[n] == c && !has(me.yes, n) -> key[n] = FREE }
  od
}

#define is_busy(c) (c < CLIENTS && (client[c].state == acquiring || client[c].state == held))

/* The guard (D3) or the retention (F4) outlasts every attempt and lease, and lets the clock pass
   the lost counter. That wait is part of this step. */
proctype loss(byte n) {
  do
  :: d_step { losses < LOSSES && !is_busy(0) && !is_busy(1) && !is_busy(2) ->
       losses++;
       clock = (on(F4_outlives_clock) -> max(clock, counter[n]) : clock);
       counter[n] = 0;
       key[n] = FREE }
  od
}

init {
  byte c, n;
  atomic {
    /* Earlier attempts that failed have left the counters uneven. */
    if :: skip :: counter[0] = 3 fi;
    for (c : 0 .. CLIENTS - 1) {
      run lease(c);
      for (n : 0 .. N - 1) { run link(c, n) }
    }
    for (n : 0 .. N - 1) { run loss(n) }
  }
}
