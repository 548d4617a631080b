// fault_client: a client of the library in a process of its own. `fault_client WORD…`, as
// client_plan::words() gives them. Exits with 0 when the ledger says that it is over.

#include <unistd.h>

#include <array>
#include <charconv>
#include <chrono>
#include <csignal>
#include <exception>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "client_plan.h"
#include "ledger.h"
#include "redlock/redlock.h"
#include "short_guards/short_guards.h"
#include "source_address.h"
#include "testimony.h"
#include "wander.h"

namespace redlock::fault {
namespace {

using namespace std::chrono_literals;

// Never renews: what it holds, it believes in until its validity ends.
void hold(const client_plan& plan, book& shared) {
  page& mine = shared.pages[plan.page];
  lock_manager locks(plan.options());
  const lock_options o{.ttl = std::chrono::milliseconds(plan.max_ttl_ms),
                       .wait = 100ms,
                       .renewal = renewal::manual()};
  while (static_cast<phase>(shared.now.load()) != phase::end) {
    const result<lease> held = locks.acquire(resource_name(0), o);
    if (!held) {
      ++mine.failures;
      continue;
    }
    ++mine.grants;
    testimony seen(mine, 0);
    bool complete = false;
    while (seen.look(*held) && static_cast<phase>(shared.now.load()) != phase::end) {
      if (!complete && held->nodes_held() == plan.uris.size()) {
        complete = true;
        ++mine.complete;
      }
      std::this_thread::sleep_for(1ms);  // of work that the lock protects
    }
    ++mine.losses;
    // Another one's turn: without fairness, whoever lets go and asks at once gets it again.
    const auto turn = clock::now() + o.ttl * 2;
    while (clock::now() < turn && static_cast<phase>(shared.now.load()) != phase::end) {
      std::this_thread::sleep_for(1ms);
    }
  }
}

// Wanderers give a lock back within seconds, which would hide a replaced master that still renews.
void keep(const client_plan& plan, book& shared) {
  page& mine = shared.pages[plan.page];
  const auto goes_on = [&] { return static_cast<phase>(shared.now.load()) != phase::end; };
  lock_manager locks(plan.options());
  const lock_options o{.ttl = std::chrono::milliseconds(plan.max_ttl_ms), .wait = 500ms};
  while (goes_on()) {
    const result<lease> held = locks.acquire(resource_name(kept_resource), o);
    if (!held) {
      ++mine.failures;
      std::this_thread::sleep_for(10ms);
      continue;
    }
    ++mine.grants;
    testimony seen(mine, kept_resource);
    while (seen.look(*held) && goes_on()) std::this_thread::sleep_for(5ms);
    ++mine.losses;
  }
}

void write_error(std::string_view text) noexcept {
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
}

// No fault sends SIGHUP, and the exit status does not tell where it came from.
void die_naming_the_sender(int signal, siginfo_t* info, void* /*context*/) {
  std::array<char, 16> digits{};
  const char* const end = std::to_chars(digits.begin(), digits.end(), info->si_pid).ptr;
  write_error("fault_client: SIGHUP from process ");
  write_error({digits.data(), end});
  write_error(info->si_code == SI_KERNEL ? " (the kernel)\n" : "\n");
  static_cast<void>(std::raise(signal));
}

void report_hangups() {
  struct sigaction action {};
  ::sigaction(SIGHUP, nullptr, &action);
  if (action.sa_handler == SIG_IGN) return;  // as under nohup
  action.sa_sigaction = die_naming_the_sender;
  action.sa_flags = static_cast<int>(SA_SIGINFO | SA_RESETHAND);
  ::sigaction(SIGHUP, &action, nullptr);
}

int run(const std::vector<std::string>& words) {
  report_hangups();
  try {
    const client_plan plan = client_plan::of(words);
    const ledger shared(plan.ledger);
    if (endpoint(plan.uris.at(0)).ttl_limit.count() == 0) {
      detail::shorten_ttl_limit(std::chrono::milliseconds(plan.max_ttl_ms));
    }
    connect_from(plan.host);
    if (plan.role == "hold") {
      hold(plan, *shared);
    } else if (plan.role == "keep") {
      keep(plan, *shared);
    } else {
      wanderer(plan, *shared).run();
    }
    return 0;
  } catch (const std::exception& e) {
    std::cerr << "fault_client: " << e.what() << '\n';
    return 1;
  }
}

}  // namespace
}  // namespace redlock::fault

int main(int count, char** words) { return redlock::fault::run({words + 1, words + count}); }
