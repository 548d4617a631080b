// lease_state: connects a lease handle, on any thread, with its session on the loop. It carries the
// handle's calls to the session, and the session's events to the callers that wait for them.
//
// Every end of a lease has three steps: stop_signal::end() decides who ends it, fire() requests the
// stop, and a job tells the session. The session releases no key before has_stopped() is true.

#ifndef REDLOCK_LIB_API_LEASE_LEASE_STATE_H
#define REDLOCK_LIB_API_LEASE_LEASE_STATE_H

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "api/lease/lease_record.h"
#include "api/lease/stop_signal.h"
#include "api/runtime/runtime.h"
#include "client/operations/session.h"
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

  struct origin {
    core::operation_id operation_id{};  // these three describe the token to adopt, if any
    core::attempt_id attempt = 0;       // 0: acquire instead
    std::string label = {};       // also for an acquire, where empty stands for the client's name
    std::string owner_name = {};  // lock_options::owner
    bool is_campaign = false;     // of an election
    nanoseconds give_up_after = wait_forever;
  };

  // Any thread. Fails an acquire or an adoption before it has started.
  static void refuse(runtime& rt, recipient<lease> w, failure why);

  // These may be called from any thread. Each delivers to the recipient exactly once.
  static void begin(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                    core::lock_config config, origin&& from, const std::stop_token& stop,
                    recipient<lease> w);
  void renew(recipient<void> w) { request_renewal({w, ttl_}); }
  void renew_for(nanoseconds ttl, recipient<void> w);
  void release(recipient<void> w) { end_by_release({}, w); }
  void release_after(nanoseconds delay, recipient<void> w);
  void await_stop(recipient<void> w);
  [[nodiscard]] result<std::string> detach();
  void abandon() noexcept;  // the handle is gone: releases, and reports nothing

  // These may be called from any thread, and never wait.
  [[nodiscard]] clock::time_point valid_until() const noexcept;  // the epoch when not held
  [[nodiscard]] std::size_t nodes_held() const noexcept { return nodes_held_.load(); }
  [[nodiscard]] std::stop_token stop_token();
  [[nodiscard]] std::optional<failure> why() const;
  [[nodiscard]] bool has_failed() const noexcept;        // see lease::has_failed()
  [[nodiscard]] failure& kept_failure() const noexcept;  // see lease::kept_failure()
  [[nodiscard]] std::span<const std::string> resources() const noexcept { return resources_; }
  [[nodiscard]] const std::string& token() const;
  [[nodiscard]] std::uint64_t fence() const noexcept { return record_.fence(); }
  [[nodiscard]] bool in_child() const noexcept { return runtime_->in_child(); }
  [[nodiscard]] const std::shared_ptr<runtime>& rt() const noexcept { return runtime_; }

 private:
  using state = lease_validity::state;
  struct renewal_call {
    recipient<void> caller;
    core::milliseconds ttl;
  };
  struct ending {
    std::optional<std::stop_source> source;  // to fire; none if the lease had ended before
    bool was_held = false;
  };
  using stop_hook = std::stop_callback<std::function<void()>>;
  class limit_timer;

  // These may be called from any thread.
  void acquire(const core::lock_config& config, origin&& from, std::stop_token stop,
               recipient<lease> w);
  // Cuts `wait` to runtime::longest_wait(); a failure at that limit will name it.
  [[nodiscard]] nanoseconds limit_wait(nanoseconds wait);
  void request_renewal(renewal_call call);
  [[nodiscard]] bool is_plain() const noexcept { return resources_.size() == 1 && !is_shared_; }
  [[nodiscard]] std::optional<failure> why_not_renewed() const;
  [[nodiscard]] failure why_ran_out() const;
  // Returns `why`, with a recent pause of this process as its cause if one was long enough.
  [[nodiscard]] failure with_pause(failure why) const;
  // Ends the lease for the reason `why`, or as lost if its time has run out. Its event and its
  // metrics follow from that reason alone, whichever thread notices the expiry first.
  [[nodiscard]] ending end(state how, errc why) noexcept;
  // Ends the lease for its holder. After firing the source, the caller must have the loop release
  // the lease. There is no source if the holder has let go before.
  [[nodiscard]] ending let_go(state how) noexcept;
  // A `delay` of 0 deletes the keys.
  void end_by_release(core::milliseconds delay, recipient<void> w);

  // Overrides of client::lock_observer.
  std::string_view label() const noexcept override { return record_.label(); }
  core::time_limit limit() const noexcept override;
  void on_acquired(const client::grant& g) noexcept override;
  void on_gave_up(failure why) noexcept override;
  void on_denied(const failure& why) noexcept override { record_.waiting(why); }
  bool is_held() const noexcept override { return validity_.current() == state::held; }
  bool has_stopped() const noexcept override { return stop_.has_stopped(); }
  bool is_detached() const noexcept override { return validity_.current() == state::detached; }
  bool on_renewed(core::time_point valid_until, renewed how) noexcept override;
  void on_renew_failed(failure why) noexcept override;
  void on_nodes_held(std::size_t count) noexcept override;
  void on_expiring() noexcept override;
  void on_overdue() noexcept override;
  void on_lost(failure why) noexcept override;
  void on_released(client::release_outcome how,
                   const std::function<failure()>& votes) noexcept override;
  bool on_closing() noexcept override;
  bool is_abandoned() const noexcept override { return has_let_go_; }
  void on_destroyed() noexcept override;

  // These run on the loop thread.
  void start(const core::lock_config& config, origin&& from, std::stop_token stop,
             std::stop_token abandoned);
  [[nodiscard]] result<void> open(const core::lock_config& config, origin&& from);
  void start_release(core::milliseconds delay, recipient<void> w);
  void release_unobserved();
  [[nodiscard]] std::unique_ptr<stop_hook> cancel_on(std::stop_token stop);
  void stop_waiting() noexcept;
  void record_end(bool is_disowned = false);
  void signal_end(const std::optional<std::stop_source>& source);
  void set_awaited_by_close(bool is_awaited) noexcept;
  void start_renewal(core::milliseconds ttl);
  void end_round(const result<void>& how);
  void end_renewals(const result<void>& how);
  template <class T>
  void deliver(recipient<T>& to, result<T> r);  // Also clears `to`. Does nothing if `to` is empty.

  const std::shared_ptr<runtime> runtime_;
  const std::vector<std::string> resources_;

  // Set before the handle exists, except the token's text and the kept failure, which are built
  // on first use.
  core::operation_id operation_id_{};
  clock::time_point wait_cut_at_ = platform::never;
  mutable std::atomic<const std::string*> token_{nullptr};
  mutable std::atomic<failure*> kept_failure_{nullptr};
  // A validity that reaches this time has been capped by max_hold. Until the grant, the value is a
  // duration since the epoch.
  clock::time_point capped_from_ = platform::never;
  core::milliseconds ttl_{0};
  core::attempt_id attempt_ = 0;
  bool is_shared_ = false;  // other holders may have the lock, too
  bool is_manual_ = false;  // only renew() renews it
  bool has_wait_ = false;   // the acquire may wait

  std::atomic<std::uint8_t> nodes_held_{0};  // meaningful only while held
  std::atomic<bool> has_let_go_{false};      // the holder released or dropped it, even after a loss
  std::atomic<bool> is_capped_{false};       // the validity has reached capped_from_
  mutable lease_validity validity_;
  stop_signal stop_{validity_};

  // Used only on the loop thread, except for the fence and the label in record_.
  [[no_unique_address]] lease_record record_{*runtime_, resources_};
  bool is_awaited_by_close_ = false;  // close() fails unless a quorum confirms the release
  // True once the session has been asked to renew for the first call in renewing_.
  bool is_renewing_ = false;
  client::session* session_ = nullptr;
  recipient<lease> acquiring_;
  // The pending renew() calls. Those with the same TTL as the first share one round.
  std::vector<renewal_call> renewing_;
  recipient<void> releasing_;
  std::unique_ptr<stop_hook> cancel_;   // Cancels the acquire when lock_options::stop is requested.
  std::unique_ptr<stop_hook> abandon_;  // Cancels it when the caller abandons the operation.
  std::unique_ptr<limit_timer> limit_;  // Ends it at lock_options::give_up_after.
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_LEASE_LEASE_STATE_H
