// The order of things.

#include "bench/contention/measure.h"

#include <string>
#include <thread>

#include "bench/contention/arena.h"
#include "bench/contention/crowd.h"
#include "bench/contention/library_competitor.h"
#include "bench/contention/look.h"
#include "bench/contention/trouble.h"
#include "tests/support/eventually.h"

namespace redlock::bench {
namespace {

// How much later than it expires a server may drop a key by itself.
constexpr nanoseconds expiry_lag = std::chrono::seconds{2};

void sleep_until(nanoseconds time) {
  std::this_thread::sleep_until(std::chrono::steady_clock::time_point(time));
}

// The whole fault, in its time. Gives when it struck.
nanoseconds suffer(const setting& s, trouble& t, nanoseconds from) {
  sleep_until(from + s.measured / 3);
  const nanoseconds at = monotonic_now();
  t.strike();
  if (s.fault_lasts > nanoseconds{0} && at + s.fault_lasts < from + s.measured) {
    sleep_until(at + s.fault_lasts);
    t.heal();
  }
  return at;
}

// What is left at first may be kept for whoever was called last; after a fault, what only its ttl
// ends.
std::size_t keys_left(const setting& s, live::masters& nodes) {
  if (s.kind == lock_kind::fenced) {  // the counter is meant to stay
    const std::string counter = std::string("redlock-fence:").append(live::key_of(contended));
    for (std::size_t i = 0; i < nodes.size(); ++i) nodes.del(i, counter);
  }
  const nanoseconds patience = s.fault == fault::none ? nanoseconds{0} : s.ttl;
  static_cast<void>(live::eventually([&] { return nodes.keys() == 0; }, patience + expiry_lag));
  return nodes.keys();
}

}  // namespace

std::vector<figure> measure(const setting& s) {
  live::masters nodes(s.nodes);
  arena notes(s.waiters());
  crowd all(s, notes, library_competitors(s, nodes, notes));
  trouble fate(s, nodes, all, notes);

  all.start();
  std::this_thread::sleep_for(s.warm_up);
  story told{.grants = {},
             .processes = s.processes,
             .threads = s.threads,
             .before = {},
             .after = {},
             .kind = s.kind};
  told.before = take_look(nodes, all, s.waiters(), notes);
  nanoseconds struck_at{0};
  if (s.fault != fault::none) struck_at = suffer(s, fate, told.before.at);
  sleep_until(told.before.at + s.measured);
  told.after = take_look(nodes, all, s.waiters(), notes);
  fate.heal();
  all.end();

  told.grants = notes.grants();
  check_exclusion(told.grants, fate.dead() ? fate.dead()->dead_at : nanoseconds{0}, s.kind);
  std::vector<figure> figures = figures_of(told);
  figures.push_back({"keys_left", static_cast<double>(keys_left(s, nodes)), 0});
  figures.push_back({"failures", static_cast<double>(notes.failures()), 0});
  if (s.fault == fault::none) return figures;
  const std::vector<figure> more = figures_after(told, struck_at);
  figures.insert(figures.end(), more.begin(), more.end());
  return figures;
}

}  // namespace redlock::bench
