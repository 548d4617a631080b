#include "../support/authority.h"  // forwards the former name
