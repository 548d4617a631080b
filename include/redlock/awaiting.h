// The path of this header in release bd41aff; see detail/compat.h.

#ifndef REDLOCK_AWAITING_H
#define REDLOCK_AWAITING_H

#include "redlock/detail/awaiting.h"

#endif  // REDLOCK_AWAITING_H
