/* The fences that entries inherit, with low hints and a lost counter (E4, F1).

   Any two quorums share a node, so the model has just that node. A grant that counts it must exceed
   every earlier conflicting grant that counted it. The other nodes may return any fence, and are
   assumed to keep this order for their own grants, and exclusion.

   There is no clock. A guard outlasts F1's 7 s, so afterwards only a fence above every lost counter
   can be recent. An attempt may have a low hint, be paused for any time, or die at any step.

   The promise covers only a writer whose owner name, if any, no other acquire has used. With
   PROMISE_ONLY, only those are checked, and other leases may get any fence. Without it, all leases
   are checked. That holds only for an empty restart without FORGOTTEN_VOTES.

   Bounds. Nodes: 1 of any number. Clients: 3 or 4, with one attempt each. Also: fences up to 3; two
   owners; one loss. */

#include "common.pml"

mtype:rule = {
  E4_draw_is_recent,        /* off: every fence that an acquire draws is published */
  E4_raise_is_recent,       /* off: every raise publishes */
  E4_raise_publishes,       /* off: a raise only moves a fence that is published already */
  E4_reader_beside_writer,  /* off: a reader's refill publishes although a writer is there */
  F1_corrects_hint,
  assume_no_write_between,
  assume_new_owner_name,
  assume_failed_acquires_count
};
mtype:goal = { old_fence_shared, corrected_fence_shared, granted_after_loss,
               outdated_fence_inherited };

/* The kinds of client. All OWNED ones have the same owner. */
#define PLAIN 0
#define READER 1
#define OWNED_WRITER 2
#define OWNED_READER 3
#define ANY 4        /* of those above */
#define NEW_OWNER 5  /* a writer with an owner of its own */

/* The kinds of loss. */
#define EMPTY_RESTART 0
#define SNAPSHOT 1 /* the node restarts with any earlier state */
#define NEW_LIST 2 /* after two changes of the node list, an earlier quorum may share no node */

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
#ifndef FOURTH
#define FOURTH ANY
#endif
#ifndef AT_ONCE
#define AT_ONCE 0 /* 0: an attempt begins only when the one before is decided */
#endif
#ifndef LOSS
#define LOSS EMPTY_RESTART
#endif
#ifndef FORGOTTEN_VOTES
#define FORGOTTEN_VOTES 0 /* an attempt may win with a vote that the node has forgotten */
#endif
#ifndef PROMISE_ONLY
#define PROMISE_ONLY 0
#endif
#ifndef FENCE_MAX
#define FENCE_MAX 3 /* bounds the search: no counter is raised above it */
#endif

mtype = { idle, acquiring, held, ended };

typedef client_state {
  mtype state = idle;
  byte fence
};
client_state client[CLIENTS];

/* Sets of clients. */
byte writers, plain, owned, holders, granted;
byte counted;   /* their grants counted this node */
byte voted;     /* the node has said yes to their attempts */
byte accepted;  /* and has returned their current fence */
byte low;       /* their attempts have sent a low hint, and have yet to correct it */
byte overdue;   /* their attempts began before the loss, and so exceed G8 after the guard */
byte cut_off;   /* they ended before the loss, and their commands died with the server */
byte corrected; /* only for a goal: their raise published the fence */

/* The node. */
byte live; /* the clients with an entry */
byte counter;
byte shared; /* the fence in the field `!`, or 0 */
byte lost;   /* the counter that it has lost */
bool is_guarded;

#define me client[c]
#define others (only(CLIENTS) - 1 - only(c))
#define is_plain has(plain, c)
#define strangers (has(owned, c) -> others & ~owned : others)
#define conflicts (has(writers, c) -> strangers : strangers & writers)

/* ---- The scripts ---- */

#define may_be_recent(fence) (is_guarded || fence > lost)
#define is_admitted (!has(cut_off, c) && (has(live, c) || (live & conflicts) == 0))
#define inheritable (is_plain || has(writers, c) && !(live & writers & others) -> 0 : shared)
#define inherits (inheritable > 0 && shared == counter)
#define now (lost + 1)

inline on_number() {
  if
  :: has(voted, c) -> me.fence = max(me.fence, counter); put(accepted, c, me.fence == counter)
  :: else
  fi
}

/* A command may be so late that its fence is not recent, whatever its value. */
inline acquire(hint, is_late) {
  if
  :: inherits
  :: else ->
     counter = max(counter + 1, hint);
     shared = (!is_plain && (may_be_recent(counter) && !is_late || !on(E4_draw_is_recent)) ->
               counter : 0)
  fi;
  add(live, c);
  put(voted, c, me.state == acquiring);
  put(low, c, me.state == acquiring && hint < now);
  on_number()
}

#define is_owned_reader has(owned & ~writers, c)
#define is_beside_writer (is_owned_reader && (live & writers) && on(E4_reader_beside_writer))

inline refill() {
  shared = (!is_plain && me.fence >= counter + is_owned_reader && !is_beside_writer -> me.fence
                                                                                    : inheritable);
  counter = max(counter, me.fence);
  add(live, c)
}

/* A raise, or a renewal. */
inline renew(is_late) {
  if
  :: !is_plain && me.fence > counter &&
     (shared > 0 && shared == counter ||
      on(E4_raise_publishes) && (may_be_recent(me.fence) && !is_late || !on(E4_raise_is_recent))) ->
     put(corrected, c, GOAL == corrected_fence_shared && shared == 0 && has(voted, c));
     shared = me.fence
  :: else
  fi;
  counter = max(counter, me.fence);
  on_number()
}

/* ---- The clients ---- */

/* A reader that joins an owner's read lease gets its fence, although that owner may have written
   since. Only the counter shows that. */
#define is_excused(d) (on(assume_no_write_between) && lost > 0 && !has(writers, c) && \
                       has(owned, d) && (granted & owned & ~writers))
#define is_above(d, set) (d >= CLIENTS || !has((set) & conflicts, d) || \
                          me.fence > client[d].fence || is_excused(d))
#define is_above_all(set) (is_above(0, set) && is_above(1, set) && is_above(2, set) && \
                           is_above(3, set))
#define has_begun(d) (d < CLIENTS && client[d].state != idle)
#define begun (has_begun(0) + 2 * has_begun(1) + 4 * has_begun(2) + 8 * has_begun(3))
#define namesakes (has(owned, c) * (owned & others & \
                                    (on(assume_failed_acquires_count) -> begun : granted)))
#define is_promised (has(writers, c) && (namesakes == 0 || !on(assume_new_owner_name)))
#define is_in_order(set) (PROMISE_ONLY && !is_promised || is_above_all(set))
#define may_win (me.state == acquiring && me.fence > 0 && (holders & conflicts) == 0)
#define is_hint_checked (!has(low, c) || me.fence >= now || !on(F1_corrects_hint))
#define is_in_time (!has(overdue, c) || is_guarded && FORGOTTEN_VOTES)
#define joins_first (c > 0 && has(holders, 0) && me.fence == client[0].fence)

inline leave_attempt(next) {
  me.state = next;
  remove(voted, c); remove(accepted, c); remove(low, c); remove(overdue, c)
}

inline grant() { add(holders, c); add(granted, c); leave_attempt(held) }

proctype lease(byte c) {
  do
  :: d_step { me.state == idle && (c == 0 || client[c - 1].state != idle &&
              (AT_ONCE || client[c - 1].state != acquiring)) ->
       me.state = acquiring }
  /* Another node, the correction of the hint or a set gives a higher fence. */
  :: d_step { me.state == acquiring && me.fence < FENCE_MAX -> me.fence++; remove(accepted, c) }
  :: d_step { may_win && has(accepted, c) && is_hint_checked && is_in_time &&
              is_in_order(granted & ~counted) ->
       require(fence_order, is_in_order(counted));
       reach(outdated_fence_inherited, !is_above_all(counted));
       reach(old_fence_shared, joins_first && me.fence <= lost);
       reach(corrected_fence_shared, joins_first && has(corrected, 0) && !has(corrected, c));
       reach(granted_after_loss, lost > 0 && (counted & conflicts));
       add(counted, c); grant() }
  :: d_step { may_win && is_in_order(granted) -> grant() }
  :: d_step { me.state == acquiring || me.state == held ->
       remove(holders, c); leave_attempt(ended) }
  od
}

#define may_acquire (me.state != idle && !has(live | voted, c) && !is_guarded && \
                     is_admitted && (inherits || counter < FENCE_MAX))
#define may_renew (me.fence > 0 && has(live & ~cut_off, c))
#define is_undecided(d) (d < CLIENTS && (client[d].state == idle || client[d].state == acquiring))
#define is_running (is_undecided(0) || is_undecided(1) || is_undecided(2) || is_undecided(3))

proctype link(byte c) provided (is_running) {
  do
  :: d_step { may_acquire -> acquire(now, false) }
  :: d_step { may_acquire -> acquire(1, false) }
  :: d_step { may_acquire -> acquire(1, true) }
  :: d_step { may_renew -> renew(false) }
  :: d_step { may_renew -> renew(true) }
  :: d_step { has(granted, c) && is_admitted -> refill() }
  /* A release, or expiry. */
  :: d_step { has(live & ~voted, c) ->
       remove(live, c);
       shared = (live == 0 || has(writers, c) && !(live & writers) -> 0 : shared) }
  od
}

#define is_busy(d) (d < CLIENTS && (client[d].state == acquiring || client[d].state == held))
#define is_quiet (!is_busy(0) && !is_busy(1) && !is_busy(2) && !is_busy(3))

/* A proxy may deliver a command to a later process, so PROMISE_ONLY cuts no client off. A change of
   the list loses nothing on this node. But no other node may know the earlier grants, and the
   runbook's wait takes the place of the guard. */
proctype loss() {
  byte c, old_counter, old_shared, old_live;
  if
  :: d_step { LOSS == SNAPSHOT && counter > 0 ->
       old_counter = counter; old_shared = shared; old_live = live }
  :: LOSS != SNAPSHOT
  fi;
  if
  :: d_step { LOSS != NEW_LIST && counter > 0 && counter < FENCE_MAX ->
       for (c : 0 .. CLIENTS - 1) {
         put(overdue, c, me.state == acquiring);
         put(cut_off, c, me.state == ended && !PROMISE_ONLY)
       }
       lost = counter; counter = old_counter; shared = old_shared; live = old_live;
       c = 0; old_counter = 0; old_shared = 0; old_live = 0;
       is_guarded = true }
  :: d_step { LOSS == NEW_LIST && granted && is_quiet ->
       for (c : 0 .. CLIENTS - 1) { lost = max(lost, has(granted, c) * me.fence) }
       c = 0;
       counted = granted;
       is_guarded = true }
  fi;
  is_guarded = false
}

inline choose_kind(wanted) {
  select(kind : PLAIN .. OWNED_READER);
  kind = (wanted == ANY -> kind : wanted);
  put(writers, k, kind != READER && kind != OWNED_READER);
  put(plain, k, kind == PLAIN);
  put(owned, k, kind == OWNED_WRITER || kind == OWNED_READER);
  run lease(k); run link(k);
  kind = 0;
  k++
}

init {
  byte k, kind;
  atomic {
    choose_kind(FIRST);
    choose_kind(SECOND);
    choose_kind(THIRD);
    if :: CLIENTS == 4 -> choose_kind(FOURTH) :: else fi;
    run loss()
  }
}
