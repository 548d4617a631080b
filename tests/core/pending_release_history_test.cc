// pending_release, in every short history: nothing that is owed is ever slept over (rule R2).

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "core/safety/release_tracker.h"
#include "core/setting.h"
#include "exhaustive.h"

namespace redlock::core {
namespace {

using namespace std::chrono_literals;

// Whatever happens, and in whatever order: what is owed is asked for in the end.
TEST(Debt, NeverSleepsOverWhatIsOwed) {
  for (exhaustive ways; ways.next();) {
    pending_release d;
    nanoseconds now = 0ns;
    attempt_id last = 0;
    bool connected = true;
    std::vector<attempt_id> asked;  // on the connection, in order
    const auto send = [&](bool at_once) {
      if (at_once) asked.push_back(d.last());
    };
    for (int step = 0; step < 6; ++step) {
      now += 10ms;
      switch (ways.pick(5)) {
        case 0:
          d.extend_key_expiry(at(now + 1s));
          d.request(++last, connected);
          send(connected);
          break;
        case 1:
          if (asked.empty()) break;
          d.on_answer(asked.front(), ways.pick(2) == 0 ? answer::yes : answer::error, connected,
                      node_timeout, at(now));
          asked.erase(asked.begin());
          break;
        case 2:
          connected = false;
          for (const attempt_id k : std::exchange(asked, {})) {
            d.on_answer(k, answer::unreachable, connected, node_timeout, at(now));
          }
          break;
        case 3:
          if (connected) break;
          connected = true;
          d.on_up();
          send(d.on_timer(connected, at(now)));
          break;
        case 4:
          send(d.on_timer(connected, at(now)));
          break;
      }
      ASSERT_TRUE(connected || asked.empty()) << "nothing is sent without a connection";
      ASSERT_TRUE(d.is_finished() ? d.next_timer() == never : d.next_timer() < never);
      // Owed, but nothing on its way: then a timer, or the next connection, starts it.
      if (!d.is_finished() && connected && asked.empty()) {
        pending_release later = d;
        ASSERT_TRUE(later.on_timer(connected, d.next_timer()) || later.is_finished());
        ASSERT_LE(d.next_timer(), at(now + node_timeout * 4096));
      }
      if (!d.is_finished() && !connected) {
        pending_release later = d;
        later.on_up();
        ASSERT_TRUE(later.on_timer(true, std::max(at(now), later.next_timer())) ||
                    later.is_finished());
      }
    }
  }
}

}  // namespace
}  // namespace redlock::core
