/* Votes that change their owner: markers and their ages (V4 to V9).

   A holder acquires, renews, refills, and lets its token be adopted. A rival makes one attempt.
   Each vote has two servers, which own it in turn. A replaced server keeps its keys and goes on
   answering. From witnesses.pml this model takes that a term is confirmed for at most L after a
   marker of a later term was written.

   A vote's marker is read and checked in one step, since a delay between the two can only void the
   vote. The round may be decided at any later time.

   Bounds. Nodes: 1 or 3 votes, or 4 endpoints. Clients: 2, and an adopter. Also: a TTL of 2 or 3
   ticks; L and G8's limit are 1; two faults on up to two votes; one return. */

#include "common.pml"

mtype:rule = {
  V4_confirms_acquires,
  V4_confirms_renewals,
  V5_read_follows_vote,         /* off: the marker is read before the vote */
  V5_missing_voids,             /* off: a client that has seen the marker ignores its loss */
  V5_identity,                  /* off: a marker outlasts a restart or resynchronisation */
  V5_same_marker,               /* off: a rewritten marker keeps the age that the client knew */
  V6_time_at_execution,         /* off: a late write carries the time when it was sent */
  V7_renewal_outwaits_term,     /* the L in a renewal's age */
  V7_renewal_outwaits_attempt,  /* G8's limit in it */
  V7_acquire_outwaits_term,     /* the L in an acquire's age */
  V7_acquire_outwaits_ttl,      /* ttl_max in it */
  V7_adoption_as_acquire,       /* off: an adoption needs only a renewal's age */
  V7_from_round_start,          /* off: the marker need only be old enough when it is read */
  V7_step_restarts_age,         /* off: a clock step only starts D4's guard and N9's wait */
  V8_no_redirection,
  V9_marker_per_vote,           /* off: a vote takes the age of another on its new master */
  G8_attempt_limit,
  assume_four_endpoints         /* if one has no witnesses; off: three */
};
mtype:goal = { acquired_on_new_owner, renewed_on_new_owner, adopted_on_new_owner,
               acquired_on_returned_owner, late_write_outdates_marker };

#ifndef N
#define N 3
#endif
#ifndef TTL
#define TTL 2 /* 3 shows the faults of G8 */
#endif
#ifndef FAULTS
#define FAULTS 1 /* changes of owner, losses and clock steps in all */
#endif
#ifndef FAULTY
#define FAULTY 1 /* the votes below this number suffer them */
#endif
#ifndef CHANGES
#define CHANGES 1 /* of each such vote's owner; the second is a return */
#endif
#ifndef LOSSES
#define LOSSES 0
#endif
#ifndef STEPS
#define STEPS 0
#endif
#ifndef LATE_WRITES
#define LATE_WRITES 0 /* 1: a marker's write compares nothing, and may arrive in any later term */
#endif
#ifndef STALLS
#define STALLS 0 /* 1: anything may happen between a vote and the read of its marker */
#endif
#ifndef ADOPTION
#define ADOPTION 0
#endif
#ifndef RIVAL_RENEWS
#define RIVAL_RENEWS 0
#endif
#ifndef WITNESSES
#define WITNESSES 1 /* 0: endpoints with neither terms nor markers */
#endif

#define L 1
#define LIMIT 1 /* G8's */
#define VOTES (on(assume_four_endpoints) -> only(N) - 1 : 7)
#define SERVERS (N + FAULTY) /* server n is the first owner of vote n, and N + n the second */
#define HOLDER 0
#define RIVAL 1
#define FREE 2
#define MISSING 254
#define FOREIGN 255

#define RENEWAL_AGE (on(V7_renewal_outwaits_term) * L + on(V7_renewal_outwaits_attempt) * LIMIT)
#define ACQUIRE_AGE (on(V7_acquire_outwaits_term) * L + on(V7_acquire_outwaits_ttl) * TTL)
#define OLD (L + TTL)

mtype = { idle, acquiring, held, let_go, adopting, ended };

typedef server_state {
  byte key = FREE, key_left;
  byte marker;   /* the term that it names, MISSING or FOREIGN */
  byte age = OLD /* of the marker, up to OLD */
};
typedef vote_state {
  byte term;
  byte marked;                /* the latest term that has had a marker */
  byte outdated[CHANGES + 1]  /* of each earlier term: how long ago a later one was marked */
};
typedef client_state {
  mtype state = idle;
  byte valid_left, round_left;
  byte yes;    /* votes */
  byte ripe;   /* servers whose marker was old enough when the round started, and is still there */
  byte unread  /* servers that are between a vote and the read of its marker */
};
server_state server[SERVERS];
vote_state vote[FAULTY];
client_state client[2];
byte faults;
byte i, j; /* 0 between steps */

#define is_running (client[HOLDER].state != ended && client[RIVAL].state != ended)
#define me client[c]
#define renews(c) (c == HOLDER || RIVAL_RENEWS)
#define vote_of(s) ((s) % N)
#define owner(n, term) (n + (term) % 2 * N)
#define has_marker(s) (server[s].marker < MISSING)

/* A server whose votes can never count again would only multiply the states. */
#define is_retired(s) (CHANGES == 1 && s < FAULTY && vote[s].outdated[0] > L && \
                       on(V4_confirms_acquires) && on(V4_confirms_renewals))
#define is_checked(s) (WITNESSES && vote_of(s) < FAULTY && !is_retired(s))

/* ---- Rounds ---- */

#define needs_renewal_age (me.state == held || me.state == adopting && !on(V7_adoption_as_acquire))
#define is_old_enough(s) (server[s].age >= (needs_renewal_age -> RENEWAL_AGE : ACQUIRE_AGE))

inline close_round(c) {
  client[c].round_left = 0; client[c].yes = 0; client[c].ripe = 0; client[c].unread = 0
}

inline open_round(next) {
  close_round(c);
  me.state = next;
  me.round_left = TTL;
  for (i : 0 .. SERVERS - 1) { put(me.ripe, i, is_checked(i) && has_marker(i) && is_old_enough(i)) }
  i = 0
}

inline end_lease(c) {
  close_round(c);
  client[c].state = (ADOPTION && c == HOLDER -> let_go : ended);
  client[c].valid_left = 0
}

#define is_in_time (me.state == held || TTL - me.round_left <= LIMIT || !on(G8_attempt_limit))
#define counts_on(s, term) (has(me.yes, 0) && has(me.ripe, s) && server[s].marker == term && \
                            server[N - s].key != c)

inline succeed() {
  require(exclusion, client[1 - c].state != held);
  reach(acquired_on_new_owner, me.state == acquiring && counts_on(N, 1));
  reach(renewed_on_new_owner, me.state == held && counts_on(N, 1) && server[N].age < OLD);
  reach(adopted_on_new_owner, me.state == adopting && counts_on(N, 1));
  reach(acquired_on_returned_owner, me.state == acquiring && counts_on(0, 2));
  me.state = held;
  me.valid_left = max(me.valid_left, me.round_left);
  close_round(c)
}

proctype lease(byte c) provided (is_running) {
  do
  :: d_step { me.state == idle -> open_round(acquiring) }
  :: d_step { me.state == held && renews(c) -> open_round(held) }
  :: d_step { is_majority(me.yes, VOTES) && is_in_time -> succeed() }
  :: d_step { me.state == held && ADOPTION && c == HOLDER -> end_lease(c) }
  :: d_step { me.state == let_go || me.state == adopting -> open_round(adopting) }
  od
}

/* ---- One client's connection to one server ---- */

#define it server[s]
#define exists (s < N -> !is_retired(s) : vote[vote_of(s)].term > 0)
#define says_yes(s) (exists && me.round_left > 0 && \
                     server[s].key == (me.state == acquiring -> FREE : c))
#define may_refill (exists && me.state == held && renews(c) && it.key != 1 - c)

inline set_key(s) { server[s].key = c; server[s].key_left = TTL }

#define skips_term (me.state == held -> !on(V4_confirms_renewals) : !on(V4_confirms_acquires))
#define is_confirmed (vote[vote_of(s)].outdated[it.marker] <= L || skips_term)
#define is_ripe (has(me.ripe, s) || !on(V7_from_round_start) && is_old_enough(s))
#define marker_counts (has_marker(s) -> is_confirmed && is_ripe : \
                       it.marker == MISSING && has(me.ripe, s) && !on(V5_missing_voids))

/* The new owner's copy of the marker names the old owner, so a redirected read accepts it. */
#define may_redirect (!on(V8_no_redirection) && s == 0 && vote[0].term == 1 && vote[0].marked == 0)

proctype link(byte c, s) provided (is_running) {
  do
  :: d_step { says_yes(s) ->
       set_key(s);
       if :: !is_checked(s) || marker_counts -> add(me.yes, vote_of(s)) :: else fi }

  :: d_step { STALLS && on(V5_read_follows_vote) && is_checked(s) && says_yes(s) ->
       set_key(s);
       add(me.unread, s) }
  :: d_step { on(V5_read_follows_vote) && has(me.unread, s) && marker_counts ->
       remove(me.unread, s);
       add(me.yes, vote_of(s)) }

  :: d_step { !on(V5_read_follows_vote) && is_checked(s) && marker_counts -> add(me.unread, s) }
  :: d_step { !on(V5_read_follows_vote) && has(me.unread, s) && says_yes(s) ->
       set_key(s);
       add(me.yes, vote_of(s)) }

  :: d_step { may_redirect && says_yes(N) && marker_counts -> set_key(N); add(me.yes, 0) }

  :: d_step { may_refill -> set_key(s) }
  :: d_step { me.state == let_go && it.key == c -> it.key = FREE; it.key_left = 0 }
  od
}

/* ---- Markers, faults and time ---- */

inline forget_age(s) { remove(client[HOLDER].ripe, s); remove(client[RIVAL].ripe, s) }

#define target owner(n, t)
#define may_write (LATE_WRITES -> t <= vote[n].term : \
                   t == vote[n].term && server[target].marker != t)
#define was_sent_long_ago (!on(V6_time_at_execution) && server[target].marker == MISSING)
#define shares_marker (!on(V9_marker_per_vote) && t > 0)

proctype writer(byte n, t) provided (is_running) {
  do
  :: d_step { WITNESSES && may_write ->
       reach(late_write_outdates_marker, has_marker(target) && server[target].marker > t);
       server[target].age = (was_sent_long_ago || shares_marker -> OLD : 0);
       server[target].marker = t;
       vote[n].marked = max(vote[n].marked, t);
       if :: on(V5_same_marker) -> forget_age(target) :: else fi }
  od
}

inline drop_key(s) { server[s].key = FREE; server[s].key_left = 0 }

#define this_owner owner(n, vote[n].term)
#define next_owner owner(n, vote[n].term + 1)

/* A returning owner may still have its old marker, which names the old term. */
inline change_owner(is_copied) {
  if
  :: is_copied ->
     server[next_owner].key = server[this_owner].key;
     server[next_owner].key_left = server[this_owner].key_left;
     server[next_owner].marker = FOREIGN;
     server[next_owner].age = OLD
  :: else
  fi;
  vote[n].term++;
  faults++
}

inline lose_data(s, what_is_left) {
  drop_key(s);
  server[s].marker = what_is_left;
  server[s].age = OLD;
  faults++
}

/* Every client notices the step (D4). Its guard and N9's wait equal those of a marker aged L. */
inline step_clock(s) {
  drop_key(s);
  server[s].age = (on(V7_step_restarts_age) -> 0 : L);
  forget_age(s);
  faults++
}

proctype fault(byte n) provided (is_running && faults < FAULTS) {
  do
  :: d_step { vote[n].term < CHANGES -> change_owner(false) }
  :: d_step { vote[n].term < CHANGES -> change_owner(true) }
  :: d_step { LOSSES -> lose_data(this_owner, MISSING) }
  :: d_step { LOSSES && on(V5_identity) -> lose_data(this_owner, FOREIGN) }
  :: d_step { LOSSES && !on(V5_identity) -> drop_key(this_owner); faults++ }
  :: d_step { STEPS -> step_clock(this_owner) }
  od
}

inline tick_client(c) {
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

proctype time() provided (is_running) {
  do
  :: d_step {
       tick_client(HOLDER);
       tick_client(RIVAL);
       for (i : 0 .. SERVERS - 1) {
         lessen(server[i].key_left, 1);
         server[i].key = (server[i].key_left == 0 -> FREE : server[i].key);
         server[i].age = min(server[i].age + 1, OLD)
       }
       for (i : 0 .. FAULTY - 1) {
         for (j : 0 .. vote[i].marked - 1) {
           vote[i].outdated[j] = min(vote[i].outdated[j] + 1, L + 1)
         }
         if :: is_retired(i) -> drop_key(i); forget_age(i) :: else fi
       }
       i = 0;
       j = 0 }
  od
}

init {
  byte s, t;
  atomic {
    run lease(HOLDER); run lease(RIVAL); run time();
    for (s : 0 .. SERVERS - 1) {
      server[s].marker = (s < N -> 0 : FOREIGN);
      if :: has(VOTES, vote_of(s)) -> run link(HOLDER, s); run link(RIVAL, s) :: else fi
    }
    for (s : 0 .. FAULTY - 1) {
      run fault(s);
      for (t : 0 .. CHANGES) { run writer(s, t) }
    }
  }
}
