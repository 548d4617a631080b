/* Which server owns one vote: polls, terms and the right to write a marker (V3 to V6).

   The search first picks a history of changes. A node's view is the set of changes that it knows,
   and gives a term and a list of masters. Nodes learn in any order, or never.

   A writer collects replies for one view and writes a marker. A voter collects replies for another
   view and counts a vote. Clients share nothing, so these two stand for any pair. The writer's
   replies never expire, its write may be late, and every marker that the voter needs exists.

   Terms are numbered by the change that starts them. markers.pml assumes `one_owner`.

   Bounds. Nodes: 1 to 5 masters, or 1 to 4 Sentinels. Clients: one writes a marker, one counts a
   vote. Also: one vote; three changes of its owner or of the masters, or two with more than three
   witnesses; L is 1 tick. */

#include "common.pml"

mtype:rule = {
  V3_same_masters,             /* off: the voter counts a reply that lists other masters */
  V3_only_listed,              /* off: it counts a node that is not in the list */
  V3_counts_once,              /* off: it counts a witness with two addresses twice */
  V4_majority,                 /* off: one reply suffices */
  V4_replies_expire,
  V4_from_send,                /* off: L counts from the reply's arrival */
  V4_checks_server,            /* off: the voting connection may lead to an earlier owner */
  V4_epoch,                    /* off: a reply need only name the owner */
  V5_epoch,                    /* off: a marker's identity lacks the epoch */
  V6_majority,                 /* off: the first reply with a new term suffices */
  V6_without_owner,            /* off: the new owner counts itself */
  assume_witnesses_keep_state,
  assume_same_sentinels,       /* up to one added or removed; off: one is swapped */
  assume_return_raises_epoch,  /* off: a former owner gets its slot back in its old term */
  assume_close_lists,          /* the old and new owners' lists of masters; see may_answer */
  assume_close_to_marker_list, /* off: only close to the new owner's latest list */
  assume_common_master         /* off: a cluster's only master may be replaced */
};
mtype:goal = { old_owner_votes_after_marker, returned_owner_marked, marked_with_other_masters };

#ifndef MASTERS
#define MASTERS 3
#endif
#ifndef SENTINELS
#define SENTINELS 0 /* 0: a cluster */
#endif
#ifndef CHANGES
#define CHANGES 2 /* at most 3 */
#endif
#ifndef TAKEOVERS
#define TAKEOVERS 0 /* 1: every change replaces a master by a new one */
#endif

#define L 1
#define FIRST_SPARE (SENTINELS + !SENTINELS * MASTERS) /* each change has a spare node */
#define NODES (FIRST_SPARE + CHANGES) /* at most 8 */
#define FIRST_LIST (only(FIRST_SPARE) - 1)
#define ALL_CHANGES (only(CHANGES) - 1)
#define VIEWS 8
#define NO_VIEW 255
#define VOTER 0
#define WRITER 1

mtype = { unsent, sent, arrived };

typedef client_state {
  byte view;
  byte list;    /* of witnesses */
  byte replies
};
client_state client[2];

byte owner[CHANGES + 1], epoch[CHANGES + 1]; /* of each term */
byte term_of[VIEWS], list_of[VIEWS];         /* of each view; NO_VIEW if no node can have it */
byte known[8];                               /* each node's view */
byte changes;
bool is_marked;
mtype polls = unsent; /* the voter's */
byte grace_left;   /* until the new marker is L old */
byte replies_left; /* until the voter's first poll is L old */
byte i; /* 0 between steps */

/* common.pml's size() stops at five members. */
#define count(set) (size(set) + size((set) >> 5))

/* ---- The history ---- */

#define all_so_far (only(changes) - 1)
#define masters list_of[all_so_far]
#define last_term term_of[all_so_far]
#define last_owner owner[last_term]
#define new_epoch (changes + 1)
#define spare (FIRST_SPARE + changes)

/* Extends each view by the next change. A node that knows a term knows the earlier terms, and one
   that knows of a master's departure knows of its arrival. */
inline record(starts_term, added, removed) {
  for (i : 0 .. all_so_far) {
    list_of[only(changes) + i] = (list_of[i] | (added)) & ~(removed);
    if
    :: term_of[i] == NO_VIEW || starts_term && term_of[i] != last_term ||
       !SENTINELS && (list_of[i] & (removed)) != (removed) ->
       term_of[only(changes) + i] = NO_VIEW
    :: else -> term_of[only(changes) + i] = (starts_term -> changes + 1 : term_of[i])
    fi
  }
  i = 0;
  changes++
}

inline start_term(next_owner, next_epoch, removed) {
  owner[changes + 1] = next_owner;
  epoch[changes + 1] = next_epoch;
  record(true, only(owner[changes + 1]), removed)
}

#define is_replaced(n) (n != last_owner && (n == 0 || n == owner[1] || n == owner[CHANGES - 1]))
#define is_other_master(n) (!SENTINELS && n != last_owner && has(masters, n))
#define may_take_over(n) (n == spare || is_other_master(n) || is_replaced(n))

/* `n` is the node that the change concerns, and `gone` the set of masters that it removes. */
inline change(n, gone) {
  if
  /* A failover, a takeover, a migration or a return, which may leave the old owner other slots. */
  :: may_take_over(n) -> start_term(n, new_epoch, gone)
  /* The owner imports another slot, or the Sentinel that leads a failover has yet to switch. */
  :: n == last_owner && !gone -> start_term(n, new_epoch, 0)
  /* That Sentinel switches, or the master's address leads to a new server. */
  :: SENTINELS && n == spare -> start_term(n, epoch[last_term], gone)
  /* DELSLOTS and ADDSLOTS give the slot back. */
  :: n == 0 && n != last_owner && !on(assume_return_raises_epoch) -> start_term(0, 0, gone)
  /* Another shard is added, removed or fails over. */
  :: !SENTINELS && n == spare && !gone -> record(false, only(n), 0)
  :: is_other_master(n) && !gone -> record(false, 0, only(n))
  :: is_other_master(n) && !gone -> record(false, only(spare), only(n))
  fi
}

/* ---- Polls ---- */

#define me client[c]
#define term(c) term_of[client[c].view]
#define owner_for(c) owner[term(c)]

#define is_witness (has(me.list, n) || c == VOTER && !on(V3_only_listed))
#define names_term (term_of[seen] != NO_VIEW && owner[term_of[seen]] == owner_for(c) && \
                    (epoch[term_of[seen]] == epoch[term(c)] || !on(V4_epoch)))
#define lists_same (SENTINELS || list_of[seen] == me.list || \
                    c == VOTER && n != owner_for(c) && !on(V3_same_masters))

/* Once the marker is written, a part of the cluster that still names an earlier term lists the
   writer's masters, but for one that was added, removed or replaced. An owner that needs other
   witnesses is no such part by itself. */
#define new_list (on(assume_close_to_marker_list) -> client[WRITER].list : list_of[ALL_CHANGES])
#define is_close(list) (count(list & ~new_list) <= 1 && count(new_list & ~list) <= 1 && \
                        (list & new_list || !on(assume_common_master)))
#define needs_others (n == owner_for(c) && me.list != only(n))
#define may_answer (SENTINELS || !is_marked || !on(assume_close_lists) || needs_others || \
                    is_close(list_of[seen]))

#define is_asking (c == VOTER -> polls == sent : !is_marked)
#define may_learn ((known[n] & ~seen) == 0 || !on(assume_witnesses_keep_state))

/* Node `n` answers client `c` with the view `seen`. Only replies that count have a process. */
proctype reply(byte c, n, seen) {
  do
  :: d_step { is_asking && !has(me.replies, n) && may_learn && may_answer ->
       known[n] = seen;
       add(me.replies, n) }
  od
}

/* ---- The two clients ---- */

#define has_owner (SENTINELS || has(me.replies, owner_for(c)))
#define quorum (count(me.list) / 2 + 1)

#define omits_owner (!SENTINELS && on(V6_without_owner))
#define has_majority (count(me.replies) - omits_owner >= min(quorum, count(me.list) - omits_owner))

proctype writer(byte c) {
  d_step { has_owner && (on(V6_majority) -> has_majority : me.replies) ->
    reach(returned_owner_marked, owner_for(c) == 0 && owner[1] != 0);
    reach(marked_with_other_masters, count(me.list & ~FIRST_LIST) == 2);
    is_marked = true;
    grace_left = L;
    me.replies = 0 }
}

#define confirmations (count(me.replies) + (me.replies && !on(V3_counts_once)))
#define is_confirmed (has_owner && confirmations >= (on(V4_majority) -> quorum : 1))

proctype voter(byte c) {
  do
  :: d_step { polls == unsent -> polls = sent; replies_left = L }
  :: d_step { polls == sent && !on(V4_from_send) -> polls = arrived }
  :: d_step { is_marked && is_confirmed && (polls == arrived || on(V4_from_send)) ->
       reach(old_owner_votes_after_marker, true);
       require(one_owner, grace_left > 0) }
  od
}

proctype time() {
  do
  :: d_step {
       lessen(grace_left, 1);
       lessen(replies_left, on(V4_replies_expire) && (on(V4_from_send) || polls == arrived));
       if :: replies_left == 0 -> polls = unsent; client[VOTER].replies = 0 :: else fi }
  od
}

/* ---- The choice of a history and two views ---- */

#define is_term(t) (term_of[only(t) - 1] == t)
#define is_voting_server(t) (owner[t] == owner_for(VOTER) || !on(V4_checks_server))
#define voter_accepts(t) (is_voting_server(t) && (epoch[t] == epoch[term(VOTER)] || !on(V5_epoch)))
#define is_overwritten(t) (t != term(VOTER) && owner[t] == owner_for(WRITER))
#define is_outdated(t) (t < term(WRITER) && !is_overwritten(t))

inline pick(value, last) {
  value = 0;
  do :: value < last -> value++ :: break od
}

inline pick_view() {
  pick(me.view, ALL_CHANGES);
  term(c) != NO_VIEW;
  if
  :: !SENTINELS -> me.list = list_of[me.view]
  :: SENTINELS -> me.list = FIRST_LIST
  :: SENTINELS && c == VOTER -> me.list = FIRST_LIST | only(FIRST_SPARE)
  :: SENTINELS > 1 && c == VOTER -> me.list = FIRST_LIST & ~1
  :: SENTINELS && c == VOTER && !on(assume_same_sentinels) -> me.list = FIRST_LIST << 1
  fi
}

init {
  byte c, n, seen, gone;
  byte marker; /* the term in which the voter's marker was written */
  atomic {
    list_of[0] = FIRST_LIST;
    do
    :: changes < CHANGES ->
       pick(n, spare);
       if :: gone = 0 :: !SENTINELS && n != last_owner -> gone = only(last_owner) fi;
       change(n, gone);
       !TAKEOVERS || has(masters, spare - 1) && count(masters) == MASTERS
    :: else -> break
    od;
    for (c : VOTER .. WRITER) { pick_view() }
    pick(marker, term(VOTER));
    is_term(marker) && voter_accepts(marker) && is_outdated(marker);

    run voter(VOTER); run writer(WRITER); run time();
    for (c : VOTER .. WRITER) {
      for (n : 0 .. NODES - 1) {
        for (seen : 0 .. ALL_CHANGES) {
          if :: is_witness && names_term && lists_same -> run reply(c, n, seen) :: else fi
        }
      }
    }
    gone = 0
  }
}
