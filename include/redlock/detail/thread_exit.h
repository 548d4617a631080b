// What happens when a callback of the C API ends its thread. Not for users.

#ifndef REDLOCK_DETAIL_THREAD_EXIT_H
#define REDLOCK_DETAIL_THREAD_EXIT_H

#include "redlock/detail/export.h"

namespace redlock::detail {

// Stands in for the end of this thread, since pthread_exit() would abort in the library's noexcept
// frames. The thread sleeps for ever, and its manager no longer waits for it.
[[noreturn]] REDLOCK_API void park_callback_thread() noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_THREAD_EXIT_H
