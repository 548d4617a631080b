#include "../support/process.h"  // forwards the former name
