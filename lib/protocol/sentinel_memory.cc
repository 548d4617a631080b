#include "protocol/sentinel_memory.h"

#include <algorithm>

namespace redlock::protocol {
namespace {

// A Sentinel asks its master for INFO on its first tick after this period. Ticks are 50 to 100 ms
// apart.
constexpr core::milliseconds info_period{10'000};
constexpr core::milliseconds info_delay_max{300};
constexpr core::milliseconds info_poll_every{20};

}  // namespace

void sentinel_memory::complete(topology_report& report, core::time_point sent,
                               core::time_point now) {
  // The leader of a failover names nobody (V15), and leaves nothing to repeat.
  if (report.reply.is_failing_over) return last_.reset();
  announced_server& master = report.masters.front();
  core::term& named = report.reply.terms.front();
  reply next{master, named.epoch, report.info_age, sent, now};
  if (master.id == 0 && may_repeat(next)) {
    named.server = master.id = next.master.id = last_->master.id;
  }
  last_ = std::move(next);
}

// An INFO between the two replies may have shown another server to other clients.
bool sentinel_memory::may_repeat(const reply& blank) const noexcept {
  if (!last_ || !last_->info_age || !blank.info_age) return false;
  const core::nanoseconds least_elapsed = blank.sent - last_->received;
  const core::nanoseconds most_elapsed = blank.received - last_->sent;
  // The Sentinel counts whole milliseconds, on a wall clock of its own. An age that has grown too
  // fast shows a step of that clock, which can hide an INFO.
  const core::nanoseconds growth = *blank.info_age - *last_->info_age;
  const bool had_no_info = growth + core::milliseconds{1} >= least_elapsed * 9 / 10 &&
                           growth - core::milliseconds{1} <= most_elapsed * 11 / 10;
  return had_no_info && most_elapsed < witness_window_ && blank.epoch == last_->epoch &&
         blank.master.address == last_->master.address;
}

core::time_point sentinel_memory::next_info() const noexcept {
  if (!last_ || !last_->info_age || *last_->info_age > info_period + info_delay_max) {
    return core::never;
  }
  const core::milliseconds left = std::max(info_period - *last_->info_age, core::milliseconds{0});
  return last_->received + left + info_poll_every;
}

}  // namespace redlock::protocol
