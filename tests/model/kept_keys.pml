/* Renewals on a running node that loses keys (N9, D10).

   The holder needs either of two nodes, since a third one always has its key. The rival needs both.
   Node 0 loses keys, and stamps.pml shows that each loss keeps new votes away for a TTL. A refill
   or an acquire of the holder may arrive there at any time, since no restart has ended its
   connection.

   Bounds. Nodes: 3. Clients: 2. Also: a TTL of 3 ticks; G8's limit is 1; any number of losses. */

#include "common.pml"

mtype:rule = {
  N9_reads_stamp,          /* off: a yes to a renewal or refill is never in doubt */
  N9_new_key_waits,
  N9_confirmation_lasts    /* off: a key is kept until the client sends a refill or hears a no */
};
mtype:goal = { kept_key_counts, refilled_key_counts, rival_wins };

#define TTL 3
#define L 1
#define HOLDER 0
#define RIVAL 1
#define FREE 2

byte key[2] = HOLDER, key_left[2] = TTL;
byte guard_left;                  /* until node 0's stamp admits votes */
byte valid_left = TTL, round_left;
bool has_waited;                  /* the wait was over when the round started */
byte confirmed_left = TTL, wait_left;
bool is_kept = true, was_refilled;
byte rival_left, rival_yes;
bool has_tried;

#define is_clear (guard_left == 0 || !on(N9_reads_stamp))
#define is_unbroken (on(N9_confirmation_lasts) -> confirmed_left > 0 : is_kept)

inline set_key(n, c) { key[n] = c; key_left[n] = TTL }

inline on_yes(is_trusted) {
  if
  :: is_trusted -> wait_left = 0
  :: !(is_trusted) && !is_unbroken -> wait_left = on(N9_new_key_waits) * (L + 1); has_waited = false
  :: else
  fi;
  is_kept = true
}

active proctype holder() provided (valid_left > 0) {
  bool counts;
  do
  :: d_step { round_left = TTL; has_waited = wait_left == 0 }
  :: d_step { round_left > 0 && key[1] == HOLDER ->
       set_key(1, HOLDER); valid_left = max(valid_left, round_left) }
  :: d_step { round_left > 0 && key[0] == HOLDER ->
       set_key(0, HOLDER);
       counts = is_clear || is_unbroken && has_waited;
       on_yes(counts);
       reach(kept_key_counts, counts && guard_left > 0 && !was_refilled);
       reach(refilled_key_counts, counts && guard_left > 0 && was_refilled && !has_tried);
       valid_left = max(valid_left, counts * round_left);
       confirmed_left = max(confirmed_left, counts * round_left);
       counts = false }
  :: d_step { key[0] != RIVAL ->
       was_refilled = was_refilled || confirmed_left == 0;
       is_kept = false;
       set_key(0, HOLDER); on_yes(is_clear); confirmed_left = valid_left }
  od
}

active proctype rival() {
  do
  :: d_step { !has_tried -> has_tried = true; rival_left = L + 1 }
  :: d_step { rival_left > 0 && key[0] == FREE && guard_left == 0 ->
       set_key(0, RIVAL); add(rival_yes, 0) }
  :: d_step { rival_left > 0 && key[1] == FREE -> set_key(1, RIVAL); add(rival_yes, 1) }
  :: d_step { rival_left > 0 && rival_yes == 3 ->
       require(exclusion, valid_left == 0);
       reach(rival_wins, true) }
  od
}

active proctype world() {
  byte n;
  do
  :: d_step { key[0] = FREE; key_left[0] = 0; guard_left = TTL }
  :: d_step { key[0] != RIVAL -> set_key(0, HOLDER) }
  :: d_step {
       for (n : 0 .. 1) {
         lessen(key_left[n], 1);
         key[n] = (key_left[n] == 0 -> FREE : key[n])
       }
       n = 0;
       lessen(guard_left, 1); lessen(valid_left, 1); lessen(round_left, 1);
       lessen(confirmed_left, 1); lessen(wait_left, 1); lessen(rival_left, 1) }
  od
}
