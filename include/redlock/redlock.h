/// @file
/// Includes the whole API, except for asio.h, boost_asio.h, expected.h, fmt.h, format.h,
/// prometheus.h and testing.h.

#ifndef REDLOCK_REDLOCK_H
#define REDLOCK_REDLOCK_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include "redlock/clock.h"
#include "redlock/election.h"
#include "redlock/event.h"
#include "redlock/failure.h"
#include "redlock/lease.h"
#include "redlock/lock_manager.h"
#include "redlock/metrics.h"
#include "redlock/mutex.h"
#include "redlock/operation.h"
#include "redlock/options.h"
#include "redlock/result.h"
#include "redlock/shared_mutex.h"
#include "redlock/status.h"
#include "redlock/version.h"
#include "redlock/with.h"

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_REDLOCK_H
