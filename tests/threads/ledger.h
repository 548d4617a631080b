// ledger: checks that the events of one manager agree with its metrics, and with what the holders
// of its leases have seen. Thread safety: any thread.

#ifndef REDLOCK_THREADS_LEDGER_H
#define REDLOCK_THREADS_LEDGER_H

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "redlock/event.h"
#include "redlock/metrics.h"

namespace redlock::threads {

class ledger {
 public:
  void on_event(const event& e);
  void on_closed(metrics last);
  // The only lease of `resource` must end with this kind of event.
  void expect_end(const std::string& resource, event_kind kind);

  // REQUIRES: all events have come.
  void check();

 private:
  std::mutex mutex_;  // guards the members below
  std::map<event_kind, std::uint64_t> counts_;
  std::map<std::string, event_kind> ends_;
  std::map<std::string, event_kind> expected_ends_;
  std::optional<metrics> last_;
};

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_LEDGER_H
