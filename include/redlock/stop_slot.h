/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_STOP_SLOT_H
#define REDLOCK_STOP_SLOT_H

#include "redlock/detail/toolchain.h"
#ifdef REDLOCK_TOOLCHAIN_OK

#include "redlock/detail/stop_slot.h"

#endif  // REDLOCK_TOOLCHAIN_OK
#endif  // REDLOCK_STOP_SLOT_H
