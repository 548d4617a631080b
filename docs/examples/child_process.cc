// Starts a process from a callback, and stops it with SIGTERM. The library's threads block that
// signal, and a child inherits their mask unless it is given another.

#include <redlock/redlock.h>
#include <spawn.h>
#include <sys/wait.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <future>
#include <string>

using namespace std::chrono_literals;

namespace {

// Starts `sleep 100` with no signal blocked. Returns its process id, or -1.
pid_t start_job() {
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  if (posix_spawnattr_init(&attributes) != 0) return -1;
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);

  std::string program = "sleep";
  std::string seconds = "100";
  const std::array<char*, 3> arguments{program.data(), seconds.data(), nullptr};
  const std::array<char*, 1> environment{nullptr};
  pid_t job = -1;
  const int error = posix_spawnp(&job, program.c_str(), nullptr, &attributes, arguments.data(),
                                 environment.data());
  posix_spawnattr_destroy(&attributes);
  return error == 0 ? job : -1;
}

}  // namespace

int main() {
  std::promise<pid_t> started;
  redlock::lock_manager locks(redlock::options::from_environment());
  redlock::lease held;

  locks.acquire_async("report/daily", {.wait = 30s})
      .then([&](redlock::result<redlock::lease> lease) {
        if (!lease) {
          std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
          return started.set_value(-1);
        }
        held = *std::move(lease);
        started.set_value(start_job());
      });
  const pid_t job = started.get_future().get();
  if (job < 0) return 69;

  // Stop the job before the lease is released.
  kill(job, SIGTERM);
  int status = 0;
  waitpid(job, &status, 0);
  const bool has_stopped = WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM;
  std::puts(has_stopped ? "the job stopped on SIGTERM" : "the job ignored SIGTERM");
  return has_stopped ? 0 : 1;
}
