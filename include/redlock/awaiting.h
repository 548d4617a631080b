/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_AWAITING_H
#define REDLOCK_AWAITING_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include "redlock/detail/awaiting.h"

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_AWAITING_H
