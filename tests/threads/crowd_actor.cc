// Holds many leases until the manager's end. Each has a stop callback, and a chain of calls that
// the shutdown starts. Their number must not decide the number of threads.

#include <deque>
#include <functional>
#include <set>

#include "actors.h"
#include "calls.h"

namespace redlock::threads {
namespace {

constexpr int crowd_size = 8;
constexpr int documented_steps = 100;

// Counts the threads that call note(). It does not use their IDs, which the system reuses.
class thread_count {
 public:
  void note() {
    static std::atomic<int> threads_so_far = 0;
    thread_local const int thread = ++threads_so_far;
    const quiet_lock lock(mutex_);
    threads_.insert(thread);
  }
  [[nodiscard]] std::size_t total() {
    const quiet_lock lock(mutex_);
    return threads_.size();
  }

 private:
  std::mutex mutex_;
  std::set<int> threads_;
};

class crowd {
 public:
  explicit crowd(trial& r) : trial_(r) {}

  void add(lease granted) {
    lease& held = leases_.emplace_back(std::move(granted));
    unfinished_ += 2;
    signals_.emplace_back(held.stop_token(), [this] {
      signal_threads_.note();
      nap(500us);
      --unfinished_;
    });
    // Some chains are longer than the shutdown follows them.
    const int steps = one_in(crowd_size * 2) ? documented_steps + 5 : below(5);
    if (one_in(2)) {
      await_steps(held, steps).start();
    } else {
      held.stopped_async().then(step_callback(held, 0, steps));
    }
  }

  void await_the_end() {
    // Only a crowd that is complete before the shutdown is certain to be part of it.
    is_early_ = !trial_.is_ending();
    const open_call call("a crowd of leases");
    while (unfinished_ > 0) std::this_thread::sleep_for(1ms);
    if (!is_early_ || trial_.has_outage()) return;
    if (signal_threads_.total() > 1) violated("stop callbacks run on several threads");
    if (!trial_.has_users_executor() && step_threads_.total() > (trial_.has_users_loop() ? 2 : 1))
      violated("chains of callbacks run on several threads");
  }

 private:
  static operation<void> next_call(lease& held) {
    return one_in(2) ? held.release_async() : one_in(2) ? held.renew_async() : held.stopped_async();
  }

  void take_step(int step) {
    const trial::callback_scope scope(trial_);
    step_threads_.note();
    if (step < 5) nap(300us);
    if (is_early_ && step <= documented_steps)
      trial_.expect_to_precede_the_destructor("a chain of calls");
  }

  task await_steps(lease& held, int steps) {
    for (int step = 0; step <= steps; ++step) {
      operation<void> call = step == 0 ? held.stopped_async() : next_call(held);
      static_cast<void>(co_await std::move(call));
      take_step(step);
    }
    --unfinished_;
  }

  std::function<void(const result<void>&)> step_callback(lease& held, int step, int steps) {
    return [this, &held, step, steps](const result<void>& /*unused*/) {
      take_step(step);
      if (step == steps) return static_cast<void>(--unfinished_);
      next_call(held).then(step_callback(held, step + 1, steps));
    };
  }

  trial& trial_;
  std::atomic<bool> is_early_ = false;
  std::atomic<int> unfinished_ = 0;
  thread_count signal_threads_;
  thread_count step_threads_;
  std::deque<lease> leases_;
  std::deque<std::stop_callback<std::function<void()>>> signals_;
};

}  // namespace

void use_a_crowd(trial& r, std::shared_ptr<lock_manager> locks) {
  std::vector<std::future<result<lease>>> asked(crowd_size);
  for (auto& one : asked)
    one = locks->acquire_async(r.new_resource(true), {.ttl = long_ttl}).future();
  locks.reset();
  crowd all(r);
  for (auto& one : asked) {
    const open_call call("acquire() for a crowd");
    result<lease> granted = one.get();
    r.expect("acquire() for a crowd", granted, {});
    if (granted.has_value()) all.add(*std::move(granted));
  }
  all.await_the_end();
}

}  // namespace redlock::threads
