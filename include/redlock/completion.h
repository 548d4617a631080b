// The path of this header in release bd41aff; see detail/compat.h.

#ifndef REDLOCK_COMPLETION_H
#define REDLOCK_COMPLETION_H

#include "redlock/detail/completion.h"

#endif  // REDLOCK_COMPLETION_H
