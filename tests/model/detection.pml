/* How a client finds out that a node may have forgotten a lock (D3, D4, D6, D7).

   There is one node, so each wrong vote is a second holder. Either client may be replaced by a new
   process, which knows only what the node shows. guards.pml relies on the result: a client's guard
   lasts at least until one TTL after the fault.

   Bounds. Nodes: 1. Clients: 2 at a time. Also: three faults. */

#include "common.pml"

mtype:rule = {
  D3_uptime,
  D3_run_id,               /* a client that sees another run_id guards the node on its own clock */
  D3_promotion,
  D3_unverified,
  D4_detects_step,
  D4_time_follows_vote,
  D4_compares_unwatched,
  D6_longest_ttl,          /* off: a client's guard covers only its own TTL */
  D7_always_reads,         /* off: the record is read only if INFO shows a promotion */
  D7_any_replication_id,   /* without a promotion in INFO, the record's replication ID may differ */
  D7_any_run_id,           /* and so may its run ID */
  D7_newer_record_guards,  /* also in a client that knows an earlier promotion of this server */
  D7_future_record_guards, /* without a promotion in INFO, a record in the future counts as new */
  D7_replaces_other_identity,
  D7_witness_records,      /* a client that saw the change itself writes the record too */
  assume_promotion_recorded,
  assume_promotion_breaks_connections
};
mtype:goal = { granted_after_faults, guarded_by_record_alone, record_shortens_guard };

#ifndef FAULTS
#define FAULTS 2
#endif
#ifndef UNVERIFIED
#define UNVERIFIED 0
#endif

#ifndef DURABLE
#define DURABLE 0
#endif

#define TTL 3
#define ttl(c) (c == 0 -> TTL : 2)
#define guard(c) (on(D6_longest_ttl) -> TTL : ttl(c))
#define FREE 2
#define NONE 0

/* The server. Identities are numbers that are never reused. */
byte key = FREE, key_left;
byte run_id = 1, replid = 1, last_id = 1;
byte uptime = TTL;       /* saturates at TTL */
bool shows_promotion;    /* in INFO */
bool is_clock_ahead;     /* of the other nodes' clocks */
bool was_promotion_seen; /* by any client, since the last promotion */
byte record_run_id = NONE, record_replid = NONE;
short record_age; /* saturates at TTL; negative in the future */
byte faults;

typedef client_state {
  bool is_connected, missed_step, knows_promotion;
  byte known_run_id = NONE, known_replid = NONE;
  byte guard_left, valid_left
};
client_state client[2];

#define c _pid
#define me client[c]
#define is_new_process (me.known_run_id == NONE)
#define is_changed (!is_new_process && me.known_run_id != run_id)
#define is_own_record (record_run_id == run_id && record_replid == replid)

#define guard_from(age) me.guard_left = max(me.guard_left, guard(c) - (age))

inline on_promotion_shown() {
  was_promotion_seen = true;
  if
  :: (!is_own_record && (on(D7_replaces_other_identity) || record_run_id == NONE) ||
      record_age < 0) && (is_new_process || on(D7_witness_records)) ->
     record_run_id = run_id; record_replid = replid; record_age = 0
  :: else
  fi;
  if
  :: on(D3_promotion) && is_new_process ->
     reach(record_shortens_guard, record_age > 0);
     guard_from(record_age)
  :: on(D3_promotion) && !is_new_process && me.known_replid != replid -> guard_from(0)
  :: else
  fi;
  me.knows_promotion = true
}

inline on_no_promotion_shown() {
  if
  :: on(D7_always_reads) && record_run_id != NONE && record_age < guard(c) &&
     (on(D7_any_run_id) || record_run_id == run_id) &&
     (on(D7_any_replication_id) || record_replid == replid) &&
     (on(D7_future_record_guards) || record_age >= 0) &&
     (on(D7_newer_record_guards) || !me.knows_promotion) ->
     reach(guarded_by_record_alone, is_new_process && uptime == TTL);
     guard_from(max(record_age, 0));
     me.knows_promotion = true
  :: else
  fi
}

inline set_up() {
  me.is_connected = true;
  if
  :: is_new_process && is_clock_ahead && on(D4_compares_unwatched) -> guard_from(0)
  :: else
  fi;
  if
  :: UNVERIFIED -> if :: on(D3_unverified) -> guard_from(0) :: else fi
  :: else ->
     if :: on(D3_uptime) && !DURABLE -> guard_from(uptime) :: else fi;
     if :: on(D3_run_id) && !DURABLE && is_changed -> guard_from(0) :: else fi;
     if :: shows_promotion -> on_promotion_shown() :: else -> on_no_promotion_shown() fi
  fi;
  me.known_run_id = run_id;
  me.known_replid = replid
}

#define sees_step (me.missed_step && on(D4_detects_step))

active [2] proctype process() {
  do
  :: d_step { !me.is_connected -> set_up() }
  :: d_step { me.is_connected && sees_step -> me.missed_step = false; guard_from(0) }
  :: d_step { me.is_connected && me.guard_left == 0 && key == FREE &&
              !(sees_step && on(D4_time_follows_vote)) ->
       key = c; key_left = ttl(c); me.valid_left = ttl(c);
       require(exclusion, client[1 - c].valid_left == 0);
       reach(granted_after_faults, faults == FAULTS) }
  :: d_step { me.valid_left == 0 -> /* a new process */
       me.is_connected = false; me.missed_step = false; me.knows_promotion = false;
       me.known_run_id = NONE; me.known_replid = NONE; me.guard_left = 0 }
  od
}

inline forget_key() { key = FREE; key_left = 0; faults++ }
inline disconnect() { client[0].is_connected = false; client[1].is_connected = false }
inline draw(id) { last_id++; id = last_id }
inline drop_record() { record_run_id = NONE; record_replid = NONE; record_age = 0 }

inline promote() {
  forget_key();
  draw(replid);
  shows_promotion = true;
  was_promotion_seen = false
}

inline pass(ticks) {
  lessen(key_left, ticks);
  key = (key_left == 0 -> FREE : key);
  uptime = min(uptime + ticks, TTL);
  record_age = (record_run_id == NONE -> 0 : min(record_age + ticks, TTL))
}

#define may_fail (faults < FAULTS)
#define may_hide_promotion (!shows_promotion || was_promotion_seen || !on(assume_promotion_recorded))

active proctype server() {
  do
  /* A restart. The record may survive in a snapshot, and so may one that a replica copied. */
  :: d_step { may_fail && !DURABLE ->
       forget_key(); disconnect(); draw(run_id); draw(replid);
       uptime = 0; shows_promotion = false }
  :: d_step { record_run_id != run_id && (!DURABLE || shows_promotion) -> drop_record() }
  /* A durable server keeps its key and its record in a restart, but forgets its promotion. */
  :: d_step { may_fail && DURABLE && may_hide_promotion ->
       faults++; disconnect(); draw(run_id); draw(replid);
       uptime = 0; shows_promotion = false }
  /* A failover to a replica that has long been running. */
  :: d_step { may_fail -> promote(); disconnect(); draw(run_id); uptime = TTL }
  /* The same process was a replica for a while. */
  :: d_step { may_fail ->
       promote();
       if :: on(assume_promotion_breaks_connections) -> disconnect() :: else fi }
  /* Another server starts to replicate from this one. */
  :: d_step { shows_promotion && may_hide_promotion ->
       shows_promotion = false; draw(replid) }
  /* The clock steps forward, and the uptime and the record with it. */
  :: d_step { may_fail ->
       faults++; pass(TTL); is_clock_ahead = true;
       client[0].missed_step = client[0].known_run_id != NONE;
       client[1].missed_step = client[1].known_run_id != NONE }
  /* The clock steps back. */
  :: d_step { may_fail && record_run_id != NONE && record_age < TTL ->
       faults++; record_age--; lessen(uptime, (uptime < TTL));
       key_left = (key == FREE -> 0 : key_left + 1) }
  :: d_step {
       pass(1);
       lessen(client[0].guard_left, 1); lessen(client[0].valid_left, 1);
       lessen(client[1].guard_left, 1); lessen(client[1].valid_left, 1) }
  od
}
