// recent_warnings: the warnings about what a client has seen happen on one server. Each lasts for
// five minutes after its latest cause, which is long enough for an alert.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_RECENT_WARNINGS_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_RECENT_WARNINGS_H

#include <string>
#include <string_view>
#include <vector>

#include "core/safety/types.h"
#include "redlock/status.h"
#include "util/text.h"

namespace redlock::client {

// A function that returns bool returns true if the warnings have changed.
class recent_warnings {
 public:
  bool on_clock_gain(core::time_point now) {
    return raise({"clock_rate",
                  "its clock has gained more on this client's than the drift factor allows, so a "
                  "lock can get two holders: use the default drift factor, or limit the slew rate "
                  "on both hosts"},
                 now);
  }

  bool on_lost_key(std::string_view resource, core::time_point now) {
    std::string text = "it lost the key of \"";
    util::append_printable(text, resource);
    return raise({"lost_keys",
                  text + "\" during a valid lease, so the lock may have had two holders: look for "
                         "a flush, eviction, a forced release or a clock jump"},
                 now);
  }

  bool expire(core::time_point now) noexcept {
    return !entries_.empty() &&
           std::erase_if(entries_, [now](const entry& e) { return now >= e.until; }) > 0;
  }

  void append_to(std::vector<node_warning>& all) const {
    for (const entry& e : entries_) all.push_back(e.warning);
  }

 private:
  static constexpr std::chrono::minutes lifetime{5};

  struct entry {
    node_warning warning;
    core::time_point until;
  };

  // A repeated warning keeps its first text, since each new text causes an event.
  bool raise(node_warning w, core::time_point now) {
    for (entry& e : entries_) {
      if (e.warning.code != w.code) continue;
      e.until = now + lifetime;
      return false;
    }
    entries_.push_back({std::move(w), now + lifetime});
    return true;
  }

  std::vector<entry> entries_;  // At most one for each code.
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_RECENT_WARNINGS_H
