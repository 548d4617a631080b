#include "../support/sockets.h"  // forwards the former name
