#include "locations.h"

namespace redlock::live {

std::string source_path(const std::string& file) { return REDLOCK_SOURCE_DIR "/" + file; }

std::string program_path(const std::string& name) { return REDLOCK_PROGRAM_DIR "/" + name; }

bool is_portable_build() { return REDLOCK_IS_PORTABLE != 0; }

}  // namespace redlock::live
