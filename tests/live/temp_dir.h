#include "../support/temp_dir.h"  // forwards the former name
