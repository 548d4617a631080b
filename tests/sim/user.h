// user: one thread of an application. It takes locks through the public API, one after the other.

#ifndef REDLOCK_TESTS_SIM_USER_H
#define REDLOCK_TESTS_SIM_USER_H

#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "redlock/lock_manager.h"
#include "sim/contract_checker.h"
#include "sim/invariant_checker.h"
#include "sim/valid_until_checker.h"

namespace redlock::sim {

// Tokens that belong to no lease. Any client may take a token from here, to adopt or release it.
struct loose_tokens {
  std::vector<std::string> detached;
  // Adopting a released token is a user's mistake, but must not create a second holder (T3).
  std::vector<std::string> released;
};

// What the users of one client share.
struct workload {
  std::function<lock_manager&()> locks;
  std::function<void()> restart;  // Replaces the lock_manager.
  lock_options options;
  knob_value locks_left = 0;
  loose_tokens& tokens;
  contract_checker& contract;
  // True if each acquire has a new lock_manager, as with the `redlock` command.
  bool is_short_lived = false;
  core::milliseconds max_ttl{0};  // The max_ttl of the present lock_manager.
};

class user {
 public:
  user(run_state& run, machine& host, workload& work, invariant_checker& checker,
       valid_until_checker& holders);

  [[nodiscard]] bool is_done() const noexcept { return is_done_ && calls_ == 0; }
  void check();  // Call before virtual time advances.

 private:
  void begin();
  void take_over(const std::string& token, const lock_options& o);
  void note_release(const std::string& token);
  void acquire(lock_options o);
  void adopt(const std::string& token, lock_options o, bool is_stale);
  void await(public_call asked, operation<lease> op, bool is_stale = false);
  void renew(std::optional<nanoseconds> ttl);
  [[nodiscard]] public_call about_lease(call_kind kind) const;
  [[nodiscard]] ns draw_pause(ns longest);
  void act();
  void use_lease();
  template <class T>
  void call(public_call asked, operation<T> op);

  run_state& run_;
  machine& host_;
  workload& work_;
  invariant_checker& checker_;
  valid_until_checker& holders_;
  lock_kind kind_;
  core::milliseconds max_ttl_{0};  // The max_ttl of the lock_manager that granted the lease.
  std::stop_source cancel_;
  std::optional<lease> lease_;
  const public_call* acquired_by_ = nullptr;
  // By TTL: the earliest time at which a renewal round can have started, if a new call of renew()
  // can still join that round.
  std::map<nanoseconds, real> rounds_since_;
  bool is_waiting_ = false;
  bool is_last_ = false;  // True during a persistent user's last acquire, which must succeed.
  bool is_done_ = false;
  int calls_ = 0;  // The number of calls that have not ended.
};

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_USER_H
