// live_candidate LOG TTL_MS URI…: campaigns in the election "e", and records its terms in the file
// LOG. SIGTERM makes it resign and exit.

#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <mutex>
#include <string>
#include <thread>

#include "redlock/redlock.h"
#include "shared_memory.h"
#include "term_log.h"

namespace redlock::live {
namespace {

using namespace std::chrono_literals;

void record_term(term_log& log, const lease& held, const std::stop_token& stop) {
  const clock::time_point from = clock::now();
  clock::time_point until = held.expires_at();
  if (until < from) return;
  term_record& term = log.terms.at(log.count++);
  term.fence = held.fence();
  term.from = from;
  term.until = until;
  term.leader = ::getpid();

  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any sleep;
  while (!sleep.wait_for(lock, stop, 2ms, [&] { return stop.stop_requested(); })) {
    term.until = until = std::max(until, held.expires_at());
  }
  term.until = std::min(until, clock::now());
}

void campaign_until_sigterm(term_log& log, std::chrono::milliseconds ttl, const options& o) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  lock_manager locks(o);
  election candidate(locks, "e", {.ttl = ttl});
  const std::jthread campaign([&] {
    const auto lead = [&](const lease& held, const std::stop_token& stop) {
      record_term(log, held, stop);
    };
    if (!candidate.run(lead)) std::_Exit(1);
  });
  int received = 0;
  sigwait(&signals, &received);
  candidate.resign();
}

}  // namespace
}  // namespace redlock::live

int main(int count, char** words) {
  using namespace redlock::live;
  if (count < 4) return 64;
  const shared_memory<term_log> log(words[1]);
  campaign_until_sigterm(*log, std::chrono::milliseconds(std::stoi(words[2])),
                         {.nodes = {words + 3, words + count}, .restart_guard = false});
}
