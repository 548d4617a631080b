/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_EXPORT_H
#define REDLOCK_EXPORT_H

#include "redlock/detail/export.h"

#endif  // REDLOCK_EXPORT_H
