// fault: one call of `redlock fault`, and its words. No I/O.

#ifndef REDLOCK_TOOLS_FAULT_H
#define REDLOCK_TOOLS_FAULT_H

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace redlock::tool {

enum class fault_verb : std::uint8_t {
  kill,
  start,
  restart,
  pause,
  resume,
  flush,
  evict,
  route,
  delay,
  cut,
  disconnect,
  heal,
};

// How long `evict` lets a server be able to evict before it does, so that all clients know (D10).
inline constexpr std::chrono::milliseconds eviction_notice{5500};

struct fault {
  fault_verb verb = fault_verb::heal;
  std::vector<unsigned> servers = {};    // their numbers, from 1; ascending, and each once
  std::vector<std::string> routes = {};  // the one to make, or those to act on; empty: all
  std::chrono::milliseconds delay{0};
};

// True for the verbs that act on routes, and not on server processes.
[[nodiscard]] constexpr bool is_network_fault(fault_verb v) noexcept {
  return v == fault_verb::delay || v == fault_verb::cut || v == fault_verb::disconnect;
}

// `words` are the verb and its arguments, and `routes` the values of --route. Throws
// std::invalid_argument with a text for people.
[[nodiscard]] fault parse_fault(const std::vector<std::string>& words,
                                const std::vector<std::string>& routes);

// The arguments of `redlock fault`, such as "cut 1 2 --route app". No word needs quotes.
[[nodiscard]] std::string fault_text(const fault& f);
// The reverse of fault_text(). Throws as parse_fault() does.
[[nodiscard]] fault fault_in(const std::string& text);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_FAULT_H
