#include "../support/eventually.h"  // forwards the former name
