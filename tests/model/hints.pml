/* The hint of a fenced attempt, from clock samples that may be slow (F1).

   All times are offsets from the true time. A sample bounds a server's offset: a pause of the server
   raises the upper bound, and a pause of the client lowers the lower bound. The samples behind the
   votes are no slower than the attempt. fences.pml assumes that a hint follows the clock: a counter
   may be lost one guard before or after this grant, so its fence must be less than a guard off.

   Bounds. Nodes: 3 servers, of which one or two are a quorum. Clients: 1. Also: one wrong clock;
   the client's wall clock is right, far ahead or far behind. */

#include "common.pml"

mtype:rule = {
  F1_lower_bound,    /* off: the hint is the median of the upper bounds */
  F1_median_caps,    /* off: the hint is the highest lower bound */
  F1_keeps_precise,  /* off: each sample replaces the last */
  F1_ignores_client, /* off: the client's wall clock stands in for a server that is not sampled */
  F1_corrects_hint   /* off: the samples behind the votes change no fence */
};
mtype:goal = { hint_corrected };

#ifndef QUORUM
#define QUORUM 2 /* 1: a cluster's master is a quorum by itself */
#endif
#ifndef WRONG
#define WRONG 0 /* the offset of server 0; if it is not 0, all servers begin with a precise sample */
#endif

#define GUARD 10
#define TOLERANCE 1
#define LIMIT 5 /* of an attempt (G8) */
#define PAUSE 20
#define FAR 100

short least[3], most[3], wall, hint;
byte sampled, voted;
bool is_sent;

#define offset(s) (s == 0 -> WRONG : 0)

inline take_sample(s, before, after) {
  if
  :: !has(sampled, s) || before + after <= most[s] - least[s] || !on(F1_keeps_precise) ->
     least[s] = offset(s) - after; most[s] = offset(s) + before
  :: else
  fi;
  add(sampled, s)
}

short time, low, middle, high, best, bound;
byte i, count;

/* Sets `time` as servers_offset() does. */
inline estimate() {
  low = 2 * FAR; high = -2 * FAR; best = -2 * FAR; middle = 0; count = 0;
  for (i : 0 .. 2) {
    if
    :: has(sampled, i) || !on(F1_ignores_client) ->
       bound = (has(sampled, i) -> most[i] : wall);
       low = min(low, bound); high = max(high, bound); middle = middle + bound; count++;
       bound = (has(sampled, i) -> least[i] : wall);
       best = max(best, bound)
    :: else
    fi
  }
  middle = (count == 3 -> middle - low - high : (2 * wall > low + high -> high : low));
  time = (!on(F1_lower_bound) -> middle : (on(F1_median_caps) -> min(best, middle) : best));
  low = 0; high = 0; best = 0; middle = 0; bound = 0; count = 0; i = 0
}

proctype server(byte s) {
  do
  :: d_step { take_sample(s, 0, 0) }
  :: d_step { take_sample(s, PAUSE, 0) }
  :: d_step { take_sample(s, 0, PAUSE) }
  :: d_step { is_sent -> take_sample(s, LIMIT, 0); add(voted, s) }
  :: d_step { is_sent -> take_sample(s, 0, LIMIT); add(voted, s) }
  od
}

init {
  atomic {
    if :: wall = -FAR :: wall = 0 :: wall = FAR fi;
    if :: WRONG != 0 -> take_sample(0, 0, 0); take_sample(1, 0, 0); take_sample(2, 0, 0) :: else fi;
    run server(0); run server(1); run server(2)
  }
  d_step { size(sampled) >= QUORUM -> estimate(); hint = time; is_sent = true }
  d_step { size(voted) >= QUORUM ->
    estimate();
    if
    :: hint + TOLERANCE < time && on(F1_corrects_hint) -> reach(hint_corrected, true); hint = time
    :: else
    fi;
    require(fence_order, -GUARD < hint && hint < GUARD) }
}
