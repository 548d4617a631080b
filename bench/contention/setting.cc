// Words for a setting.

#include "bench/contention/setting.h"

#include <algorithm>
#include <array>

namespace redlock::bench {
namespace {

const char* name(retry_policy p) noexcept {
  switch (p) {
    case retry_policy::fixed:
      return "fixed";
    case retry_policy::exponential:
      return "exponential";
    case retry_policy::hybrid:
      return "hybrid";
    case retry_policy::spin:
      return "spin";
    case retry_policy::adaptive:
      return "adaptive";
    case retry_policy::custom:
      break;
  }
  return "custom";
}

constexpr std::array faults{"none",        "stop-lead",   "kill-lead", "stop-head",    "kill-head",
                            "kill-waiter", "kill-holder", "stale-key", "delete-queue", "flush-two"};
constexpr std::array kinds{"plain", "fenced", "owners", "readers", "permits", "sets"};
constexpr std::array handicaps{"none", "no-lead", "no-quorum", "far"};

template <class E, std::size_t N>
std::optional<E> named(const std::array<const char*, N>& names, std::string_view word) noexcept {
  const auto found = std::ranges::find(names, word);
  if (found == names.end()) return {};
  return static_cast<E>(found - names.begin());
}

std::string milliseconds_of(nanoseconds t) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(t).count()) + " ms";
}

}  // namespace

std::optional<lock_kind> kind_named(std::string_view word) noexcept {
  return named<lock_kind>(kinds, word);
}
std::optional<fault> fault_named(std::string_view word) noexcept {
  return named<fault>(faults, word);
}
std::optional<handicap> handicap_named(std::string_view word) noexcept {
  return named<handicap>(handicaps, word);
}

std::string description(const setting& s) {
  std::string text = std::to_string(s.processes) + " processes";
  if (s.threads > 1) text += " of " + std::to_string(s.threads) + " threads";
  text += ", " + std::to_string(s.nodes) + (s.nodes == 1 ? " node" : " nodes");
  if (s.kind != lock_kind::plain) text.append(", ").append(kinds[static_cast<std::size_t>(s.kind)]);
  text += ", hold " + milliseconds_of(s.hold);
  if (s.pause > nanoseconds{0}) text += ", pause " + milliseconds_of(s.pause);
  text += std::string(", ") + name(s.policy) + (s.fairness ? ", fair" : ", not fair");
  if (!s.wakeups) text += ", no wake-ups";
  if (s.handicap != handicap::none) {
    text += ", " + std::to_string(s.handicapped) + " of them ";
    text += handicaps[static_cast<std::size_t>(s.handicap)];
  }
  if (s.fault == fault::none) return text;
  text += std::string(", ") + faults[static_cast<std::size_t>(s.fault)];
  if (s.fault_lasts > nanoseconds{0}) text += " for " + milliseconds_of(s.fault_lasts);
  return text + ", ttl " + milliseconds_of(s.ttl);
}

}  // namespace redlock::bench
