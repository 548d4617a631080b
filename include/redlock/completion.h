/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_COMPLETION_H
#define REDLOCK_COMPLETION_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include "redlock/detail/completion.h"

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_COMPLETION_H
