#include "../support/member.h"  // forwards the former name
