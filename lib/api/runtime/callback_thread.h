// Lets a virtual_platform run callbacks on the same kind of thread as a real manager does.

#ifndef REDLOCK_LIB_API_RUNTIME_CALLBACK_THREAD_H
#define REDLOCK_LIB_API_RUNTIME_CALLBACK_THREAD_H

#include "platform/uv/thread.h"

namespace redlock::detail {

using platform::uv::quiet_thread;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_CALLBACK_THREAD_H
