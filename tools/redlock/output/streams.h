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

// Waits until standard output has room for print(). Returns false if `other` is readable first.
[[nodiscard]] bool await_output(int other);

// Writes "redlock: text" and a line feed to standard error, as print_error() does.
void warn(std::string_view text) noexcept;

// Writes `text` as it is to standard error, through a message_queue, so that a stalled reader
// blocks nobody. That may start a thread. Thread safety: any thread.
void print_error(std::string_view text) noexcept;

// Waits for the queued messages, until the last one is 1 s old or a terminating signal is pending.
// Returns false if a write to standard error has failed. Call it before the process ends.
bool flush_errors() noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_STREAMS_H
