// Writes to standard output and standard error, and notices when that fails.

#ifndef REDLOCK_TOOLS_STREAMS_H
#define REDLOCK_TOOLS_STREAMS_H

#include <string_view>

namespace redlock::tool {

// Opens what is closed of descriptors 0, 1 and 2 in such a way that using it fails as before.
// Without this the first socket would become standard output. Call it first in main().
void occupy_standard_descriptors() noexcept;

// Writes to standard output, all of it or throws failed(exit_code::output).
void print(std::string_view text);

// Writes "redlock: text" and a line feed to standard error. False if that failed, which most
// callers cannot help.
bool warn(std::string_view text) noexcept;

// Writes `text` as it is to standard error.
bool print_error(std::string_view text) noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_STREAMS_H
