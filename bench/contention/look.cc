// INFO commandstats, and clocks.

#include "bench/contention/look.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "core/waiting/lead.h"

namespace redlock::bench {
namespace {

std::uint64_t calls_of(std::string_view command, std::string_view statistics) {
  const std::string label = "cmdstat_" + std::string(command) + ":calls=";
  const std::size_t at = statistics.find(label);
  if (at == std::string_view::npos) return 0;
  const std::string_view digits = statistics.substr(at + label.size());
  std::uint64_t count = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), count);
  return count;
}

}  // namespace

std::vector<std::optional<std::uint64_t>> calls(live::masters& nodes) {
  std::vector<std::optional<std::uint64_t>> of_each;
  for (const live::redis_server& node : nodes) {
    if (!node.answers()) {
      of_each.emplace_back();
      continue;
    }
    const std::string said = node.command({"INFO", "commandstats"}).text;
    of_each.emplace_back(calls_of("evalsha", said) + calls_of("eval", said));
  }
  return of_each;
}

std::size_t lead_of(live::masters& nodes, const std::string& key) {
  std::size_t lead = 0;
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string info = nodes[i].command({"INFO", "server"}).text;
    constexpr std::string_view label = "run_id:";
    const std::size_t at = info.find(label) + label.size();
    const std::string run_id = info.substr(at, info.find_first_of("\r\n", at) - at);
    const std::uint64_t weight = core::lead_weight(core::hash_of(run_id), core::hash_of(key));
    if (weight > most) most = weight, lead = i;
  }
  return lead;
}

look take_look(live::masters& nodes, const crowd& all, std::size_t waiters, const arena& notes) {
  look l;
  l.at = monotonic_now();
  l.cpu = all.cpu_times();
  for (std::size_t i = 0; i < waiters; ++i) {
    const nanoseconds since = notes.waiting_since(i);
    l.waiting.push_back(since > nanoseconds{0} ? std::max(l.at - since, nanoseconds{0})
                                               : nanoseconds{0});
  }
  l.calls = calls(nodes);
  return l;
}

}  // namespace redlock::bench
