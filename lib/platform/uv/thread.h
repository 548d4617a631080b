// quiet_thread: a thread that leaves signals to the application's own threads, except those that
// report its own crash.

#ifndef REDLOCK_LIB_PLATFORM_UV_THREAD_H
#define REDLOCK_LIB_PLATFORM_UV_THREAD_H

#include <array>
#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

namespace redlock::platform::uv {

// The system sends these to the thread that caused them. If that thread blocks one, the process
// dies without running its handler.
inline constexpr std::array fault_signals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};

inline void unblock_fault_signals() noexcept {
  sigset_t faults;
  sigemptyset(&faults);
  for (const int fault : fault_signals) sigaddset(&faults, fault);
  pthread_sigmask(SIG_UNBLOCK, &faults, nullptr);
}

// The thread never blocks fault_signals, blocks SIGABRT only if its creator does, and blocks all
// other signals. Throws std::system_error if the system gives no thread.
template <class F>
std::thread quiet_thread(F f) {
  sigset_t others;
  sigset_t before;
  sigfillset(&others);
  // While SIGABRT is blocked, the abort() of musl and of a current glibc skips its handler. But a
  // program that blocks it waits for one from outside, which must not end the process here.
  sigdelset(&others, SIGABRT);
  for (const int fault : fault_signals) sigdelset(&others, fault);
  // A new thread inherits the signal mask of its creator.
  pthread_sigmask(SIG_BLOCK, &others, &before);
  struct restore {
    const sigset_t* mask;
    ~restore() { pthread_sigmask(SIG_SETMASK, mask, nullptr); }
  } at_end{&before};
  try {
    return std::thread([work = std::move(f)]() mutable {
      unblock_fault_signals();
      work();
    });
  } catch (const std::system_error& e) {
    throw std::system_error(e.code(), "cannot start a thread");
  }
}

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_THREAD_H
