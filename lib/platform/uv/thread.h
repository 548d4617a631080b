// quiet_thread: a thread that takes no signals, so that they reach the application's own threads.

#ifndef REDLOCK_LIB_PLATFORM_UV_THREAD_H
#define REDLOCK_LIB_PLATFORM_UV_THREAD_H

#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

namespace redlock::platform::uv {

// Throws std::system_error if the system gives no thread.
template <class F>
std::thread quiet_thread(F f) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  // A new thread inherits the signal mask of its creator.
  pthread_sigmask(SIG_SETMASK, &all, &before);
  struct restore {
    const sigset_t* mask;
    ~restore() { pthread_sigmask(SIG_SETMASK, mask, nullptr); }
  } at_end{&before};
  try {
    return std::thread(std::move(f));
  } catch (const std::system_error& e) {
    throw std::system_error(e.code(), "cannot start a thread");
  }
}

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_THREAD_H
