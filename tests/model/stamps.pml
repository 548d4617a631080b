/* A running server that loses keys, and how clients find out (D10).

   There is one node, so each wrong vote is a second holder. Each step of a client is one command,
   and a client may pause anywhere. A client may end at any time, and a new one takes its place.
   kept_keys.pml has the renewals.

   Bounds. Nodes: 1. Clients: 2 at a time. Also: a TTL and a guard of 2 ticks; a review that lasts
   for 1 tick; up to two events. */

#include "common.pml"

mtype:rule = {
  D10_guard,
  D10_stamp_follows_vote,   /* off: the stamp is read before the vote */
  D10_count_follows_vote,
  D10_compares_count,
  D10_from_send,            /* off: the guard must only be over when the check ends */
  D10_time_at_execution,    /* off: a new stamp has the time of the client's read */
  D10_reviews,              /* off: only the setup reads the policy */
  D10_hidden_count_no_vote,
  D10_trace_first,          /* off: a client votes before it has loaded the trace */
  D10_probe_follows_stamp,  /* off: one probe, before the candidate is read */
  D10_only_noscript,        /* off: a denied probe counts as a missing trace */
  D10_needs_script_load,    /* off: a client that cannot load the trace backdates too */
  D10_no_trace_by_eval,     /* off: such a client sends the trace by EVAL, which may be evicted */
  D10_counts_script_flush,
  D10_same_candidate,
  D10_unique_candidate,     /* off: the stamps of one millisecond are equal */
  D10_backdates_once,       /* off: a client backdates again after a reconnect */
  D10_zero_only_unevicted,  /* off: a voter's missing stamp always starts at 0 */
  assume_count_not_reset,
  assume_script_flush_counted,
  assume_trace_loadable,
  assume_policy_known,
  assume_no_old_client,
  assume_no_durable_restart,
  assume_no_swap_back
};
mtype:goal = { first_lock_at_once, granted_after_loss, no_pause_after_restart };

#ifndef EVENTS
#define EVENTS 1
#endif
#ifndef FLUSHES
#define FLUSHES 0
#endif
#ifndef EVICTS
#define EVICTS 0 /* 1: from the start; 2: once it is turned on */
#endif
#ifndef HIDES_COUNT
#define HIDES_COUNT 0
#endif
#ifndef SCRIPT_FLUSHES
#define SCRIPT_FLUSHES 0 /* 2: INFO does not count them, and no client ends */
#endif
#ifndef RESTARTS
#define RESTARTS 0 /* with the stamp, without it, or of a durable node */
#endif
#ifndef NO_PROBE
#define NO_PROBE 0 /* the set of clients without EVALSHA */
#endif
#ifndef NO_LOAD
#define NO_LOAD 0 /* the set of clients without SCRIPT LOAD */
#endif
#ifndef MARKER
#define MARKER 0 /* 1: the node is a voter of a Sentinel group or a cluster */
#endif

#define TTL 2
#define OLD (2 * TTL) /* no vote that can still win was sent during such a stamp's guard */
#define REVIEW 1
#define FREE 2

mtype = { absent, loaded, by_eval };
mtype = { look, propose, read_candidate, probe, count_flushes, backdate, load,
          ready, vote, read_count, read_stamp, judge, renew_stamp };

byte key = FREE, key_left;
bool has_stamp, is_candidate, has_swapped_stamp;
byte stamp_age, stamp_count;
mtype the_trace = absent;
bool shows_script_flush, can_evict = (EVICTS == 1);
byte evicted, evicts_since = (EVICTS == 1) * (REVIEW + TTL + 1);
byte young_left, restarted_left, events, losses;
bool has_ticked;

typedef client_state {
  mtype at = look;
  bool was_set_up, may_backdate, reads_count, is_review;
  /* The stamp is the one that the client has read, or that one has been replaced in this tick. */
  bool sees_same, saw_this_tick;
  bool saw_stamp;
  byte saw_age, saw_count, count;
  byte review_left, round_left, valid_left
};
client_state client[2];

#define c _pid
#define me client[c]
#define may_load (!has(NO_LOAD, c))
#define seems_unused (has(NO_PROBE, c) -> !on(D10_only_noscript) : the_trace == absent)
#define is_current (has_stamp && (HIDES_COUNT || stamp_count == evicted))

inline replace_stamp(age, evictions, candidate) {
  has_stamp = true; stamp_age = age; stamp_count = evictions; is_candidate = candidate;
  client[0].sees_same = !on(D10_unique_candidate) && (age) == 0 && client[0].saw_this_tick;
  client[1].sees_same = !on(D10_unique_candidate) && (age) == 0 && client[1].saw_this_tick
}

inline delete_stamp() {
  has_stamp = false; stamp_age = 0; stamp_count = 0; is_candidate = false;
  client[0].sees_same = false; client[1].sees_same = false
}

inline look_at_stamp() {
  me.saw_stamp = has_stamp || MARKER;
  me.saw_age = (has_stamp -> stamp_age : OLD);
  me.saw_count = (has_stamp -> stamp_count : (on(D10_zero_only_unevicted) -> 0 : evicted))
}

inline forget_reads() {
  me.saw_stamp = false; me.saw_age = 0; me.saw_count = 0; me.round_left = 0;
  me.is_review = false; me.may_backdate = false; me.sees_same = false; me.saw_this_tick = false
}

inline end_setup() {
  forget_reads();
  me.at = ready; me.was_set_up = true;
  me.reads_count = can_evict; me.count = evicted; me.review_left = REVIEW + 1
}

inline read_info() {
  me.count = (me.reads_count || me.is_review -> evicted : me.count);
  if
  :: me.is_review ->
     me.reads_count = can_evict; me.review_left = max(me.round_left + REVIEW + 1, TTL) - TTL
  :: else
  fi
}

inline grant() {
  require(exclusion, client[1 - c].valid_left == 0);
  reach(first_lock_at_once, !has_ticked);
  reach(granted_after_loss, losses > 0);
  reach(no_pause_after_restart, events > 0 && losses == 0 && !has_ticked);
  me.valid_left = me.round_left
}

#define waited (on(D10_from_send) * (TTL - me.round_left))
#define saw_current (me.saw_stamp && \
                     (HIDES_COUNT || !on(D10_compares_count) || me.saw_count == me.count))
#define passes (saw_current && (me.saw_age >= TTL + waited || !on(D10_guard)) && \
                !(HIDES_COUNT && me.reads_count && on(D10_hidden_count_no_vote)))
#define may_vote (key == FREE && young_left == 0 && \
                  (may_load || the_trace != absent || NO_LOAD == 3 || !on(assume_trace_loadable)))

active [2] proctype lock_client() {
  do
  /* The setup, as in stamp_setup.cc. */
  :: d_step { me.at == look && (MARKER || !has(NO_PROBE, c) && the_trace != absent) -> end_setup() }
  :: d_step { me.at == look && !MARKER && (has(NO_PROBE, c) || the_trace == absent) ->
       me.may_backdate = seems_unused && (may_load || !on(D10_needs_script_load)) &&
                         !(me.was_set_up && on(D10_backdates_once));
       me.at = (me.may_backdate -> propose : load) }
  :: d_step { me.at == propose ->
       if :: !is_current -> replace_stamp(0, evicted, true) :: else fi;
       me.at = read_candidate }
  :: d_step { me.at == read_candidate ->
       me.sees_same = is_candidate; me.saw_this_tick = is_candidate && stamp_age == 0;
       me.at = probe }
  :: d_step { me.at == probe ->
       me.may_backdate = seems_unused || !on(D10_probe_follows_stamp);
       me.at = count_flushes }
  :: d_step { me.at == count_flushes ->
       me.may_backdate = me.may_backdate && !(shows_script_flush && on(D10_counts_script_flush));
       me.at = backdate }
  :: d_step { me.at == backdate ->
       if
       :: me.may_backdate && has_stamp && (me.sees_same || !on(D10_same_candidate)) ->
          replace_stamp(OLD, stamp_count, false)
       :: else
       fi;
       me.at = load }
  :: d_step { me.at == load ->
       if
       :: the_trace == absent && may_load && on(D10_trace_first) -> the_trace = loaded
       :: the_trace == absent && !may_load && !on(D10_no_trace_by_eval) -> the_trace = by_eval
       :: else
       fi;
       end_setup() }

  /* A vote and its check, as in stamp_checker.cc. */
  :: d_step { me.at == ready && me.valid_left == 0 ->
       me.round_left = TTL;
       me.is_review = me.review_left == 0 && on(D10_reviews);
       if :: !on(D10_count_follows_vote) -> read_info() :: else fi;
       if :: !on(D10_stamp_follows_vote) -> look_at_stamp() :: else fi;
       me.at = vote }
  :: d_step { me.at == vote && me.round_left > 0 && may_vote ->
       key = c; key_left = TTL; me.at = read_count }
  :: d_step { me.at == vote -> me.round_left = 0; me.at = read_count }
  :: d_step { me.at == read_count ->
       if :: on(D10_count_follows_vote) -> read_info() :: else fi;
       me.at = read_stamp }
  :: d_step { me.at == read_stamp ->
       if :: on(D10_stamp_follows_vote) -> look_at_stamp() :: else fi;
       me.at = judge }
  :: d_step { me.at == judge ->
       if
       :: me.round_left > 0 && (passes || c == 1 && !on(assume_no_old_client)) -> grant()
       :: else -> if :: key == c -> key = FREE; key_left = 0 :: else fi
       fi;
       me.at = (saw_current -> ready : renew_stamp);
       forget_reads() }
  /* The script may run late. It is safe even if it replaces a stamp that the client has not read. */
  :: d_step { me.at == renew_stamp -> replace_stamp(me.saw_age, me.count, false); me.at = ready }

  :: d_step { me.at == ready && !MARKER -> me.at = look }
  :: d_step { me.at != look && me.valid_left == 0 && SCRIPT_FLUSHES != 2 ->
       forget_reads(); me.at = look; me.was_set_up = false }
  od
}

inline lose_lock() { key = FREE; key_left = 0; losses = 1 }

inline restart() {
  events++;
  the_trace = absent; shows_script_flush = false; evicted = 0;
  for (i : 0 .. 1) {
    client[i].at = look; client[i].was_set_up = false; client[i].round_left = 0;
    client[i].sees_same = false; client[i].saw_this_tick = false
  }
  i = 0
}

#define is_known (evicts_since > REVIEW + TTL || !on(assume_policy_known))
#define is_held (client[0].valid_left > 0 || client[1].valid_left > 0)
#define may_lose (events < EVENTS && \
                  !(restarted_left > 0 && the_trace == absent && on(assume_no_durable_restart)))
#define has_set_up_all (client[0].was_set_up && client[1].was_set_up)

active proctype server() {
  byte i;
  do
  :: d_step { may_lose && FLUSHES ->
       events++; lose_lock(); has_swapped_stamp = has_stamp && stamp_age == OLD; delete_stamp() }
  :: d_step { events < EVENTS && has_swapped_stamp && !on(assume_no_swap_back) ->
       events++; lose_lock(); replace_stamp(OLD, evicted, false) }
  :: d_step { may_lose && can_evict && is_known -> events++; evicted++; lose_lock() }
  :: d_step { may_lose && can_evict && is_known ->
       events++; evicted++; lose_lock(); delete_stamp() }
  :: d_step { EVICTS == 2 && evicts_since == 0 -> can_evict = true }
  :: d_step { EVICTS == 2 && evicted > 0 -> can_evict = false }
  :: d_step { events < EVENTS && evicted > 0 && !on(assume_count_not_reset) ->
       events++; evicted = 0 }
  :: d_step { events < EVENTS && SCRIPT_FLUSHES && (SCRIPT_FLUSHES == 1 || has_set_up_all) ->
       events++; the_trace = absent;
       shows_script_flush = SCRIPT_FLUSHES == 1 && on(assume_script_flush_counted) }
  /* A third client renews the stamp, or proposes one. */
  :: d_step { !is_current -> replace_stamp(0, evicted, the_trace == absent) }
  :: d_step { the_trace == by_eval -> the_trace = absent }
  :: d_step { events < EVENTS && RESTARTS -> restart(); lose_lock(); young_left = TTL }
  :: d_step { events < EVENTS && RESTARTS ->
       restart(); lose_lock(); delete_stamp(); young_left = TTL }
  :: d_step { events < EVENTS && RESTARTS && !(losses && is_held && on(assume_no_durable_restart)) ->
       restart(); restarted_left = TTL }
  :: d_step {
       has_ticked = true;
       lessen(key_left, 1);
       key = (key_left == 0 -> FREE : key);
       stamp_age = min(stamp_age + has_stamp, OLD);
       evicts_since = min(evicts_since + can_evict, REVIEW + TTL + 1);
       lessen(young_left, 1);
       lessen(restarted_left, 1);
       for (i : 0 .. 1) {
         lessen(client[i].review_left, 1);
         lessen(client[i].round_left, 1);
         lessen(client[i].valid_left, 1);
         client[i].saw_this_tick = false;
         if
         :: client[i].at == renew_stamp && !on(D10_time_at_execution) ->
            client[i].saw_age = min(client[i].saw_age + 1, OLD)
         :: else
         fi
       }
       i = 0 }
  od
}
