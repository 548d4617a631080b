/* Hand-over to a woken waiter, and reservations (T2, R4, W2 to W4).

   The releaser may acquire twice under one base, or let its token be adopted. Two waiters make one
   attempt each. The queue is advisory, so the model allows whatever it could do: any node may act
   as the lead, any release may wake any waiter, and any waiter may believe that it has the turn.

   There is no clock. A key may expire unless a live attempt or lease has counted it, which is what
   lease.pml shows. Commands arrive late as they do there.

   Bounds. Nodes: 3. Clients: 3. Also: four tokens. */

#include "common.pml"

mtype:rule = {
  T2_only_handed_token,     /* off: a woken waiter takes any key */
  T2_not_a_later_attempt,   /* off: it takes any key with the releaser's base */
  T2_turn_takes_only_reservations,
  R4_lease_ends_first,      /* off: the wake-up is sent while the lease is still held */
  W2_other_key_stays,       /* off: the lead reserves the key whatever it holds */
  W2_reservation_is_no_key, /* off: a renewal or adoption of T matches ~T */
  W3_deletes_only_reservation,
  W4_needs_quorum,
  assume_no_wake_up_in_flight /* when a token is adopted, even after all its releases */
};
mtype:goal = { takes_over_key, takes_reservation, granted_twice_in_turn, adopted };

#ifndef ADOPTION
#define ADOPTION 0
#endif

#define N 3
#define ALL 7
#define CLIENTS 3
#define RELEASER 0

/* Tokens 1 and 2 are the releaser's attempts; 3 and 4 belong to the waiters. */
#define FREE 0
#define RESERVED 8
#define token(c) (c == RELEASER -> attempt : c + 2)
#define is_reservation(value) (value > RESERVED)
#define is_releasers(value) (value == 1 || value == 2)

mtype = { idle, acquiring, held, adopting, ended };

byte key[N];
mtype state[CLIENTS] = idle;
byte yes[CLIENTS];    /* of the attempt, and then of the lease */
byte handed[CLIENTS]; /* the token in a waiter's wake-up */
byte attempt;
byte released; /* the tokens whose releases are in flight */
bool is_adopted;

#define holders ((state[0] == held) + (state[1] == held) + (state[2] == held))
#define is_woken(c) (handed[c] != FREE)
#define has_quorum(c) (is_majority(yes[c], ALL) || is_woken(c) && !on(W4_needs_quorum))
#define is_live(c) (state[c] != idle && state[c] != ended)

proctype client(byte c) {
  do
  :: d_step { state[c] == idle -> state[c] = acquiring; attempt = attempt + (c == RELEASER) }
  :: d_step { (state[c] == acquiring || state[c] == adopting) && has_quorum(c) ->
       reach(adopted, state[c] == adopting);
       reach(granted_twice_in_turn, handed[c] > 2 && is_woken(3 - c));
       state[c] = held;
       require(exclusion, holders == 1) }
  :: d_step { is_live(c) && !(c == RELEASER && is_adopted) ->
       add(released, token(c));
       state[c] = (c == RELEASER && attempt == 1 && !ADOPTION -> idle : ended);
       yes[c] = 0 }
  :: d_step { state[c] == held && !on(R4_lease_ends_first) -> add(released, token(c)) }

  :: d_step { c != RELEASER && state[c] == idle && has(released, 1) -> handed[c] = 1 }
  :: d_step { c != RELEASER && state[c] == idle && has(released, 2) -> handed[c] = 2 }
  :: d_step { c != RELEASER && state[c] == idle && has(released, 5 - c) -> handed[c] = 5 - c }

  :: d_step { c == RELEASER && ADOPTION && state[c] == ended && !is_adopted &&
              (handed[1] != 1 && handed[2] != 1 || !on(assume_no_wake_up_in_flight)) ->
       remove(released, 1);
       is_adopted = true;
       state[c] = adopting }
  od
}

#define is_handed (is_woken(c) && (key[n] == handed[c] || !on(T2_only_handed_token) || \
                   is_releasers(handed[c]) && is_releasers(key[n]) && !on(T2_not_a_later_attempt)))
#define is_turn (c != RELEASER && (is_reservation(key[n]) || !on(T2_turn_takes_only_reservations)))
#define takes (key[n] == FREE || is_handed || is_turn || c == RELEASER && key[n] == 1)
#define renews (key[n] == token(c) || \
                key[n] == RESERVED + token(c) && !on(W2_reservation_is_no_key))

proctype link(byte c, n) {
  do
  /* An acquire or a refill. It still takes over what it was handed if it arrives late. */
  :: d_step { state[c] != idle && takes ->
       reach(takes_over_key, is_handed);
       reach(takes_reservation, is_reservation(key[n]));
       key[n] = token(c);
       put(yes[c], n, has(yes[c], n) || state[c] == acquiring) }
  :: d_step { (state[c] == held || state[c] == adopting) && renews -> add(yes[c], n) }
  /* A renewal has succeeded without this node. */
  :: d_step { state[c] == held && is_majority(yes[c] & ~only(n), ALL) -> remove(yes[c], n) }
  od
}

#define matches(t) (key[n] == t || key[n] == RESERVED + t || t == 2 && key[n] == 1)

proctype release(byte t, n) {
  do
  :: d_step { has(released, t) && (matches(t) || !on(W3_deletes_only_reservation)) ->
       key[n] = FREE }
  :: d_step { has(released, t) && (matches(t) || key[n] == FREE || !on(W2_other_key_stays)) ->
       key[n] = RESERVED + t }
  od
}

#define backs(c) (key[n] == token(c) && has(yes[c], n))

proctype expiry(byte n) {
  do
  :: d_step { !backs(0) && !backs(1) && !backs(2) -> key[n] = FREE }
  od
}

init {
  byte n, k;
  atomic {
    for (k : 0 .. CLIENTS - 1) { run client(k) }
    for (n : 0 .. N - 1) {
      for (k : 0 .. CLIENTS - 1) { run link(k, n) }
      for (k : 1 .. 4) { run release(k, n) }
      run expiry(n)
    }
  }
}
