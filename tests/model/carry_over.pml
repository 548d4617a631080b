/* A marker that keeps its time when its server's replication ID or epoch changes (V11, V12).

   There is one vote, whose server `a` keeps running. A watcher carries the marker over. Other
   clients propose a new marker and put it in place, or overwrite it at once.

   markers.pml needs two things of a marker's time: no key was lost since then, and no other owner's
   vote counted more than L later. A time that breaks either is *spoiled*. It must never be in a
   marker with the owner's present identity. A tick is one poll, and each poll finds a majority.

   Bounds. Nodes: 1 vote. Clients: a watcher, and any others. Also: two changes; L and G8's limit
   are 2 polls. */

#include "common.pml"

mtype:rule = {
  V11_no_promotion,
  V11_no_missed_sample,
  V11_no_gap,                /* off: the old term's confirmation may have ended */
  V11_compares_marker,
  V11_deadline,              /* off: the script may run at any later time */
  V11_untouched,             /* off: a cluster's epoch is carried over without WATCH */
  V11_watch_precedes_poll,   /* off: the watch may begin after the old term's last poll */
  V11_check_follows_poll,    /* off: EXEC may precede the poll that shows the new term */
  V12_same_identity,         /* off: a proposal for another identity gives its time */
  assume_promotion_stays     /* INFO shows a promotion for two polls */
};
mtype:goal = { replication_id_carried, epoch_carried, proposal_taken };

#ifndef CLUSTER
#define CLUSTER 0
#endif
#ifndef CHANGES
#define CHANGES 2
#endif

#define L 2
#define LIMIT 2 /* G8's; the library's is longer than L */
#define NONE 0

typedef record {
  byte replid, epoch;
  byte time; /* a number that is never reused; NONE if there is no record */
  byte age;  /* up to L */
  bool is_spoiled
};
record marker, proposal;
byte times = 1, changes;

/* The server, the witnesses, and the other owner. */
byte replid, epoch;
bool shows_promotion, is_replaced;
byte promotion_left;
byte other_age, other_left;

/* The watcher. */
byte seen_replid, seen_epoch, sample_age, confirmed_left;
byte old_replid, old_epoch, old_time, old_left; /* the marker that it last found valid */
mtype = { unwatched, watched, polled, verified };
mtype watch = unwatched;
bool is_touched;
byte script_replid, script_epoch, script_old_epoch, script_time, script_left;

#define is_current(r) (r.time != NONE && r.replid == replid && r.epoch == epoch && !is_replaced)

inline check_marker() { require(true_age, !(is_current(marker) && marker.is_spoiled)) }
inline erase(r) { r.replid = 0; r.epoch = 0; r.time = NONE; r.age = 0; r.is_spoiled = false }
inline write(r) { erase(r); r.replid = replid; r.epoch = epoch; times++; r.time = times }
inline touch() { is_touched = (watch == watched || watch == polled) }

inline lose_keys() {
  marker.is_spoiled = marker.time != NONE;
  proposal.is_spoiled = proposal.time != NONE;
  touch()
}

#define may_change (changes < CHANGES)

proctype deployment() {
  do
  /* A first replica, a backup or a dropped backlog. */
  :: d_step { may_change && (promotion_left == 0 || !on(assume_promotion_stays)) ->
       changes++; replid++; shows_promotion = false; promotion_left = 0 }
  /* It imports another slot, or an operator registers it with the Sentinels again. */
  :: d_step { may_change && !is_replaced -> changes++; epoch++ }
  /* It is demoted, copies a stale master that has its marker, and is promoted again. */
  :: d_step { may_change ->
       changes++; replid++; lose_keys(); shows_promotion = true; promotion_left = 2 }
  /* The slot leaves, loses keys, and returns with its marker. */
  :: d_step { may_change && CLUSTER && !is_replaced -> changes++; epoch++; lose_keys() }
  /* It is cut off and replaced, and returns without having noticed. */
  :: d_step { may_change && !is_replaced ->
       changes++; epoch++; is_replaced = true; other_age = 0; other_left = L }
  :: d_step { is_replaced -> epoch++; is_replaced = false }
  :: d_step { other_left > 0 && other_age >= L + LIMIT ->
       marker.is_spoiled = marker.is_spoiled || marker.age >= L;
       proposal.is_spoiled = proposal.is_spoiled || proposal.age >= L;
       check_marker() }
  /* FLUSHALL. */
  :: d_step { may_change -> changes++; erase(marker); erase(proposal); touch() }
  od
}

#define may_write (!is_replaced && !is_current(marker) && times <= CHANGES + 1)

proctype other_clients() {
  do
  :: d_step { may_write -> write(marker); touch() }
  :: d_step { may_write && marker.time != NONE && !is_current(proposal) -> write(proposal) }
  :: d_step { !is_replaced && marker.time != NONE && !is_current(marker) &&
              proposal.time > marker.time && (is_current(proposal) || !on(V12_same_identity)) ->
       marker.replid = replid; marker.epoch = epoch; marker.time = proposal.time;
       marker.age = proposal.age; marker.is_spoiled = proposal.is_spoiled;
       erase(proposal); touch();
       reach(proposal_taken, marker.age > 0);
       check_marker() }
  od
}

#define is_valid (marker.time != NONE && marker.replid == seen_replid && \
                  marker.epoch == seen_epoch && confirmed_left > 0)
#define is_broken (seen_replid != replid && shows_promotion && on(V11_no_promotion) || \
                   sample_age >= 2 && on(V11_no_missed_sample))
#define has_changed (old_time != NONE && (seen_replid != old_replid || seen_epoch != old_epoch))
#define has_proof (!CLUSTER || seen_epoch == old_epoch || watch == verified || !on(V11_untouched))
#define may_verify (watch == polled || watch == watched && !on(V11_watch_precedes_poll))
#define is_same_marker (marker.time == script_time && marker.epoch == script_old_epoch)

proctype watcher() {
  do
  /* INFO. */
  :: d_step {
       old_time = (is_broken -> NONE : old_time);
       seen_replid = replid;
       sample_age = 0 }
  /* A poll of the witnesses. */
  :: d_step { !is_replaced ->
       if
       :: watch == watched && epoch == old_epoch && old_time != NONE -> watch = polled
       :: watch == verified && epoch != seen_epoch && on(V11_check_follows_poll) -> watch = unwatched
       :: else
       fi;
       seen_epoch = epoch;
       confirmed_left = L }
  :: d_step { is_valid ->
       if :: watch == verified || old_epoch != marker.epoch -> watch = unwatched :: else fi;
       old_replid = marker.replid; old_epoch = marker.epoch; old_time = marker.time;
       old_left = confirmed_left }
  :: d_step { CLUSTER && watch == unwatched -> watch = watched; is_touched = false }
  :: d_step { may_verify && (seen_epoch != old_epoch || !on(V11_check_follows_poll)) ->
       watch = (is_touched -> unwatched : verified);
       is_touched = false }
  :: d_step { has_changed && confirmed_left > 0 && (old_left > 0 || !on(V11_no_gap)) && has_proof ->
       script_replid = seen_replid; script_epoch = seen_epoch;
       script_old_epoch = old_epoch; script_time = old_time; script_left = 2 }
  /* The script arrives. */
  :: d_step { script_left > 0 && (is_same_marker || !on(V11_compares_marker)) ->
       reach(replication_id_carried, marker.replid != script_replid);
       reach(epoch_carried, marker.epoch != script_epoch);
       if :: marker.time != script_time -> marker.is_spoiled = true :: else fi;
       marker.replid = script_replid; marker.epoch = script_epoch; marker.time = script_time;
       erase(proposal); touch();
       script_left = 0;
       check_marker() }
  od
}

proctype tick() {
  do
  :: d_step {
       marker.age = (marker.time == NONE -> 0 : min(marker.age + 1, L));
       proposal.age = (proposal.time == NONE -> 0 : min(proposal.age + 1, L));
       lessen(promotion_left, 1);
       lessen(other_left, !is_replaced);
       other_age = (other_left == 0 -> 0 : min(other_age + 1, L + LIMIT));
       sample_age = min(sample_age + 1, 2);
       lessen(confirmed_left, 1);
       lessen(old_left, 1);
       lessen(script_left, on(V11_deadline));
       if
       :: script_left == 0 ->
          script_replid = 0; script_epoch = 0; script_old_epoch = 0; script_time = NONE
       :: else
       fi }
  od
}

init {
  atomic {
    marker.time = 1;
    marker.age = L;
    run deployment(); run other_clients(); run watcher(); run tick()
  }
}
