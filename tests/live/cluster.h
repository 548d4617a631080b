#include "../support/cluster.h"  // forwards the former name
