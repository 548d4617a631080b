/* A promotion behind an open connection, seen by a client that may be paused or cut off (D2, D7).

   There is one node, and another client holds the lock for the whole run. The node becomes a
   replica, loses the key in a resynchronisation, and is promoted again. As in Redis, the promotion
   draws a new replication ID, and dropping the backlog draws another and hides the promotion. The
   client may skip its regular checks for any time. Requests and replies keep their order, and take
   any time. detection.pml assumes that such a promotion is noticed.

   Bounds. Nodes: 1. Clients: 1, and the holder. Also: one promotion; 6 ticks; two commands and
   two replies in flight. */

#include "common.pml"

mtype:rule = {
  D2_recent_check,       /* off: a vote counts whenever the role was last checked */
  D2_dated_by_write,     /* off: a check is as recent as its reply */
  D2_error_is_no_answer,
  D7_new_id_reads_record,
  D7_votes_await_record,
  assume_promotion_recorded,
  assume_long_demotion
};
mtype:goal = { guarded_by_check, guarded_by_record, vote_without_check };

#define TTL 6
#define LASTS 1 /* how long a check covers votes */
#define L 1     /* the limit of an attempt (G8) */

mtype = { check, read_record, acquire, failed, as_replica, promoted, same_id, new_id, found, missing,
          said_yes, said_no };
chan requests = [2] of { mtype, byte }; /* the second field is the time of the write */
chan replies = [2] of { mtype, byte };

byte clock;

mtype:phase = { first_master, replica, shows_promotion, hides_promotion };
mtype:phase phase = first_master;
byte demoted_at;
bool is_recorded;

byte answered; /* when the latest answered check was written */
bool is_guarded, awaits_record, knows_new_id;

active proctype server() provided (!is_guarded) {
  mtype what;
  byte written;
  do
  :: d_step { phase == first_master -> phase = replica; demoted_at = clock }
  :: d_step { phase == replica && (clock - demoted_at > LASTS + L || !on(assume_long_demotion)) ->
       phase = shows_promotion; demoted_at = 0 }
  :: d_step { phase == shows_promotion -> is_recorded = true } /* by another client */
  :: d_step { phase == shows_promotion && (is_recorded || !on(assume_promotion_recorded)) ->
       phase = hides_promotion }
  :: atomic { nempty(requests) && nfull(replies) ->
       requests ? what, written;
       if
       :: what == check -> what = failed
       :: what == check && phase == first_master -> what = same_id
       :: what == check && phase == replica -> what = as_replica
       :: what == check && phase == shows_promotion -> what = promoted
       :: what == check && phase == hides_promotion -> what = new_id
       :: what == read_record -> what = (is_recorded -> found : missing)
       :: what == acquire -> what = (phase == first_master || phase == replica -> said_no : said_yes)
       fi;
       replies ! what, written;
       what = 0; written = 0 }
  :: d_step { clock < TTL - 1 -> clock++ }
  od
}

#define is_covered(written) ((written - answered <= LASTS || !on(D2_recent_check)) && \
                             !(awaits_record && on(D7_votes_await_record)))

active proctype client() provided (!is_guarded) {
  mtype what;
  byte written;
  do
  :: requests ! check, clock
  :: requests ! acquire, clock
  :: atomic { awaits_record && nfull(requests) -> requests ! read_record, 0 }
  :: atomic { replies ? what, written ->
       if
       :: what == same_id || what == new_id || what == failed && !on(D2_error_is_no_answer) ->
          answered = (on(D2_dated_by_write) -> written : clock);
          if
          :: what == new_id && !knows_new_id ->
             knows_new_id = true; awaits_record = on(D7_new_id_reads_record)
          :: else
          fi
       :: what == as_replica || what == promoted -> reach(guarded_by_check, true); is_guarded = true
       :: what == found -> reach(guarded_by_record, true); is_guarded = true
       :: what == missing -> awaits_record = false
       :: what == said_yes && clock - written <= L ->
          reach(vote_without_check, !is_covered(written));
          require(exclusion, !is_covered(written))
       :: else
       fi;
       what = 0; written = 0 }
  od
}
