#include "../support/sentinel_group.h"  // forwards the former name
