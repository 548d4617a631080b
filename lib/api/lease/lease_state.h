// lease_state: what a lease handle and its session on the loop share. Any thread may use the
// handle's side; only the loop thread uses the session's.

#ifndef REDLOCK_LIB_API_LEASE_LEASE_STATE_H
#define REDLOCK_LIB_API_LEASE_LEASE_STATE_H

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "api/lease/lease_record.h"
#include "api/runtime/runtime.h"
#include "client/locks/lock_observer.h"
#include "client/locks/session.h"
#include "redlock/lease.h"

namespace redlock::detail {

class lease_state final : public client::lock_observer,
                          public std::enable_shared_from_this<lease_state> {
 public:
  // `resources`: at least one, each once, in the order that all clients agree on.
  lease_state(std::shared_ptr<runtime> rt, std::vector<std::string> resources);
  lease_state(const lease_state&) = delete;
  lease_state& operator=(const lease_state&) = delete;
  ~lease_state() override;

  // An adopted token and its parts; or, if `attempt` is 0, for whom the lock is to be acquired
  // (lock_options::owner), which may be empty.
  struct origin {
    core::operation_id who{};
    core::attempt_id attempt = 0;
    std::string token = {};
    std::string owner_name = {};
  };

  // Any thread. Ends an acquire or an adoption that no node is asked for.
  static void refuse(runtime& rt, waiter<lease> w, failure why);

  // Cuts `wait` to runtime::longest_wait(); a failure at that limit will name it.
  // REQUIRES: acquire() has not been called.
  [[nodiscard]] nanoseconds limit_wait(nanoseconds wait);

  // Any thread. Delivers to the waiter exactly once.
  void acquire(const core::lock_config& config, origin&& from, std::stop_token stop,
               waiter<lease> w);
  void renew(waiter<void> w);
  void release(waiter<void> w);
  [[nodiscard]] result<std::string> detach();
  void abandon() noexcept;  // the handle is gone: releases, and reports nothing

  // Any thread, without waiting.
  [[nodiscard]] clock::time_point valid_until() const noexcept;  // the epoch when not held
  [[nodiscard]] std::size_t nodes_held() const noexcept { return nodes_held_.load(); }
  [[nodiscard]] std::stop_token stop_token();
  [[nodiscard]] std::optional<failure> why() const;
  [[nodiscard]] std::span<const std::string> resources() const noexcept { return resources_; }
  [[nodiscard]] const std::string& token() const;
  [[nodiscard]] std::uint64_t fence() const noexcept { return fence_; }
  [[nodiscard]] bool in_child() const noexcept { return runtime_->in_child(); }
  [[nodiscard]] const std::shared_ptr<runtime>& rt() const noexcept { return runtime_; }

 private:
  enum class ended_by : std::uint8_t { loop, release, detach, drop };
  using stop_hook = std::stop_callback<std::function<void()>>;

  static clock::rep ticks(core::time_point t) noexcept { return t.time_since_epoch().count(); }

  // client::lock_observer.
  void on_acquired(const client::grant& g) noexcept override;
  void on_gave_up(failure why) noexcept override;
  bool is_held() const noexcept override { return valid_until_.load() != 0; }
  bool is_detached() const noexcept override { return ended_by_ == ended_by::detach; }
  bool on_renewed(core::time_point valid_until, renewed how) noexcept override;
  void on_renew_failed(failure why) noexcept override;
  void on_nodes_held(std::size_t count) noexcept override;
  void on_expiring() noexcept override;
  bool on_lost(failure why) noexcept override;
  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override;
  bool on_closing() noexcept override;
  bool has_let_go() const noexcept override { return has_let_go_; }
  void on_retired() noexcept override;

  // On the loop.
  void start(const core::lock_config& config, origin&& from, std::stop_token stop,
             std::stop_token abandoned);
  [[nodiscard]] result<void> open(const core::lock_config& config, origin&& from);
  void start_release(waiter<void> w);
  void let_go();
  [[nodiscard]] std::unique_ptr<stop_hook> cancel_at(std::stop_token stop);
  void unhook() noexcept;
  [[nodiscard]] bool end(failure why, std::optional<std::stop_source>& to_signal, ended_by how);
  template <class F>
  void signal_and(const std::optional<std::stop_source>& source, F rest);
  [[nodiscard]] bool has_signalled() const;
  [[nodiscard]] bool signal_then_release(const std::optional<std::stop_source>& source);
  void end_renewals(const result<void>& how);
  template <class T>
  void deliver(waiter<T>& to, result<T> r);  // if there is one

  const std::shared_ptr<runtime> runtime_;
  const std::vector<std::string> resources_;

  // Set before the handle exists, except the text of the token, which is made when first asked for.
  core::operation_id who_{};
  std::uint64_t fence_ = 0;
  clock::time_point wait_cut_at_ = platform::never;
  mutable std::atomic<const std::string*> token_{nullptr};
  core::attempt_id attempt_ = 0;

  std::atomic<std::uint8_t> nodes_held_{0};
  // If not `loop`, the handle has ended it, and the loop may not know yet.
  std::atomic<ended_by> ended_by_{ended_by::loop};
  std::atomic<bool> has_let_go_{false};  // released by the handle, or dropped, also after a loss
  std::atomic<bool> is_shared_{false};   // others may hold it, too
  // The end of validity in clock ticks; 0: not held. The first thread that sees the time reached
  // sets it to 0. It then stays 0, so that no renewal revives a lease that somebody saw end (N4).
  mutable std::atomic<clock::rep> valid_until_{0};

  mutable std::mutex mutex_;
  bool ended_ = false;          // guarded by mutex_
  std::optional<failure> why_;  // guarded by mutex_; why it ended, or why stop was signalled
  std::optional<std::stop_source> stop_;  // guarded by mutex_; made when first asked for

  // Used only on the loop thread.
  [[no_unique_address]] lease_record record_{runtime_->driver().loop(), runtime_->driver().status(),
                                             resources_};
  bool closing_ = false;  // close() waits for the release
  client::session* session_ = nullptr;
  std::unique_ptr<failure> unrenewed_;  // why the last renewal failed, if it did
  waiter<lease> acquiring_;
  std::vector<waiter<void>> renewing_;
  waiter<void> releasing_;
  std::unique_ptr<stop_hook> cancel_;   // the user's stop
  std::unique_ptr<stop_hook> abandon_;  // nobody wants the result any more
};

// Signals stop on this thread, with no lock held, and does the rest as soon as stop_requested() is
// true: libstdc++ runs the callback that was registered last before the user's, which may take
// their time. Where another order is chosen, the rest comes later, and is right all the same.
template <class F>
void lease_state::signal_and(const std::optional<std::stop_source>& source, F rest) {
  if (!source) {
    rest();
    return;
  }
  const std::stop_callback stopped(source->get_token(), std::move(rest));
  // request_stop() is const only in libstdc++. A copy shares the stop state.
  std::stop_source(*source).request_stop();
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_STATE_H
