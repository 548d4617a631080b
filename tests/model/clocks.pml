/* What a new client compares an unwatched clock with, when votes may share a server (D4, V9).

   A holder has its key on all three votes. One server's clock has stepped forward, so the keys there
   have expired. The new client samples the servers in any order, and may win a round at any time.
   detection.pml assumes that this comparison finds the step.

   Bounds. Nodes: 3 votes on 1 to 3 servers. Clients: a new one. Also: one step. */

#include "common.pml"

mtype:rule = {
  D4_compares_with_median,
  D4_compares_lone_clock, /* off: the only sampled clock is its own median */
  assume_client_clock     /* off: the client's wall clock is as far ahead as the server's */
};
mtype:goal = { suspicion_withdrawn };

#define SERVERS 3
#define STEPPED 0

byte server_of[3]; /* each vote's */
byte wall;         /* the client's clock: 0 behind the right time, 1 right, 2 ahead */
byte sampled, guarded, suspected;

#define clock(s) (1 + (s == STEPPED))
#define lower_median 1 /* of two or three clocks, of which one is ahead */
#define counts(s) (has(sampled, s) && !has(guarded | suspected, s))
#define says_yes(v) (server_of[v] == STEPPED && counts(STEPPED))

proctype sample(byte s) {
  d_step {
    add(sampled, s);
    if
    :: size(sampled) == 1 -> put(suspected, s, on(D4_compares_lone_clock) && clock(s) > wall)
    :: else ->
       put(guarded, STEPPED, on(D4_compares_with_median) && has(sampled, STEPPED) &&
                             clock(STEPPED) > lower_median);
       reach(suspicion_withdrawn, suspected & ~guarded);
       suspected = 0
    fi;
    require(exclusion, says_yes(0) + says_yes(1) + says_yes(2) < 2)
  }
}

init {
  byte i;
  atomic {
    for (i : 0 .. 2) {
      if :: server_of[i] = 0 :: server_of[i] = 1 :: server_of[i] = 2 fi
    }
    if :: wall = 0 :: wall = 1 :: !on(assume_client_clock) -> wall = 2 fi;
    for (i : 0 .. SERVERS - 1) { run sample(i) }
  }
}
