/* The life of a lease on nodes that forget nothing (C, G, T, R, N).

   The holder makes up to two attempts, renews, refills, releases or detaches, and its token may be
   adopted. A rival makes one attempt.

   A command on a broken connection may be executed at any later time. So once a command has been
   sent, every node may execute it at any time, in any order and repeatedly. That also covers
   resent releases (R2) and batches that ran in part or were resent (B2, B3).

   Bounds. Nodes: 3. Clients: 2, and an adopter. Also: TTLs of 2 and 3 ticks; two attempts by the
   holder and one by the rival. */

#include "common.pml"

mtype:rule = {
  C1_boot_clock,          /* off: the holder's clock stops while its machine is suspended */
  C2_relative_expiry,     /* off: a node whose clock is ahead expires the key early */
  C3_rounds_ttl_up,
  C4_expires_by_clock,    /* off: a lease stays held while its renewal is in flight */
  G2_counts_from_start,
  G5_only_yes_counts,     /* off: a refusal counts too */
  G5_only_this_round,
  G8_attempt_limit,
  T1_unique_base,
  T1_token_per_attempt,
  T2_refuses_older_attempt,
  T2_never_shortens,
  T3_failure_deletes_nothing,
  R1_rolls_back,
  R4_compares_token,
  R4_spares_later_attempt,
  R4_lease_ends_first,
  N1_compares_token,
  N1_never_shortens,
  N1_counts_from_start,
  N1_joins_same_ttl,      /* off: a renewal with the full TTL joins a round with a shorter one */
  N2_only_if_absent,
  N2_separate_refill,     /* off: a renewal sets missing keys, and is rolled back if it fails */
  N4_loss_is_final,
  assume_one_adopter,     /* off: the token is adopted while its lease is still held */
  assume_no_release_in_flight
};
mtype:goal = { second_attempt_granted, renewed, refilled, adopted, rival_follows_release };

#ifndef TTL
#define TTL 3
#endif
#ifndef ADOPTION
#define ADOPTION 0
#endif

#ifndef SHORT_TTL
#define SHORT_TTL 0 /* of some renewals; 0: all have the same TTL */
#endif

#define N 3
#define ALL 7
#define L 1

/* A key is FREE, the number of one of the holder's attempts, or the rival's token. */
#define FREE 0
#define RIVAL (1 + 2 * on(T1_unique_base))
#define token_of(k) (1 + (k - 1) * on(T1_token_per_attempt))
#define TOKEN token_of(attempt)
#define KEY_TTL (TTL - !on(C3_rounds_ttl_up))

mtype = { idle, acquiring, held, detached, adopting, released, lost };

byte key[N], key_left[N];

mtype holder = idle;
byte attempt, valid_left, round_left, yes;
byte released_up_to;  /* the last attempt for which a release was sent */
bool was_granted;     /* so renewals and refills have been sent */
bool is_adopted;
bool is_short;        /* the open round has SHORT_TTL */
byte former_left;     /* the validity of a lease that is still held after its adoption */

mtype rival = idle;
byte rival_left, rival_yes; /* the validity of its attempt, and then of its lease */

byte i; /* 0 between steps */

#define holders ((valid_left > 0) + (former_left > 0) + (rival == held))
#define is_running (rival != lost)
#define is_in_time(left) (TTL - (left) <= L || !on(G8_attempt_limit))

inline open_round(next) {
  holder = next;
  round_left = TTL;
  is_short = false;
  yes = (on(G5_only_this_round) -> 0 : yes)
}

inline close_round() {
  round_left = 0;
  is_short = false;
  yes = (on(G5_only_this_round) -> 0 : yes)
}

inline succeed(counts_from_start) {
  valid_left = max(valid_left, (counts_from_start -> round_left : TTL));
  holder = held;
  was_granted = true;
  round_left = 0;
  is_short = false;
  yes = 0;
  require(exclusion, holders == 1)
}

inline lose() {
  holder = lost;
  released_up_to = attempt;
  if :: on(N4_loss_is_final) -> close_round() :: else fi
}

#define has_quorum (round_left > 0 && is_majority(yes, ALL))

active proctype lease() provided (is_running) {
  do
  :: d_step { holder == idle && attempt < 2 -> attempt++; open_round(acquiring) }
  :: d_step { holder == acquiring && has_quorum && is_in_time(round_left) ->
       reach(second_attempt_granted, attempt == 2);
       succeed(on(G2_counts_from_start)) }
  :: d_step { holder == acquiring ->
       holder = idle;
       close_round();
       released_up_to = (on(R1_rolls_back) -> attempt : 0) }

  :: d_step { holder == held -> open_round(held) }
  :: d_step { holder == held && SHORT_TTL ->
       open_round(held);
       round_left = SHORT_TTL;
       is_short = true }
  :: d_step { is_short && round_left == SHORT_TTL && !on(N1_joins_same_ttl) -> round_left = TTL }
  :: d_step { (holder == held || holder == lost) && has_quorum ->
       reach(renewed, round_left > valid_left);
       succeed(on(N1_counts_from_start)) }
  :: d_step { holder == held && round_left > 0 && !on(N2_separate_refill) ->
       close_round();
       released_up_to = attempt }

  :: d_step { holder == held ->
       holder = released;
       close_round();
       released_up_to = attempt;
       valid_left = (on(R4_lease_ends_first) -> 0 : valid_left) }
  :: d_step { holder == released && valid_left > 0 -> valid_left = 0 }

  :: d_step { holder == held && ADOPTION && !is_adopted ->
       holder = detached;
       close_round();
       former_left = (on(assume_one_adopter) -> 0 : valid_left);
       valid_left = 0 }
  :: d_step { (holder == released || holder == lost) && ADOPTION && !is_adopted ->
       holder = detached;
       released_up_to = attempt - on(assume_no_release_in_flight) }
  :: d_step { holder == detached -> is_adopted = true; open_round(adopting) }
  :: d_step { holder == adopting && has_quorum && is_in_time(round_left) ->
       reach(adopted, true);
       succeed(true) }
  :: d_step { holder == adopting ->
       holder = detached;
       close_round();
       released_up_to = (on(T3_failure_deletes_nothing) -> released_up_to : attempt) }
  od
}

active proctype competitor() provided (is_running) {
  do
  :: d_step { rival == idle -> rival = acquiring; rival_left = TTL }
  :: d_step { rival == acquiring && is_majority(rival_yes, ALL) && is_in_time(rival_left) ->
       rival = held;
       rival_yes = 0;
       require(exclusion, holders == 1);
       reach(rival_follows_release, holder == released) }
  od
}

/* ---- The scripts ---- */

#define n (_pid - 2)
#define is_earlier(than) (key[n] != FREE && key[n] < than)
#define is_later(than) (key[n] > than && key[n] != 3)
#define takes(token) (key[n] == FREE || key[n] == token || is_earlier(token) || \
                      is_later(token) && !on(T2_refuses_older_attempt))
#define deletes(token) (key[n] == token || is_earlier(token) || !on(R4_compares_token) || \
                        is_later(token) && !on(R4_spares_later_attempt))
#define renews (key[n] == TOKEN || key[n] != FREE && !on(N1_compares_token) || \
                key[n] == FREE && !on(N2_separate_refill))
#define may_refill (was_granted && (takes(TOKEN) || !on(N2_only_if_absent)))

inline write(token, ttl, never_shortens) {
  key_left[n] = (key[n] == token && never_shortens -> max(key_left[n], ttl) : ttl);
  key[n] = token;
  key_left[n] = key_left[n] - (n == 0 && key_left[n] == TTL && !on(C2_relative_expiry))
}

inline renew(ttl) {
  key[n] = (key[n] == FREE -> TOKEN : key[n]);
  key_left[n] = (on(N1_never_shortens) -> max(key_left[n], ttl) : ttl)
}

active [N] proctype node() provided (is_running) {
  do
  /* Commands whose replies count. */
  :: d_step { holder == acquiring && round_left > 0 && takes(TOKEN) ->
       write(TOKEN, KEY_TTL, true);
       add(yes, n) }
  :: d_step { holder == acquiring && round_left > 0 && !on(G5_only_yes_counts) -> add(yes, n) }
  :: d_step { holder != acquiring && round_left > 0 && renews && !is_short ->
       renew(KEY_TTL);
       add(yes, n) }
  :: d_step { is_short && renews -> renew(SHORT_TTL); add(yes, n) }
  :: d_step { rival == acquiring && (key[n] == FREE || key[n] == RIVAL) ->
       write(RIVAL, KEY_TTL, true);
       add(rival_yes, n) }

  /* Commands whose replies do not count, or never arrive. N7 and N8 ask for shorter TTLs. */
  :: d_step { attempt >= 1 && takes(1) -> write(1, KEY_TTL, true) }
  :: d_step { attempt == 2 && takes(TOKEN) -> write(TOKEN, KEY_TTL, true) }
  :: d_step { was_granted && key[n] == TOKEN -> renew(1) }
  :: d_step { may_refill -> reach(refilled, holder == held && key[n] == FREE);
       write(TOKEN, KEY_TTL, true) }
  :: d_step { may_refill -> write(TOKEN, 1, on(T2_never_shortens)) }
  :: d_step { released_up_to >= 1 && deletes(1) -> key[n] = FREE; key_left[n] = 0 }
  :: d_step { released_up_to == 2 && deletes(token_of(2)) -> key[n] = FREE; key_left[n] = 0 }
  od
}

/* ---- Time ---- */

inline tick_others() {
  for (i : 0 .. N - 1) {
    lessen(key_left[i], 1);
    key[i] = (key_left[i] == 0 -> FREE : key[i])
  }
  i = 0;
  lessen(former_left, 1);
  lessen(rival_left, 1);
  rival = (rival != idle && rival_left == 0 -> lost : rival)
}

active proctype time() provided (is_running) {
  do
  :: d_step {
       tick_others();
       lessen(round_left, 1);
       lessen(valid_left, (valid_left > 1 || round_left == 0 || on(C4_expires_by_clock)));
       if
       :: holder == held && valid_left == 0 -> lose()
       :: else
       fi;
       if :: round_left == 0 -> close_round() :: else fi }
  :: d_step { !on(C1_boot_clock) -> tick_others() }
  od
}
