// The ranges are those of redlock/options.h.

#include "sim/extreme_options.h"

#include <algorithm>
#include <bit>

#include "sim/skewed_clock.h"

namespace redlock::sim {
namespace {

constexpr ns one_hour = 3'600'000 * ms;
constexpr ns one_year = one_hour * 24 * 365;

// Redraws an option with a probability of `of_1000` in 1000. A duration that is not redrawn is
// clamped to the range.
struct range_drawer {
  void operator()(nanoseconds& option, ns least, ns most) const {
    option = nanoseconds{random.of_1000(of_1000) ? anywhere(random, least, most)
                                                 : std::clamp(option.count(), least, most)};
  }
  template <class Count>
  void operator()(Count& option, std::int64_t least, std::int64_t most) const {
    if (random.of_1000(of_1000)) option = static_cast<Count>(anywhere(random, least, most));
  }

  chance& random;
  std::int64_t of_1000;
};

}  // namespace

std::int64_t anywhere(chance& random, std::int64_t least, std::int64_t most) {
  if (random.of_1000(500)) return random.of_1000(500) ? least : most;
  const auto bits =
      static_cast<std::int64_t>(std::bit_width(static_cast<std::uint64_t>(most - least)));
  return least + random.upto((most - least) >> random.upto(std::min<std::int64_t>(bits, 36)));
}

void draw_extremes(options& o, chance& random, std::int64_t of_1000) {
  const range_drawer draw{random, of_1000};
  for (nanoseconds* const time :
       {&o.node_timeout, &o.connect_timeout, &o.hung_timeout, &o.max_clock_offset, &o.long_wait}) {
    draw(*time, ms, one_hour);
  }
  draw(o.max_locks, 1, 10'000'000);
  draw(o.batching, 0, 1);
  if (random.of_1000(of_1000)) o.drift_factor = static_cast<double>(anywhere(random, 0, 500)) / 1e3;
}

void draw_extremes(lock_options& o, const options& all, chance& random, std::int64_t of_1000) {
  const range_drawer draw{random, of_1000};
  draw(o.wait, 0, wait_forever.count());
  draw(o.max_attempts, 0, UINT32_MAX);
  draw(o.retry_delay, ms, one_hour);
  draw(o.retry_max, o.retry_delay.count(), one_hour);
  draw(o.spin_interval, ms, one_hour);
  draw(o.spin_budget, 0, one_hour);
  draw(o.spin_tries, 0, UINT32_MAX);
  draw(o.long_hold, 0, one_hour);
  draw(o.short_hold, 0, o.long_hold.count());
  if (random.of_1000(of_1000)) draw(o.max_hold, o.ttl.count(), one_year);

  const auto drift = std::chrono::ceil<nanoseconds>(o.ttl * all.drift_factor);
  const ns validity = (o.ttl - drift).count() - 2 * ms;
  draw(o.min_validity, 0, validity - 1);
  nanoseconds interval{0};
  if (!o.renewal.is_manual()) {
    interval = o.ttl / 3;
    draw(interval, ms, validity - 1);
    if (interval != o.ttl / 3) o.renewal = renewal::every(interval);
  }
  draw(o.stop_margin, 0, validity - interval.count() - 1);
  draw(o.give_up_after, 0, wait_forever.count());
}

}  // namespace redlock::sim
