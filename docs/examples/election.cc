// A scheduler that runs in one process at a time. Start several: each leads for ten ticks, and then
// the next takes over. SIGTERM or Ctrl-C makes a process resign early.

#include <pthread.h>
#include <redlock/redlock.h>
#include <unistd.h>

#include <cinttypes>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <mutex>
#include <thread>

using namespace std::chrono_literals;

namespace {

void run_jobs(const redlock::lease& lease, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any sleep;
  for (int tick = 0; tick < 10 && !stop.stop_requested() && lease.held(); ++tick) {
    std::printf("term %" PRIu64 ": tick %d\n", lease.fence(), tick);
    sleep.wait_for(lock, stop, 200ms, [] { return false; });  // wakes at once on a stop request
  }
}

void print_leader(const redlock::result<std::string>& leader) {
  if (leader) {
    std::printf("leader: %s\n", leader->empty() ? "none" : leader->c_str());
  } else {
    std::printf("leader unknown: %s\n", leader.error().message().c_str());
  }
}

}  // namespace

int main() {
  // Blocked before any thread starts, so that only sigwait() receives them.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  redlock::lock_manager locks(redlock::options::from_environment());
  redlock::election scheduler(locks, "scheduler", {.ttl = 5s});

  const std::jthread observer([&](const std::stop_token& stop) {
    static_cast<void>(scheduler.observe(print_leader, stop));
  });
  redlock::result<void> ended;
  std::jthread candidate([&](const std::stop_token& stop) {
    ended = scheduler.run(run_jobs, stop);
    kill(getpid(), SIGTERM);  // wakes the main thread
  });

  int received = 0;
  sigwait(&signals, &received);
  candidate.request_stop();
  candidate.join();
  if (!ended) std::fprintf(stderr, "%s\n", ended.error().message().c_str());
  return ended ? 0 : 1;
}
