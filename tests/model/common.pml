/* Switches, goals and properties for all models; docs/internals/models.md explains them.

   A model declares its switches as `mtype:rule` and its goals as `mtype:goal`, so a misspelt
   name does not compile. -DOFF=name turns a switch off, and -DGOAL=name makes reaching a goal an
   error, which shows that the model can get there.

   Switches named assume_ stand for conditions of the promise, or for limits of the guards that
   work beyond it. Turning one off gives two holders. In
   witnesses and sentinels it gives two owners of one vote, in membership a client in the wrong
   cluster, and in inheritance a falling fence.
   - assume_one_adopter: A token is adopted only after its lease has ended.
   - assume_no_release_in_flight: No release of a token is in flight when it is adopted.
   - assume_no_wake_up_in_flight: Nor is a wake-up that such a release sent.
   - assume_no_adoption_after_unverified_restart: No token is adopted on an unverified node within a
     guard of its restart. An empty restart and a token that was never released are enough to break
     exclusion.
   - assume_commands_die_with_server: No proxy delivers a command to a later process of an
     unverified node.
   - assume_promotion_recorded: Some client sees a promotion before it vanishes from `INFO`.
   - assume_promotion_breaks_connections: A node does not become a replica and a master again
     unnoticed on one connection (D2). roles.pml shows when that holds.
   - assume_long_demotion: A node that becomes a replica stays one for longer than a check of its
     role lasts, plus the limit of an attempt.
   - assume_no_write_between: A reader's fence need not exceed that of a writer whose owner has kept
     a read lease, once the counter is lost.
   - assume_new_owner_name: A writer's fence is in order only if no other acquire has used its owner
     name before its grant.
   - assume_failed_acquires_count: That includes the acquires that were never granted.
   - assume_client_clock: If one server can be a quorum, the client's wall clock has not stepped
     together with that server's.
   - assume_listed_addresses: No listed address leads to another cluster that accepts the login.
   - assume_changes_apart: A failover begins only when every Sentinel has seen the result of the
     last one, and no leader is reset. A Sentinel that misses a failover and its fail-back does not
     save the new epoch, and goes back to an earlier term when it restarts.
   - assume_witnesses_keep_state: A witness never goes back to an earlier term.
   - assume_same_sentinels: Clients list the same Sentinels, or lists that differ by one added or
     removed Sentinel.
   - assume_informed_start: With one name, a new client reaches a Sentinel that knows all its live
     peers.
   - assume_most_remember: With one name, fewer than half of the Sentinels lack a live peer within
     one `L`.
   - assume_no_split_join: No new Sentinel joins one that has forgotten its peers.
   - assume_no_exemption: No client that is exempt from V10 reaches a different Sentinel than the
     others.
   - assume_return_raises_epoch: A slot returns to a former owner only with a new epoch. `CLUSTER
     DELSLOTS` keeps the slot's keys and `ADDSLOTS` keeps the epoch, so together they revive an old
     marker.
   - assume_close_lists: A part of a cluster that still names a replaced owner lists the same
     masters as the new owner, except for one that was added, removed or replaced. Two takeovers
     across a partition break this.
   - assume_close_to_marker_list: That comparison includes the list under which the new marker was
     written. A replica that is promoted later may not know the new owner, and can confirm the old
     one.
   - assume_common_master: The two lists share a master. A cluster's only master has no witness to
     its replacement.
   - assume_long_ttls_ended, assume_max_ttl_first, assume_old_limit_waited,
     assume_lists_raised_first: A TTL limit is changed as the runbook says.
   - assume_promotion_stays: `INFO` shows a promotion for two polls, or the server was a replica for
     less than one.
   - assume_count_not_reset: No `CONFIG RESETSTAT` follows an eviction before a client has seen it.
   - assume_script_flush_counted: `INFO` shows a `SCRIPT FLUSH` that comes with a flush.
   - assume_trace_loadable: No client votes without the trace, unless none can load it.
   - assume_policy_known: A server evicts nothing within 5 s of being allowed to.
   - assume_no_old_client: All clients read the stamp.
   - assume_no_durable_restart: A durable node does not restart within a guard before or after a loss.
   - assume_no_swap_back: No `SWAPDB` brings an old stamp back.
   - assume_four_endpoints: If an endpoint without witnesses can lead to two masters at once, the
     list has four endpoints. Quorums of three endpoints may share only that one. */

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
bool no_early_rival = true; /* no rival is granted before a lost lease's last valid_until */
bool steady_clock = true; /* a clock offset that has not changed starts no second guard */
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
