/// @file
/// The C API, in C99. Link `redlock-c`. docs/c-api.md is the manual, and lists the options.
///
/// Its binary interface is stable: later versions only add functions, options and status codes.
///
/// **Errors.** A function that can fail returns a ::redlock_status. If its last argument `message`
/// is not NULL, it receives NULL on success, and otherwise a text that the caller frees with
/// redlock_free() (or NULL, without memory). On failure, output handles are set to NULL. A NULL
/// argument is REDLOCK_INVALID_ARGUMENT unless the function allows it. No exception escapes.
///
/// **Ownership.** The caller frees each handle once, with its own function, in any order; each of
/// these accepts NULL. No other call may use the handle at that time. Functions copy their
/// arguments, and keep no pointer to them, except a callback and its `context`.
///
/// **Threads.** Do not call any function from a signal handler, or in a thread that
/// pthread_cancel() may end. Callbacks never run inside the call that started them. They run one at
/// a time on a thread of the manager or, once that is freed, on a temporary one. They may call any
/// function, and must return normally. One that blocks delays the others, so it must not wait for a
/// lock that another callback is to receive or release.
///
/// **Interpreters.** Free the manager before an interpreter that runs its callbacks shuts down. If
/// a callback ends its thread with pthread_exit(), as Python does then, that thread runs no further
/// callbacks, and redlock_manager_free() does not wait for them. It does wait for a thread that is
/// only blocked, as Python 3.13.8 and later leave it. During such a shutdown, call only
/// redlock_manager_close(), which releases the locks, and keep the callbacks valid.
///
/// **fork().** A child may only free its inherited handles, and call redlock_lease_held(), which
/// returns 0. It needs a manager of its own.

#ifndef REDLOCK_REDLOCK_C_H
#define REDLOCK_REDLOCK_C_H

// NOLINTBEGIN(modernize-*, readability-identifier-naming): this is C
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)

/// Makes the compiler warn if a call's result is ignored: the work would then run without the lock.
#define REDLOCK_MUST_CHECK __attribute__((warn_unused_result))

/// The result of a call. docs/options.md explains the codes that redlock::errc also has.
typedef enum redlock_status {
  REDLOCK_OK = 0,                  ///< The call succeeded.
  REDLOCK_HELD_BY_OTHER = 1,       ///< Another client has the lock.
  REDLOCK_NO_QUORUM = 2,           ///< Too few nodes replied.
  REDLOCK_TOO_SLOW = 3,            ///< A quorum replied too late.
  REDLOCK_LOST = 4,                ///< The lease was lost.
  REDLOCK_NOT_HELD = 5,            ///< The lease was released.
  REDLOCK_CANCELLED = 6,           ///< redlock_cancel_request() ended the wait.
  REDLOCK_SHUT_DOWN = 7,           ///< The manager was closed.
  REDLOCK_INVALID_ARGUMENT = 8,    ///< An argument or option is wrong.
  REDLOCK_WOULD_DEADLOCK = 9,      ///< The wait could never end.
  REDLOCK_LIMIT_REACHED = 10,      ///< Too many operations are in progress.
  REDLOCK_BAD_CONFIGURATION = 11,  ///< The nodes refuse the login, or need an operator.
  REDLOCK_NO_MEMORY = 100,         ///< An allocation failed.
  REDLOCK_SYSTEM_ERROR = 101       ///< The system refused a thread or a descriptor.
} redlock_status;

/// A set of options for a manager, an acquire or an election.
typedef struct redlock_options redlock_options;
/// The connections to one set of nodes, and the threads that renew its leases.
typedef struct redlock_manager redlock_manager;
/// A held lock.
typedef struct redlock_lease redlock_lease;
/// A switch that ends the waits that it was given to.
typedef struct redlock_cancel redlock_cancel;
/// A candidate or observer of an election.
typedef struct redlock_election redlock_election;
/// An observer's view of an election's leader.
typedef struct redlock_leader redlock_leader;
/// The holders of a lock, as a quorum of nodes reported them.
typedef struct redlock_inspection redlock_inspection;

/// Receives the result of an acquire or a campaign.
///
/// On success it owns `lease`, and `message` is empty. Otherwise `lease` is NULL. `message` is
/// valid until the callback returns.
typedef void (*redlock_lease_callback)(void* context, redlock_status status, const char* message,
                                       redlock_lease* lease);

/// Receives an election's leader, in the way of ::redlock_lease_callback.
typedef void (*redlock_leader_callback)(void* context, redlock_status status, const char* message,
                                        redlock_leader* leader);

/// Receives an inspection, in the way of ::redlock_lease_callback.
typedef void (*redlock_inspection_callback)(void* context, redlock_status status,
                                            const char* message, redlock_inspection* inspection);

/// A change to a node, an acquire or a lease.
///
/// Only the library creates events, and later versions may add members at the end. No text is NULL.
typedef struct redlock_event {
  /// The name of a redlock::event_kind, such as "node_down". Later versions may add kinds.
  const char* kind;
  /// A one-line description for logs, without credentials or tokens.
  const char* message;
  /// The node's address in a node's event, and otherwise empty.
  const char* node;
  /// 0 for "granted", "released" and a "node_up" without a node warning, and otherwise 1.
  int is_warning;
  /// The cause in an event of an acquire or a lease, or REDLOCK_OK if there is none.
  redlock_status why;
  /// The number of events dropped before this one because 10,000 were waiting for the callback.
  uint64_t missed;
} redlock_event;

/// Receives an event, which is valid with its texts until the callback returns.
typedef void (*redlock_event_callback)(void* context, const redlock_event* event);

/// Returns the library's version, such as "0.12.0". The text is static. Any thread.
const char* redlock_version(void);

/// Returns a status code's name, such as "held_by_other". The text is static. Any thread.
const char* redlock_status_name(int status);

/// Frees a message, or the text of redlock_manager_metrics(). Any thread.
void redlock_free(char* message);

/// Creates options, with none set. The caller owns them. Any thread.
redlock_status redlock_options_new(redlock_options** options, char** message);

/// Sets a numeric option. A switch is 0 or 1, and a time is in milliseconds.
///
/// The call that uses the options checks their exact ranges, and refuses those that are not its
/// own. Threads: no other call may use `options` meanwhile.
redlock_status redlock_options_set_int(redlock_options* options, const char* name, int64_t value,
                                       char** message);

/// Sets a text option to `length` bytes. Threads: as for redlock_options_set_int().
redlock_status redlock_options_set_text(redlock_options* options, const char* name,
                                        const char* value, size_t length, char** message);

/// Sets the option of a manager that receives its events, and with them its warnings.
///
/// `callback` gets one event at a time on a thread of its own, so it may block, and may run beside
/// other callbacks. Its first call may come before redlock_manager_new() returns. It counts as
/// pending for redlock_manager_free(). Threads: as for redlock_options_set_int().
redlock_status redlock_options_set_event_callback(redlock_options* options,
                                                  redlock_event_callback callback, void* context,
                                                  char** message);

/// Frees options. Any thread.
void redlock_options_free(redlock_options* options);

/// Creates a manager, which connects in the background. The caller owns it. Any thread.
///
/// Without the option `nodes`, it reads the environment as the tool does. `options` may be NULL.
redlock_status redlock_manager_new(const redlock_options* options, redlock_manager** manager,
                                   char** message);

/// Ends all waits and leases of the manager, and waits up to a node timeout for the releases.
///
/// Later calls fail with REDLOCK_SHUT_DOWN. Any thread, also during other calls.
redlock_status redlock_manager_close(redlock_manager* manager, char** message);

/// Returns the manager's metrics in Prometheus' text format. Any thread.
///
/// The caller frees `text` with redlock_free(). It is UTF-8, and ends with a NUL. Serve it with the
/// content type `text/plain; version=0.0.4`. The call never waits for a node.
redlock_status redlock_manager_metrics(const redlock_manager* manager, char** text, char** message);

/// Closes and frees a manager. Any thread.
///
/// It returns after the manager's pending callbacks have run, unless one of them calls it.
void redlock_manager_free(redlock_manager* manager);

/// Creates a switch that is not yet requested. The caller owns it. Any thread.
redlock_status redlock_cancel_new(redlock_cancel** cancel, char** message);

/// Ends the current and future waits that have this switch with REDLOCK_CANCELLED. Any thread.
///
/// It does not affect a lease that was granted, even if its callback is still to come.
redlock_status redlock_cancel_request(redlock_cancel* cancel, char** message);

/// Frees a switch, without requesting it. Callback waits that have it may go on. Any thread.
void redlock_cancel_free(redlock_cancel* cancel);

/// Acquires the lock on a resource of `length` bytes. The caller owns the lease. Any thread.
///
/// `options` choose the wait and the type of lock. They and `cancel` may be NULL.
REDLOCK_MUST_CHECK
redlock_status redlock_acquire(redlock_manager* manager, const char* resource, size_t length,
                               const redlock_options* options, const redlock_cancel* cancel,
                               redlock_lease** lease, char** message);

/// Starts redlock_acquire(), and returns at once. Any thread.
///
/// If it returns REDLOCK_OK, `callback` is called exactly once, and otherwise never.
REDLOCK_MUST_CHECK
redlock_status redlock_acquire_async(redlock_manager* manager, const char* resource, size_t length,
                                     const redlock_options* options, const redlock_cancel* cancel,
                                     redlock_lease_callback callback, void* context,
                                     char** message);

/// Like redlock_acquire(), for all of 1 to 64 resources or none. Both arrays have `count` items.
REDLOCK_MUST_CHECK
redlock_status redlock_acquire_set(redlock_manager* manager, const char* const* resources,
                                   const size_t* lengths, size_t count,
                                   const redlock_options* options, const redlock_cancel* cancel,
                                   redlock_lease** lease, char** message);

/// Starts redlock_acquire_set(), in the way of redlock_acquire_async().
REDLOCK_MUST_CHECK
redlock_status redlock_acquire_set_async(redlock_manager* manager, const char* const* resources,
                                         const size_t* lengths, size_t count,
                                         const redlock_options* options,
                                         const redlock_cancel* cancel,
                                         redlock_lease_callback callback, void* context,
                                         char** message);

/// Returns 1 while the lease is valid by this machine's clock, and otherwise 0, also for NULL.
///
/// Check it before each effect. Any thread; it never blocks.
int redlock_lease_held(const redlock_lease* lease);

/// Returns the remaining validity, rounded down, or 0 if the lease is not held or NULL. Any thread.
int64_t redlock_lease_remaining_ms(const redlock_lease* lease);

/// Returns the fencing token, or 0 without the option `fenced` or for NULL. Any thread.
///
/// Your storage must refuse 0, which would pass a check for "not lower" for ever. A reader, or a
/// lease whose `owner` name was used before, may get an outdated fence. Where fences
/// matter, use no owner, or a new name for each outermost acquire, retries included.
uint64_t redlock_lease_fence(const redlock_lease* lease);

/// Returns the lease's token, or NULL for NULL. Any thread.
///
/// The lease owns the text, which ends with a NUL. `length`, unless NULL, receives its length.
const char* redlock_lease_token(const redlock_lease* lease, size_t* length);

/// Returns REDLOCK_OK until the lease's stop signal, and then the reason for it. Any thread.
redlock_status redlock_lease_why(const redlock_lease* lease, char** message);

/// Stores a descriptor that becomes readable at the lease's stop signal, and stays so. Any thread.
///
/// The signal comes when the lease is lost or released, or at `stop_margin_ms`. The lease owns the
/// descriptor: do not close it, and remove it from your event loop before you free the lease.
redlock_status redlock_lease_stop_fd(redlock_lease* lease, int* fd, char** message);

/// Renews the lease, and waits for a quorum. A failure does not shorten it. Any thread.
///
/// With a `ttl_ms` of 0, it uses the lease's own TTL. Another one needs `renew_every_ms` = 0, and a
/// plain or fenced lock on one resource.
redlock_status redlock_lease_renew(redlock_lease* lease, int64_t ttl_ms, char** message);

/// Ends the lease, and waits for a quorum to confirm. The handle must still be freed. Any thread.
redlock_status redlock_lease_release(redlock_lease* lease, char** message);

/// Frees a lease. If it is held or lost, its keys are deleted in the background. Any thread.
void redlock_lease_free(redlock_lease* lease);

/// Asks who holds the lock on a resource of `length` bytes. The caller owns the answer. Any thread.
///
/// The answer is a hint, since the lock may change hands at any time. The call writes nothing. It
/// fails with REDLOCK_NO_QUORUM if too few nodes replied to tell whether the lock is held.
redlock_status redlock_inspect(redlock_manager* manager, const char* resource, size_t length,
                               redlock_inspection** inspection, char** message);

/// Starts redlock_inspect(), in the way of redlock_acquire_async().
redlock_status redlock_inspect_async(redlock_manager* manager, const char* resource, size_t length,
                                     redlock_inspection_callback callback, void* context,
                                     char** message);

/// Returns the number of holders, or 0 if the lock is not held or for NULL. Any thread.
///
/// A shared lock, re-entrant lock or semaphore can have several, of which at most 1,000 are read on
/// each node. The one that expires last has index 0. A lock without a holder may still refuse an
/// acquire, for example while it is reserved for a waiter.
size_t redlock_inspection_holders(const redlock_inspection* inspection);

/// Returns a holder's `label` or else its `client_name`, or NULL without that holder. Any thread.
///
/// For another library's lock, it is the key's value after any first '@'. `inspection` may be NULL.
/// It owns the text, which ends with a NUL. `length`, unless NULL, receives its length. Other
/// clients may store any bytes, so escape them before you print them.
const char* redlock_inspection_holder(const redlock_inspection* inspection, size_t index,
                                      size_t* length);

/// Returns the time from the inspection until a holder's lock expires unless renewed. Any thread.
///
/// It is 0 without that holder or for NULL, and 365 days if another program has removed the expiry.
/// The nodes do not record when a lock was granted.
int64_t redlock_inspection_remaining_ms(const redlock_inspection* inspection, size_t index);

/// Frees an inspection. Any thread.
void redlock_inspection_free(redlock_inspection* inspection);

/// Creates a candidate or observer of the election `name`. The caller owns it. Any thread.
///
/// `options` may be NULL.
redlock_status redlock_election_new(redlock_manager* manager, const char* name, size_t length,
                                    const redlock_options* options, redlock_election** election,
                                    char** message);

/// Waits until this candidate leads, also through outages. Any thread.
///
/// The caller owns the lease, whose fence is the term, and resigns by releasing it. `cancel` may be
/// NULL.
REDLOCK_MUST_CHECK
redlock_status redlock_campaign(redlock_election* election, const redlock_cancel* cancel,
                                redlock_lease** lease, char** message);

/// Starts redlock_campaign(), in the way of redlock_acquire_async().
REDLOCK_MUST_CHECK
redlock_status redlock_campaign_async(redlock_election* election, const redlock_cancel* cancel,
                                      redlock_lease_callback callback, void* context,
                                      char** message);

/// Asks who leads. The caller owns the answer, which is a hint. Any thread.
///
/// If `known` is not NULL, the call waits until the answer differs from it, also through outages.
/// `cancel` ends that wait, and may be NULL.
redlock_status redlock_election_leader(redlock_election* election, const redlock_leader* known,
                                       const redlock_cancel* cancel, redlock_leader** leader,
                                       char** message);

/// Starts redlock_election_leader(), in the way of redlock_acquire_async().
redlock_status redlock_election_leader_async(redlock_election* election,
                                             const redlock_leader* known,
                                             const redlock_cancel* cancel,
                                             redlock_leader_callback callback, void* context,
                                             char** message);

/// Frees an election. Its leases and callback waits go on. Any thread.
void redlock_election_free(redlock_election* election);

/// Returns the leader's value, or NULL if there is no leader or for NULL. Any thread.
///
/// `leader` owns the text, which ends with a NUL. `length`, unless NULL, receives its length.
const char* redlock_leader_value(const redlock_leader* leader, size_t* length);

/// Returns the leader's term, or 0 if it is unknown or for NULL. Never write with it. Any thread.
uint64_t redlock_leader_term(const redlock_leader* leader);

/// Frees a view of the leader. Any thread.
void redlock_leader_free(redlock_leader* leader);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*, readability-identifier-naming)

#endif  // REDLOCK_REDLOCK_C_H
