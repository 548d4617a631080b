#include "../support/shared_memory.h"  // forwards the former name
