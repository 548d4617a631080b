// The path of this header in release bd41aff; see detail/compat.h.

#ifndef REDLOCK_CONTRACT_H
#define REDLOCK_CONTRACT_H

#include "redlock/detail/contract.h"

#endif  // REDLOCK_CONTRACT_H
