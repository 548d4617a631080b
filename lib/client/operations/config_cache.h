// config_cache: lets sessions with equal settings share one lock_config, to save memory. It also
// adds what depends on the client's other locks: each key's recent hold times, for the retry
// policies that use them, and the grid of renewals.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H

#include <algorithm>
#include <bit>
#include <memory>
#include <string>
#include <unordered_map>

#include "core/waiting/backoff.h"
#include "core/waiting/lock_config.h"
#include "protocol/batch.h"

namespace redlock::client {

class config_cache {
 public:
  // Returns a shared copy of `config`. If the retry policy needs hold times, the copy also has the
  // usual hold time of `key`. Consecutive calls with equal settings return the same object.
  std::shared_ptr<const core::lock_config> shared(core::lock_config config,
                                                  const std::string& key) {
    if (config.retry.needs_hold_times()) config.usual_hold = holds_of(key).usual();
    config.renewal_steps = renewal_steps_;
    if (last_ == nullptr || *last_ != config)
      last_ = std::make_shared<const core::lock_config>(config);
    return last_;
  }

  // Chooses the grid of later sessions, so that each step has about one batch of renewals. A fuller
  // step saves nothing more, and makes acquires wait behind it (N6).
  void on_lock_count(std::size_t locks) noexcept {
    renewal_steps_ = static_cast<std::uint16_t>(
        std::clamp<std::size_t>(std::bit_ceil(locks) / protocol::batch_items_max,
                                core::renewal_steps_min, core::renewal_steps_max));
  }

  // True if hold times should be measured for this lock. They are not measured for a semaphore,
  // because its holders overlap.
  [[nodiscard]] static bool times_holds(const core::lock_config& config) noexcept {
    return config.retry.needs_hold_times() && config.mode != core::lock_mode::permit;
  }
  // Records who holds the key now. `holder` is empty if the lock is free.
  void on_holder(const std::string& key, std::string_view holder, core::time_point now) {
    holds_of(key).saw(holder.empty() ? 0 : std::hash<std::string_view>{}(holder) | 1, now);
  }

 private:
  core::hold_times& holds_of(const std::string& key) {
    const auto found = holds_.find(key);
    if (found != holds_.end()) return found->second;
    // Evict an arbitrary key. That only loses an estimate.
    if (holds_.size() >= holds_max) holds_.erase(holds_.begin());
    return holds_[key];
  }

  // The most keys for which hold times are kept, at a kilobyte each.
  static constexpr std::size_t holds_max = 1024;

  std::uint16_t renewal_steps_ = core::renewal_steps_min;
  std::shared_ptr<const core::lock_config> last_;
  std::unordered_map<std::string, core::hold_times> holds_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H
