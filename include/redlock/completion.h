/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_COMPLETION_H
#define REDLOCK_COMPLETION_H

#include "redlock/detail/completion.h"

#endif  // REDLOCK_COMPLETION_H
