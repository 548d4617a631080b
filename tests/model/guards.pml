/* Nodes that forget keys: restarts, promotions and clock steps (G8, N9, T3, R6, D3, D4).

   A holder acquires, renews, refills, and lets its token be adopted. A rival makes one attempt. A
   promotion is a restart from a snapshot here; detection.pml checks how clients notice either.

   A vote is executed and counted in one step, and the round may be decided at any later time.
   That allows more than the client does, since news between the two can only void the vote.

   Bounds. Nodes: 3 or 4. Clients: 2, and adopters. Also: a TTL of 2 to 4 ticks; G8's limit is 1 or
   2; two faults on up to two nodes; one tick of drift; up to two unverified nodes. */

#include "common.pml"

mtype:rule = {
  G2_drift,
  G8_attempt_limit,
  G8_adoption_limit,
  N9_wait,                      /* a guarded node's renewal vote does not count at once */
  N9_drift,
  N9_from_round_start,          /* off: the wait must only be over when the reply arrives */
  N9_at_reply,                  /* off: news after the round's start is ignored */
  N9_latest_event,              /* off: an event during a guard starts no new wait */
  N9_clock_step,                /* a clock step starts a wait */
  N9_unverified,                /* a new connection to an unverified node starts a wait */
  N9_refill_ends_continuity,
  N9_continuity_needs_count,    /* off: any confirmed refill makes the key continuous */
  N9_continuity_outlasts_blip,  /* off: only a refill on the current connection matters */
  N9_step_ends_continuity,
  T3_no_guarded_vote,
  T3_not_sent,                  /* off: a guarded node executes the adoption, without a vote */
  R6_ends_lease,                /* off: the last extension counts as a renewal */
  R6_token_not_adopted,
  D3_guard,
  D3_drift,
  D4_guard,
  D4_voids_votes,
  assume_no_release_in_flight,
  assume_no_adoption_after_unverified_restart,
  assume_commands_die_with_server
};
mtype:goal = { rival_granted, renewed, guarded_vote_counts, continuous_vote_counts, adopted,
               adopted_after_guard, adopted_unverified, vote_between_faults,
               key_outlasts_guard };

#ifndef N
#define N 3
#endif
#ifndef RIVAL_LIST
#define RIVAL_LIST ALL
#endif
#ifndef HOLDER_LIST
#define HOLDER_LIST ALL
#endif
#ifndef TTL
#define TTL 3 /* 2 shows the faults of N9, but not those of G8 */
#endif
#ifndef L
#define L 1
#endif
#ifndef FAULTS
#define FAULTS 1 /* restarts and clock steps in all */
#endif
#ifndef FAULTY
#define FAULTY 1 /* the set of nodes that suffer them */
#endif
#ifndef RESTARTS
#define RESTARTS 1
#endif
#ifndef SNAPSHOTS
#define SNAPSHOTS 0
#endif
#ifndef STEPS
#define STEPS 0
#endif
#ifndef UNVERIFIED
#define UNVERIFIED 0 /* a set of nodes */
#endif
#ifndef LATE
#define LATE 0 /* the nodes where the holder's refill may arrive over a broken connection */
#endif
#ifndef LONGER
#define LONGER 0 /* by how much the holder's guards outlast the rival's */
#endif
#ifndef ADOPTION
#define ADOPTION 0
#endif
#ifndef RELEASES
#define RELEASES 1 /* 0: the token is only ever detached */
#endif
#ifndef REVIVAL
#define REVIVAL 0 /* checks no_revival, for a token that was let go before the restart */
#endif
#ifndef LAST_TTL
#define LAST_TTL 0 /* of the holder's last extension, which no guard covers; 0: none */
#endif
#ifndef RIVAL_RENEWS
#define RIVAL_RENEWS 0
#endif
#ifndef DRIFT
#define DRIFT 0 /* 1: once, some of the clocks miss a tick */
#endif
#ifndef SHORT_LEASE
#define SHORT_LEASE 0 /* the holder's TTL is too short to drift by a tick, but L is not */
#endif

#define ALL (only(N) - 1)
#define HOLDER 0
#define RIVAL 1
#define FREE 2
#define NODES 2 /* the third clock, after those of the clients */

#define list(c) (c == HOLDER -> HOLDER_LIST : RIVAL_LIST)
#define is_short(c) (SHORT_LEASE && c == HOLDER)
#define relies_on_extension(c) (c == HOLDER && last_extension_sent && !on(R6_ends_lease))
#define ttl(c) (relies_on_extension(c) -> LAST_TTL : (is_short(c) -> 2 : TTL))
#define validity(c) (ttl(c) - (on(G2_drift) && !is_short(c) -> DRIFT : 0))
#define GUARD (TTL + on(D3_drift) * DRIFT)
#define longer(c) ((c == HOLDER) * LONGER)
#define WAIT (on(N9_wait) -> L + (on(N9_drift) -> DRIFT : 0) : 0)

mtype = { idle, acquiring, held, let_go, adopting, ended };

typedef node_state {
  byte key = FREE, key_left;
  byte saved = FREE, saved_left; /* a snapshot */
  byte young_left                /* until the last restart is GUARD old */
};
typedef client_state {
  mtype state = idle;
  byte valid_left, round_left;
  byte guard_left[N], wait_left[N]; /* until acquire votes count, and renewal votes */
  byte yes;
  byte waited;     /* nodes whose wait was over when the round started */
  byte continuous; /* unverified nodes where the key is continuous */
  byte broken;     /* nodes that restarted since the client's last connection */
  byte stepped;    /* nodes with a clock step that the client has yet to notice */
  byte late        /* nodes with a refill on a broken connection */
};
node_state node[N];
client_state client[2];
byte faults;
bool has_drifted, release_in_flight, rival_came_between, last_extension_sent;
byte i; /* 0 between steps */

/* Without both clients no property can fail, except that a token may return after the rival. */
#define is_running (client[HOLDER].state != ended && \
                    (client[RIVAL].state != ended || rival_came_between))
#define me client[c]
#define renews(c) (c == HOLDER || RIVAL_RENEWS)
#define is_active(c) (renews(c) || client[c].state == idle || client[c].state == acquiring)

inline close_round(c) { client[c].round_left = 0; client[c].yes = 0; client[c].waited = 0 }

inline open_round(c, next) {
  close_round(c);
  me.state = next;
  me.round_left = validity(c);
  for (i : 0 .. N - 1) { put(me.waited, i, next == held && me.wait_left[i] == 0) }
  i = 0
}

inline end_lease(c) {
  close_round(c);
  client[c].state = (ADOPTION && c == HOLDER -> let_go : ended);
  client[c].valid_left = 0;
  client[c].continuous = 0
}

#define is_within_limit (validity(c) - me.round_left <= L)
#define is_in_time (me.state == held || is_within_limit || \
                    !on((me.state == acquiring -> G8_attempt_limit : G8_adoption_limit)))

/* A client that sends nothing more would only multiply the states. */
inline forget_guards() {
  for (i : 0 .. N - 1) { me.guard_left[i] = 0 }
  i = 0;
  me.broken = 0;
  me.stepped = 0
}

inline succeed() {
  require(exclusion, client[1 - c].state != held);
  require(no_revival, !(me.state == adopting && rival_came_between));
  reach(rival_granted, c == RIVAL && faults == FAULTS);
  reach(renewed, me.state == held && faults == FAULTS);
  reach(guarded_vote_counts, me.state == held && me.guard_left[0] > 0 && me.yes == 3);
  reach(continuous_vote_counts, me.state == held && me.wait_left[0] > 0 && me.yes == 3 &&
                                !has(me.waited, 0) && me.round_left == validity(c));
  reach(adopted, me.state == adopting);
  reach(adopted_after_guard, me.state == adopting && faults > 0 && me.yes == 3 &&
                             node[0].young_left == 0);
  reach(adopted_unverified, me.state == adopting && me.guard_left[0] > 0 && me.yes == 3);
  rival_came_between = REVIVAL && c == RIVAL && client[HOLDER].state != idle &&
                       client[HOLDER].state != acquiring;
  me.state = (REVIVAL && me.state == adopting -> ended : held);
  me.valid_left = max(me.valid_left, me.round_left);
  close_round(c);
  if :: !renews(c) -> forget_guards() :: else fi
}

proctype lease(byte c) provided (is_running) {
  do
  :: d_step { me.state == idle -> open_round(c, acquiring) }
  :: d_step { me.state == held && renews(c) -> open_round(c, held) }
  :: d_step { is_majority(me.yes, list(c)) && is_in_time -> succeed() }
  :: d_step { me.state == held && ADOPTION && c == HOLDER -> end_lease(c) }
  :: d_step { me.state == held && LAST_TTL && c == HOLDER && !last_extension_sent ->
       last_extension_sent = true;
       if :: on(R6_ends_lease) -> end_lease(c) :: else -> open_round(c, held) fi }
  :: d_step { (me.state == let_go || me.state == adopting) &&
              !(last_extension_sent && on(R6_token_not_adopted)) ->
       release_in_flight = !on(assume_no_release_in_flight);
       open_round(c, adopting) }
  od
}

/* ---- One client's view of one node ---- */

#define it node[n]
#define is_unverified has(UNVERIFIED, n)
#define is_guarded (me.guard_left[n] > 0)
#define is_connected (!has(me.broken, n))

/* The client learns of an event, and guards the node for `ticks`. */
inline learn(ticks, starts_wait) {
  if
  :: renews(c) && starts_wait && (on(N9_latest_event) || !is_guarded) ->
     me.wait_left[n] = min(WAIT, max(me.guard_left[n], ticks));
     put(me.waited, n, has(me.waited, n) && (WAIT == 0 || !on(N9_at_reply)))
  :: else
  fi;
  me.guard_left[n] = max(me.guard_left[n], ticks)
}

inline connect(ticks) {
  remove(me.broken, n);
  learn(on(D3_guard) * (ticks), (!is_unverified || on(N9_unverified)));
  if
  :: is_unverified && me.state == held && !on(N9_continuity_outlasts_blip) -> add(me.continuous, n)
  :: else
  fi
}

inline notice_step() {
  remove(me.stepped, n);
  learn(on(D4_guard) * (GUARD + longer(c)), on(N9_clock_step));
  put(me.yes, n, has(me.yes, n) && !on(D4_voids_votes));
  put(me.continuous, n, has(me.continuous, n) && !on(N9_step_ends_continuity))
}

inline set_key() { it.key = c; it.key_left = max(it.key_left, ttl(c)) }

/* The TIME that follows a vote reveals every earlier step (D4). */
inline say_yes(counts) {
  set_key();
  if
  :: has(me.stepped, n) -> notice_step()
  :: !has(me.stepped, n) && (counts) ->
     add(me.yes, n);
     put(me.continuous, n, is_unverified && renews(c))
  :: else
  fi
}

#define renewal_counts (has(me.continuous, n) || has(me.waited, n) || \
                        !on(N9_from_round_start) && me.wait_left[n] == 0)
#define adoption_counts (!is_guarded || is_unverified || !on(T3_no_guarded_vote))
#define hides_restart (is_unverified && it.young_left > 0)
#define gets_adoption ((adoption_counts || !on(T3_not_sent)) && \
                       !(hides_restart && on(assume_no_adoption_after_unverified_restart)))
#define may_refill (me.state == held && renews(c) && is_connected)
#define gets_release (RELEASES && c == HOLDER && (me.state == let_go || release_in_flight))

inline write_setting_refill() {
  put(me.continuous, n, has(me.continuous, n) && !on(N9_refill_ends_continuity))
}

inline confirm_refill() {
  set_key();
  if
  :: is_unverified && (me.wait_left[n] == 0 || !on(N9_continuity_needs_count)) ->
     add(me.continuous, n)
  :: else
  fi
}

proctype link(byte c, n) provided (is_running) {
  do
  /* A guard runs from the client's own observation, or from the uptime or promotion record. */
  :: d_step { !is_connected || is_unverified && is_active(c) -> connect(GUARD + longer(c)) }
  :: d_step { !is_connected && !is_unverified ->
       connect(it.young_left + (it.young_left > 0) * longer(c)) }
  :: d_step { is_connected && has(me.stepped, n) -> notice_step() }

  :: d_step { is_connected && me.state == acquiring && !is_guarded && it.key == FREE ->
       reach(vote_between_faults, c == RIVAL && faults == 1 && client[HOLDER].guard_left[n] > 0);
       say_yes(true) }
  :: d_step { is_connected && me.state == held && me.round_left > 0 && it.key == c ->
       say_yes(renewal_counts) }
  :: d_step { is_connected && me.state == adopting && it.key == c && gets_adoption ->
       say_yes(adoption_counts) }
  :: d_step { last_extension_sent && c == HOLDER && it.key == c ->
       it.key_left = LAST_TTL;
       reach(key_outlasts_guard, it.key_left > GUARD) }
  :: d_step { gets_release && it.key == c -> it.key = FREE; it.key_left = 0 }

  /* Either kind of refill may be sent at any time, which includes extending before setting. */
  :: d_step { may_refill && is_unverified && it.key == c -> confirm_refill() }
  :: d_step { may_refill && it.key != 1 - c -> write_setting_refill(); confirm_refill() }
  :: d_step { may_refill && c == HOLDER && has(LATE, n) ->
       write_setting_refill();
       add(me.late, n);
       if :: is_unverified -> add(me.broken, n) :: else fi }
  :: d_step { has(me.late, n) && it.key != 1 - c -> remove(me.late, n); set_key() }
  od
}

/* ---- Faults and time ---- */

inline age_keys(n, ticks) {
  lessen(node[n].key_left, ticks);
  lessen(node[n].saved_left, ticks);
  node[n].key = (node[n].key_left == 0 -> FREE : node[n].key);
  node[n].saved = (node[n].saved_left == 0 -> FREE : node[n].saved)
}

inline count_fault() {
  faults++;
  if :: faults == FAULTS -> it.saved = FREE; it.saved_left = 0 :: else fi
}

inline restart(value, left) {
  it.key = value;
  it.key_left = left;
  it.young_left = GUARD;
  for (i : HOLDER .. RIVAL) {
    put(client[i].broken, n, is_active(i) && has(list(i), n));
    put(client[i].late, n, has(client[i].late, n) && !on(assume_commands_die_with_server))
  }
  i = 0;
  count_fault()
}

inline step_clock(ticks) {
  age_keys(n, ticks);
  add(client[HOLDER].stepped, n);
  put(client[RIVAL].stepped, n, is_active(RIVAL));
  count_fault()
}

#define may_restart (!REVIVAL || client[HOLDER].state == let_go)

proctype fault(byte n) provided (is_running && faults < FAULTS) {
  do
  :: d_step { SNAPSHOTS -> it.saved = it.key; it.saved_left = it.key_left }
  :: d_step { SNAPSHOTS && may_restart -> restart(it.saved, it.saved_left) }
  :: d_step { RESTARTS && may_restart -> restart(FREE, 0) }
  :: d_step { STEPS -> step_clock(1) }
  :: d_step { STEPS -> step_clock(TTL) }
  od
}

inline tick_client(c) {
  for (i : 0 .. N - 1) { lessen(client[c].guard_left[i], 1); lessen(client[c].wait_left[i], 1) }
  lessen(client[c].valid_left, 1);
  lessen(client[c].round_left, 1);
  if
  :: client[c].state == held && client[c].valid_left == 0 -> end_lease(c)
  :: client[c].state == acquiring && client[c].round_left == 0 ->
     close_round(c); client[c].state = ended
  :: client[c].state == adopting && client[c].round_left == 0 -> end_lease(c)
  :: else
  fi
}

inline tick(clocks) {
  if :: has(clocks, HOLDER) -> tick_client(HOLDER) :: else fi;
  if :: has(clocks, RIVAL) -> tick_client(RIVAL) :: else fi;
  for (i : 0 .. N - 1) {
    age_keys(i, has(clocks, NODES));
    lessen(node[i].young_left, has(clocks, NODES))
  }
  i = 0;
  has_drifted = has_drifted || (clocks) != 7
}

#define may_drift (DRIFT && !has_drifted)

proctype time() provided (is_running) {
  do
  :: d_step { tick(7) }
  :: d_step { may_drift -> tick(only(HOLDER) | only(NODES)) }
  :: d_step { may_drift -> tick(only(RIVAL)) }
  :: d_step { may_drift && !SHORT_LEASE -> tick(only(RIVAL) | only(NODES)) }
  :: d_step { may_drift && !SHORT_LEASE -> tick(only(HOLDER) | only(RIVAL)) }
  :: d_step { may_drift && !SHORT_LEASE -> tick(only(HOLDER)) }
  :: d_step { may_drift && !SHORT_LEASE -> tick(only(NODES)) }
  od
}

init {
  byte n;
  atomic {
    run lease(HOLDER); run lease(RIVAL); run time();
    for (n : 0 .. N - 1) {
      if :: has(HOLDER_LIST, n) -> run link(HOLDER, n) :: else fi;
      if :: has(RIVAL_LIST, n) -> run link(RIVAL, n) :: else fi;
      if :: has(FAULTY, n) -> run fault(n) :: else fi
    }
  }
}
