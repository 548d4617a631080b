// Takes the address of every public C++ function that has no overload in release 3927951. A first
// overload would break such programs: if this stops compiling, give the new function another name.

#ifndef REDLOCK_COMPAT_ADDRESSES_H
#define REDLOCK_COMPAT_ADDRESSES_H

#include <redlock/election.h>
#include <redlock/prometheus.h>
#include <redlock/redlock.h>
#include <redlock/testing.h>

namespace redlock::frozen {

// Deduction fails for an overloaded name.
constexpr bool are_unique(auto... /*addresses*/) { return true; }

static_assert(are_unique(&version, &category, &make_error_code, &parse_nodes));
static_assert(are_unique(&clock::now));
static_assert(are_unique(&stop_slot::stop_requested, &stop_slot::stop_possible));
static_assert(are_unique(&election::campaign, &election::campaign_async, &election::resign,
                         &election::leader, &election::current_leader,
                         &election::current_leader_async, &election::next_leader,
                         &election::next_leader_async, &election::observe,
                         &election::run<void (*)(std::stop_token)>));
static_assert(are_unique(&leader_info::operator bool));
static_assert(are_unique(&event::message));
static_assert(are_unique(&failure::code, &failure::votes, &failure::nodes, &failure::resource,
                         &failure::about, &failure::message, &failure::operator std::error_code));
static_assert(are_unique(&lock_error::why, &lock_error::what));
static_assert(are_unique(&lease::held, &lease::operator bool, &lease::expires_at, &lease::remaining,
                         &lease::stop_token, &lease::stopped_async, &lease::why, &lease::failure,
                         &lease::resource, &lease::resources, &lease::token, &lease::fence,
                         &lease::nodes_held, &lease::release, &lease::release_async,
                         &lease::release_after, &lease::release_after_async, &lease::detach));
static_assert(are_unique(&lock_manager::acquire_shared, &lock_manager::acquire_shared_async,
                         &lock_manager::adopt, &lock_manager::adopt_async, &lock_manager::release,
                         &lock_manager::release_async, &lock_manager::inspect,
                         &lock_manager::inspect_async, &lock_manager::nodes, &lock_manager::metrics,
                         &lock_manager::close));
static_assert(are_unique(&histogram::add, &histogram::counts, &histogram::total, &histogram::sum));
static_assert(are_unique(&mutex::lock, &mutex::try_lock, &mutex::try_lock_for<int, std::milli>,
                         &mutex::try_lock_until<clock, nanoseconds>, &mutex::unlock, &mutex::held,
                         &mutex::stop_token, &mutex::fence, &mutex::last_failure));
static_assert(are_unique(&shared_mutex::lock, &shared_mutex::try_lock,
                         &shared_mutex::try_lock_for<int, std::milli>,
                         &shared_mutex::try_lock_until<clock, nanoseconds>, &shared_mutex::unlock,
                         &shared_mutex::lock_shared, &shared_mutex::try_lock_shared,
                         &shared_mutex::try_lock_shared_for<int, std::milli>,
                         &shared_mutex::try_lock_shared_until<clock, nanoseconds>,
                         &shared_mutex::unlock_shared, &shared_mutex::held,
                         &shared_mutex::last_failure));
static_assert(are_unique(&operation<void>::get, &operation<void>::future,
                         &operation<void>::then<void (*)(result<void>)>,
                         &operation<void>::operator co_await ));
static_assert(are_unique(&result<int>::has_value, &result<int>::and_then<result<int> (*)(int)>,
                         &result<int>::or_else<result<int> (*)(failure)>,
                         &result<int>::transform<int (*)(int)>));
static_assert(are_unique(&result<void>::has_value, &result<void>::operator bool,
                         &result<void>::operator*, &result<void>::value,
                         &result<void>::and_then<result<void> (*)()>,
                         &result<void>::or_else<result<void> (*)(failure)>,
                         &result<void>::transform<int (*)()>));
static_assert(are_unique(&server_address::name));
static_assert(are_unique(&endpoint::name));
static_assert(are_unique(&options::from_environment));
static_assert(are_unique(&renewal::automatic, &renewal::manual, &renewal::every,
                         &renewal::is_automatic, &renewal::is_manual, &renewal::interval));
static_assert(are_unique(&prometheus_collector::Collect));
static_assert(are_unique(&node_status::no_vote_text, &node_status::guarded));
static_assert(are_unique(&lock_status::holder, &lock_status::held));
static_assert(are_unique(&testing::cluster::options, &testing::cluster::size,
                         &testing::cluster::now, &testing::cluster::advance,
                         &testing::cluster::manual_time, &testing::cluster::expect_threads,
                         &testing::cluster::stop, &testing::cluster::start,
                         &testing::cluster::restart, &testing::cluster::delay,
                         &testing::cluster::cut_off, &testing::cluster::reconnect));

// These had no overload in 0.2.0. The casts are those of docs/migrating.md.
static_assert(are_unique(static_cast<result<void> (lease::*)()>(&lease::renew),
                         static_cast<operation<void> (lease::*)()>(&lease::renew_async)));

}  // namespace redlock::frozen

#endif  // REDLOCK_COMPAT_ADDRESSES_H
