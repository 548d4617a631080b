// The path of this header in release bd41aff; see detail/compat.h.

#ifndef REDLOCK_STOP_SLOT_H
#define REDLOCK_STOP_SLOT_H

#include "redlock/detail/stop_slot.h"

#endif  // REDLOCK_STOP_SLOT_H
