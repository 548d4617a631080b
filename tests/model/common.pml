/* Switches, goals and properties for all models; docs/models.md explains them.

   A model declares its switches as `mtype:rule` and its goals as `mtype:goal`, so a misspelt
   name does not compile. -DOFF=name turns a switch off, and -DGOAL=name makes reaching a goal an
   error, which shows that the model can get there. */

#ifndef OFF
#define OFF 0
#endif
#ifndef GOAL
#define GOAL 0
#endif
#define on(name) (OFF != name)

/* Each property is a variable, so that the verifier's message names it. */
bool exclusion = true;   /* no two conflicting leases are held at once */
bool fence_order = true; /* a grant's fence exceeds the earlier ones */
bool no_revival = true;  /* a token is not held again after another client held the lock */
bool one_owner = true;   /* a replaced owner's votes stop counting within L of the new marker */
bool one_cluster = true; /* a client accepts no reply from another cluster */
bool true_age = true;    /* a valid marker is no older than the last loss of keys or other owner */
bool goal_unreached = true;

/* These are macros because Spin garbles `(a -> b : c)` in an argument of a nested inline. */
#define require(property, condition) property = (condition); assert(property)
#define reach(name, condition) require(goal_unreached, !(GOAL == name && (condition)))

/* Sets of nodes or clients are bit masks. */
#define only(n) (1 << (n))
#define has(set, n) (((set) >> (n)) & 1)
#define add(set, n) set = (set) | only(n)
#define remove(set, n) set = (set) & ~only(n)
#define put(set, n, is_in) set = ((is_in) -> (set) | only(n) : (set) & ~only(n))
#define size(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3) + has(set, 4))
#define is_majority(set, of) (2 * size((set) & (of)) > size(of))

#define max(a, b) ((a) > (b) -> (a) : (b))
#define min(a, b) ((a) < (b) -> (a) : (b))

/* Timers count the ticks that are left. */
#define lessen(timer, ticks) timer = ((timer) > (ticks) -> (timer) - (ticks) : 0)
