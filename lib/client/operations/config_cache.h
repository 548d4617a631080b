// config_cache: shares equal settings between sessions, and keeps hold times for the retry
// policies.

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
  // Fills in the usual hold of `key` if the retry policy needs it. Consecutive calls with equal
  // settings return the same object.
  std::shared_ptr<const core::lock_config> shared(core::lock_config config,
                                                  const std::string& key) {
    if (config.retry.needs_hold_times()) config.usual_hold = holds_of(key).usual();
    if (last_ == nullptr || *last_ != config)
      last_ = std::make_shared<const core::lock_config>(config);
    return last_;
  }

  // Permits are held side by side, so their hold times say nothing.
  [[nodiscard]] static bool times_holds(const core::lock_config& config) noexcept {
    return config.retry.needs_hold_times() && config.mode != core::lock_mode::permit;
  }
  // `holder` is empty if the lock is free.
  void on_holder(const std::string& key, std::string_view holder, core::time_point now) {
    holds_of(key).saw(holder.empty() ? 0 : std::hash<std::string_view>{}(holder) | 1, now);
  }

 private:
  core::hold_times& holds_of(const std::string& key) {
    const auto found = holds_.find(key);
    if (found != holds_.end()) return found->second;
    if (holds_.size() >= holds_max) holds_.erase(holds_.begin());  // only a hint is lost
    return holds_[key];
  }

  static constexpr std::size_t holds_max = 1024;  // keys, a kilobyte each

  std::shared_ptr<const core::lock_config> last_;
  std::unordered_map<std::string, core::hold_times> holds_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_CONFIG_CACHE_H
