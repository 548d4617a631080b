/* A lone server's clock across gaps in its samples, for a client whose wall clock is behind (D4).

   The server's lead is the time by which its clock is ahead of the client's wall clock. A step in a
   gap expires a rival's key, so the next precise sample must start a guard. A lead that has served
   its guard must not start another, which would end the client's leases. A slow sample bounds the
   lead only loosely. detection.pml has the steps of a watched clock.

   Bounds. Nodes: 1. Clients: 1. Also: leads up to 6; a step exceeds the tolerance. */

#include "common.pml"

mtype:rule = {
  D4_counts_growth,      /* off: after each gap, the whole lead counts as a step */
  D4_lead_per_run_id,    /* off: a new process inherits the accepted lead */
  D4_lead_falls,         /* off: the highest lead so far stays accepted */
  D4_slow_sample_waits,  /* off: a slow sample raises the accepted lead, although it may hide a step */
  D4_lead_outlasts_delay /* off: a slow sample lowers the accepted lead to its lower bound */
};
mtype:goal = { guarded_at_first_contact, gap_without_guard, step_on_top_of_lead };

#define TOLERANCE 1 /* max_clock_offset */
#define STEP 2
#define LEAD_MAX 6

byte lead;
bool has_lost_key; /* in a step that no guard or wait has covered */
bool is_steady;    /* nothing has changed since the last precise sample */

/* The client. */
byte accepted;
bool is_in_gap = true;
bool is_unwatched; /* since the last gap, neither a guard has started nor a TTL passed */
bool is_new_process, was_sampled;

inline sample(below, above) {
  accepted = (is_new_process && on(D4_lead_per_run_id) -> 0 : accepted);
  is_unwatched = is_unwatched || is_in_gap;
  if
  :: is_unwatched && lead - below - on(D4_counts_growth) * accepted > TOLERANCE ->
     require(steady_clock, !is_steady);
     reach(guarded_at_first_contact, !was_sampled && !has_lost_key);
     reach(step_on_top_of_lead, has_lost_key && accepted > TOLERANCE);
     is_unwatched = false; has_lost_key = false
  :: else -> reach(gap_without_guard, is_in_gap && lead - below > TOLERANCE)
  fi;
  if
  :: below + above == 0 || !is_unwatched || !on(D4_slow_sample_waits) ->
     accepted = max(accepted, lead - below)
  :: else
  fi;
  if
  :: on(D4_lead_falls) ->
     accepted = min(accepted, (on(D4_lead_outlasts_delay) -> lead + above : max(lead - below, 0)))
  :: else
  fi;
  is_in_gap = false; is_new_process = false; was_sampled = true
}

inline precise_sample() {
  sample(0, 0);
  require(exclusion, !has_lost_key);
  is_steady = true
}

init {
  select(lead : 0 .. 3);
  do
  :: d_step { precise_sample() }
  :: d_step { sample(1, 0) }
  :: d_step { sample(3, 0) }
  :: d_step { sample(0, 3) }
  :: d_step { is_in_gap = true }
  :: d_step { !is_in_gap -> is_unwatched = false; has_lost_key = false } /* a TTL passes */
  :: d_step { is_in_gap && lead + STEP <= LEAD_MAX ->
       lead = lead + STEP; has_lost_key = true; is_steady = false }
  /* Either clock is adjusted while the client watches. */
  :: d_step { is_steady && !is_in_gap && lead > 0 -> lead--; precise_sample() }
  :: d_step { is_steady && !is_in_gap && lead < LEAD_MAX ->
       is_unwatched = false; lead++; precise_sample() }
  /* Another process takes over the address. D3 guards the keys of the old one. */
  :: d_step { is_in_gap -> lead = 0; has_lost_key = false; is_new_process = true; is_steady = false }
  od
}
