/// @file
/// The versions of the headers and of the linked library.

#ifndef REDLOCK_VERSION_H
#define REDLOCK_VERSION_H

#include "redlock/detail/export.h"

/// The version of these headers.
#define REDLOCK_VERSION "0.12.0"

namespace redlock {

/// Returns the REDLOCK_VERSION that the linked library was built with.
///
/// Thread safety: any thread.
REDLOCK_API const char* version() noexcept;

}  // namespace redlock

#endif  // REDLOCK_VERSION_H
