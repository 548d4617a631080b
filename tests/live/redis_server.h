#include "../support/redis_server.h"  // forwards the former name
