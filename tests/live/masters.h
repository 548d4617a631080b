#include "../support/masters.h"  // forwards the former name
