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

void sentinel_memory::complete(topology_report& report,
                               const std::optional<announced_server>& promoted,
                               core::time_point sent, core::time_point now) {
  announced_server& master = report.masters.front();
  core::term& named = report.reply.terms.front();
  reply next{master, named.epoch, report.info_age, report.has_promoted, sent, now};
  if (next.has_promoted) {
    next.master.id = 0;
    if (promoted && has_promoted() && last_->epoch == next.epoch) master = *promoted;
  } else if (master.id == 0 && may_repeat(next)) {
    master.id = next.master.id = last_->master.id;
  }
  named.server = master.id;
  last_ = std::move(next);
}

// An INFO between the two replies may have shown another server to other clients.
bool sentinel_memory::may_repeat(const reply& blank) const noexcept {
  if (!last_ || !last_->info_age || !blank.info_age) return false;
  const core::nanoseconds least_elapsed = blank.sent - last_->received;
  const core::nanoseconds most_elapsed = blank.received - last_->sent;
  // The Sentinel counts whole milliseconds, on a clock of its own.
  const core::nanoseconds least_age = *last_->info_age + least_elapsed * 9 / 10;
  const bool had_no_info = *blank.info_age + core::milliseconds{1} >= least_age;
  return had_no_info && most_elapsed < window_ && blank.epoch == last_->epoch &&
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
