#include "../support/paths.h"  // forwards the former name
