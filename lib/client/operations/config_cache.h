// config_cache: lets sessions with equal settings share one lock_config, to save memory. It also
// keeps each key's recent hold times, for the retry policies that use them.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H

#include <memory>
#include <string>
#include <unordered_map>

#include "core/waiting/backoff.h"
#include "core/waiting/lock_config.h"

namespace redlock::client {

class config_cache {
 public:
  // Returns a shared copy of `config`. If the retry policy needs hold times, the copy also has the
  // usual hold time of `key`. Consecutive calls with equal settings return the same object.
  std::shared_ptr<const core::lock_config> shared(core::lock_config config,
                                                  const std::string& key) {
    if (config.retry.needs_hold_times()) config.usual_hold = holds_of(key).usual();
    if (last_ == nullptr || *last_ != config)
      last_ = std::make_shared<const core::lock_config>(config);
    return last_;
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

  std::shared_ptr<const core::lock_config> last_;
  std::unordered_map<std::string, core::hold_times> holds_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H
