/// @file
/// An old include path, kept for compatibility. Include redlock.h instead.

#ifndef REDLOCK_CONTRACT_H
#define REDLOCK_CONTRACT_H

#include "redlock/detail/contract.h"

#endif  // REDLOCK_CONTRACT_H
