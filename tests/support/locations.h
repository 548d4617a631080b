// The absolute paths of the files and programs that tests use, and the kind of build.
//
// Only locations.cc contains them. A path in a macro would keep ccache from reusing the objects of
// a whole test program in another clone.

#ifndef REDLOCK_SUPPORT_LOCATIONS_H
#define REDLOCK_SUPPORT_LOCATIONS_H

#include <string>

namespace redlock::live {

// The path of a file in the repository, such as "docs/access.md".
std::string source_path(const std::string& file);

// The path of a program of this build, such as "live_actor".
std::string program_path(const std::string& name);

// True in a build with REDLOCK_PORTABLE.
bool is_portable_build();

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_LOCATIONS_H
