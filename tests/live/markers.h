#include "../support/markers.h"  // forwards the former name
