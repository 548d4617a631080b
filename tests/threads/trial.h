// trial: the life of one lock_manager, from its construction until all its callbacks have run. The
// seed chooses its loop, its executor, its faults and how it ends. Actors use it meanwhile.

#ifndef REDLOCK_THREADS_TRIAL_H
#define REDLOCK_THREADS_TRIAL_H

#include <atomic>
#include <initializer_list>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "dice.h"
#include "findings.h"
#include "ledger.h"
#include "outage.h"
#include "redlock/redlock.h"
#include "support/masters.h"

namespace redlock::threads {

// No lease with this TTL runs out, and none of its calls times out. A key that its release has
// missed is still there at the end of the trial.
inline constexpr std::chrono::seconds long_ttl{60};

// Thread safety: run() once; all else from any thread during it.
class trial {
 public:
  trial(live::masters& nodes, std::uint64_t seed);

  void run();

  // Null once the trial is ending. The last owner destroys the manager, also in a callback.
  [[nodiscard]] std::shared_ptr<lock_manager> manager();
  [[nodiscard]] live::masters& nodes() const noexcept { return nodes_; }
  [[nodiscard]] clock::time_point ends_at() const noexcept { return ends_at_; }
  [[nodiscard]] bool is_ending() const noexcept { return is_ending_; }
  // If false, all leases have long_ttl, so close() must succeed.
  [[nodiscard]] bool has_short_leases() const noexcept { return has_short_leases_; }
  // If true, servers die or freeze. Any call may then fail, and no actor may look at the servers.
  [[nodiscard]] bool has_outage() const noexcept { return has_outage_; }
  [[nodiscard]] bool has_users_loop() const noexcept { return has_users_loop_; }
  [[nodiscard]] bool has_users_executor() const noexcept { return has_users_executor_; }
  [[nodiscard]] threads::ledger& ledger() noexcept { return ledger_; }

  // A name that nothing else uses. If `is_long`, the trial checks that its key is gone in the end.
  [[nodiscard]] std::string new_resource(bool is_long);
  void excuse_leftover(std::string_view resource);

  // Checks the code of a result. `shut_down` is allowed once the trial is ending.
  template <class T>
  void expect(std::string_view call, const result<T>& r, std::initializer_list<errc> errors) const {
    if (!r.has_value()) expect_error(call, r.error(), errors);
  }

  // True if the manager's destructor has begun. It must wait for the callbacks of earlier calls.
  [[nodiscard]] bool is_being_destroyed() const noexcept { return is_being_destroyed_; }
  // Called at the end of such a callback.
  void expect_to_precede_the_destructor(std::string_view call) const;

  // Checks that the manager's own executor runs one callback at a time.
  class callback_scope {
   public:
    explicit callback_scope(trial& r);
    callback_scope(const callback_scope&) = delete;
    callback_scope& operator=(const callback_scope&) = delete;
    ~callback_scope() { --trial_.callbacks_running_; }

   private:
    trial& trial_;
  };

 private:
  void expect_error(std::string_view call, const failure& why,
                    std::initializer_list<errc> errors) const;
  [[nodiscard]] options choose_options();
  void create_manager(options o);
  void on_event(const event& e);
  void close(lock_manager& locks);
  void act();
  void await_the_end(std::optional<outage>& fault);
  void expect_no_leftover_keys();
  [[nodiscard]] bool is_after_the_destructor() const;

  live::masters& nodes_;
  const std::uint64_t seed_;
  const bool has_users_loop_ = seed_ % 2 == 1;
  const bool has_users_executor_ = seed_ / 2 % 2 == 1;
  bool has_short_leases_ = false;
  bool closes_in_an_event_ = false;
  bool has_events_ = false;
  bool has_outage_ = false;
  clock::time_point ends_at_;
  threads::ledger ledger_;

  std::atomic<std::uint64_t> resources_ = 0;
  std::atomic<int> callbacks_running_ = 0;
  std::atomic<bool> is_ending_ = false;
  std::atomic<bool> is_being_destroyed_ = false;
  std::atomic<std::thread::id> destroyed_by_;  // set when the destructor has returned
  std::atomic<bool> has_left_the_loop_ = false;
  // Each function that the library may still call has a copy.
  std::shared_ptr<const char> in_use_ = std::make_shared<char>();

  std::mutex mutex_;  // guards the members below
  std::shared_ptr<lock_manager> manager_;
  std::set<std::string> excused_keys_;
};

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_TRIAL_H
