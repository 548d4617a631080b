/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_STOP_SLOT_H
#define REDLOCK_STOP_SLOT_H

#include "redlock/detail/stop_slot.h"

#endif  // REDLOCK_STOP_SLOT_H
