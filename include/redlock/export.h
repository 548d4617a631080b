// The path of this header in release bd41aff; see detail/compat.h.

#ifndef REDLOCK_EXPORT_H
#define REDLOCK_EXPORT_H

#include "redlock/detail/export.h"

#endif  // REDLOCK_EXPORT_H
