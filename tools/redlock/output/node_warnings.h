// Prints the nodes' warnings on standard error.

#ifndef REDLOCK_TOOLS_NODE_WARNINGS_H
#define REDLOCK_TOOLS_NODE_WARNINGS_H

#include <functional>
#include <set>
#include <string>

#include "output/streams.h"
#include "output/text.h"
#include "redlock/event.h"

namespace redlock::tool {

// Returns an options::on_event that prints each warning of a node once, even across reconnections.
[[nodiscard]] inline std::function<void(const redlock::event&)> node_warning_printer() {
  return [printed = std::set<std::string>()](const redlock::event& e) mutable {
    constexpr std::size_t lines_max = 1000;
    for (const node_warning& w : e.node.warnings) {
      const std::string line =
          "warning: " + printable(e.node.node) + ": " + printable_message(w.text);
      if (printed.size() < lines_max && printed.insert(line).second) warn(line);
    }
  };
}

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_NODE_WARNINGS_H
