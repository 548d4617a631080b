/* What Sentinels show while they fail over, and whom a client may take that to name (V15).

   The Sentinels follow Redis's sentinel.c, whose functions the comments name. Any of them may lead
   a failover at any time, as after SENTINEL FAILOVER, so several can lead at once and can use one
   epoch. A leader may wait for ever: for the promotion, or for a replica that cannot finish its
   sync. A hello may arrive at any Sentinel at any later time, or never.

   The search first picks two terms of different servers. Each gets a marker once a majority has
   named it. The guard (V7) then outlasts those replies, so a lease needs a majority of new ones.
   If both terms get that, each server grants the lock. Every server is taken to stay a master.

   Bounds. Nodes: 3 Sentinels, 2 or 3 servers. Clients: one long-lived, and any number that poll
   only once. Also: two or three failovers; two epochs after the first; any number of resets and
   restarts; no clock. */

#include "common.pml"

mtype:rule = {
  V15_leader_names_nobody, /* off: a leader names the master that it shows */
  V15_same_for_all,        /* off: after a first poll, it names its promoted replica */
  assume_changes_apart
};
mtype:goal = { held_on_new_master, held_after_failback, two_leaders, epoch_lowered, epoch_shared };

#ifndef SERVERS
#define SERVERS 2
#endif
#ifndef FAILOVERS
#define FAILOVERS 2
#endif
#ifndef APART
#define APART 0 /* 1: changes do not overlap, as the promise requires */
#endif
#ifndef RESTARTS
#define RESTARTS 0
#endif

#define EPOCHS 2
#define LONG_LIVED 0
#define SHORT_LIVED 1

/* A term is one number, so that a set of terms is a bit mask. */
#define term(server, epoch) ((epoch) * SERVERS + (server))
#define server_of(t) ((t) % SERVERS)
#define epoch_of(t) ((t) / SERVERS)
#define LAST_TERM term(SERVERS - 1, EPOCHS)

mtype = { idle, wait_promotion, reconf_slaves };

typedef sentinel_state {
  byte master, epoch; /* as SENTINEL MASTER shows them */
  mtype state = idle;
  byte replica, failover_epoch; /* 0 while it is idle */
  byte saved                    /* the term in its file */
};
sentinel_state s[3];
short hellos = 1; /* the terms that have been announced */
byte latest;      /* the result of the last promotion */
byte failovers;

/* ---- Sentinels ---- */

/* sentinelGetCurrentMasterAddress: hellos and the file have the replica before the switch. */
#define announced(n) term((s[n].state == reconf_slaves -> s[n].replica : s[n].master), s[n].epoch)
#define has_seen_result(n) (announced(n) == latest && s[n].state != wait_promotion)
#define may_overlap (!APART || !on(assume_changes_apart))
#define may_begin (may_overlap || has_seen_result(0) && has_seen_result(1) && has_seen_result(2))

inline save() { s[n].saved = RESTARTS * announced(n) }

inline become_idle() {
  s[n].state = idle;
  s[n].replica = 0;
  s[n].failover_epoch = 0
}

/* sentinelResetMasterAndChangeAddress */
inline switch_to(server) {
  s[n].master = server;
  become_idle();
  save()
}

proctype sentinel(byte n) {
  do
  /* sentinelRefreshInstanceInfo: the leader takes its failover's epoch, even after a higher one. */
  :: d_step { s[n].state == wait_promotion ->
       reach(epoch_lowered, s[n].failover_epoch < s[n].epoch);
       s[n].epoch = s[n].failover_epoch;
       s[n].state = reconf_slaves;
       latest = APART * announced(n);
       add(hellos, announced(n));
       save() }
  /* sentinelFailoverSwitchToPromotedSlave */
  :: d_step { s[n].state == reconf_slaves -> switch_to(s[n].replica) }
  /* sentinelAbortFailover. After the promotion, only an overlapping SENTINEL RESET does this. */
  :: d_step { s[n].state == wait_promotion || s[n].state == reconf_slaves && may_overlap ->
       become_idle();
       add(hellos, announced(n)) }
  :: d_step { RESTARTS -> save() }
  :: d_step { RESTARTS ->
       s[n].master = server_of(s[n].saved); s[n].epoch = epoch_of(s[n].saved); become_idle() }
  od
}

/* Sentinel `n` may start a failover with the result `t`, and may hear a hello with it. */
proctype event(byte n, t) {
  do
  /* sentinelStartFailover and sentinelFailoverSelectSlave */
  :: d_step { failovers < FAILOVERS && may_begin && s[n].state == idle &&
              epoch_of(t) > s[n].epoch && server_of(t) != s[n].master ->
       failovers++;
       s[n].state = wait_promotion;
       s[n].replica = server_of(t);
       s[n].failover_epoch = epoch_of(t);
       reach(two_leaders, s[0].state != idle && s[1].state != idle) }
  /* sentinelProcessHelloMessage: with the same address, it neither ends a failover nor saves. */
  :: d_step { has(hellos, t) && epoch_of(t) > s[n].epoch ->
       s[n].epoch = epoch_of(t);
       if :: server_of(t) != s[n].master -> switch_to(server_of(t)) :: else fi;
       add(hellos, announced(n));
       reach(epoch_shared, announced(n) != t) }
  od
}

/* ---- Clients ---- */

byte wanted[2];  /* the term that each kind of client collects replies for */
byte replies[2]; /* the Sentinels that have named it */
bool are_markers_old;

#define takes_face_value (!on(V15_leader_names_nobody) || !on(V15_same_for_all) && c == SHORT_LIVED)
#define names_wanted (s[n].state == idle || takes_face_value -> \
                      term(s[n].master, s[n].epoch) == wanted[c] : \
                      !on(V15_same_for_all) && announced(n) == wanted[c])
#define is_confirmed(c) is_majority(replies[c], 7)

proctype poll(byte c, n) {
  do
  :: d_step { !has(replies[c], n) && names_wanted ->
       add(replies[c], n);
       if :: is_confirmed(c) -> replies[c] = 7 :: else fi;
       reach(held_on_new_master, are_markers_old && is_confirmed(c) && wanted[c] == term(1, 1));
       reach(held_after_failback, are_markers_old && is_confirmed(c) && wanted[c] == term(0, 2));
       require(exclusion, !(are_markers_old && is_confirmed(0) && is_confirmed(1))) }
  od
}

proctype guard() {
  d_step { is_confirmed(0) && is_confirmed(1) ->
    are_markers_old = true;
    replies[0] = 0;
    replies[1] = 0 }
}

init {
  byte n, t;
  atomic {
    select (t : 0 .. LAST_TERM);
    wanted[LONG_LIVED] = t;
    select (t : 0 .. LAST_TERM);
    wanted[SHORT_LIVED] = t;
    server_of(wanted[0]) != server_of(wanted[1]);
    /* Both kinds of client read alike unless this rule is off. */
    wanted[0] < wanted[1] || !on(V15_same_for_all);
    run guard();
    for (n : 0 .. 2) {
      run sentinel(n); run poll(LONG_LIVED, n); run poll(SHORT_LIVED, n);
      for (t : SERVERS .. LAST_TERM) { run event(n, t) }
    }
  }
}
