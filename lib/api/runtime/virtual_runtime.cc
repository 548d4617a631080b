// The runtime in virtual time. It starts no thread: user code runs between loop iterations.

#include <algorithm>
#include <deque>
#include <vector>

#include "api/config/settings.h"
#include "api/runtime/runtime.h"
#include "api/runtime/virtual_platform.h"

namespace redlock::detail {
namespace {

// Stands in for a worker thread: while one job blocks and so runs the loop, later jobs wait for it.
class serial_queue {
 public:
  void run(platform::job j) {
    jobs_.push_back(std::move(j));
    if (std::exchange(is_running_, true)) return;
    while (!jobs_.empty()) {
      platform::job next = std::move(jobs_.front());
      jobs_.pop_front();
      next.run();
    }
    is_running_ = false;
  }

 private:
  std::deque<platform::job> jobs_;
  bool is_running_ = false;
};

class virtual_runtime final : public runtime {
 public:
  virtual_runtime(redlock::options o, client::settings s,
                  std::unique_ptr<platform::virtual_loop> loop)
      : runtime(std::move(o), std::move(s), std::move(loop)) {}

  void start() {
    if (options().on_event) {
      driver().status().report_to([this](event e) {
        platform::job report([this, e = std::move(e)] {
          if (!is_stopped_) options().on_event(e);
        });
        defer_to(events_, std::move(report));
      });
    }
    loop_.when_gone([this, alive = shared_from_this()] { on_gone(); });
    driver().loop().post([this] { driver().start(); });
  }

  nanoseconds longest_wait() const override { return loop_.longest_wait(); }

  // Code under test may compute its deadline from the real clock.
  clock::time_point now_for(wide_time deadline) const override {
    return deadline >= loop_.earliest_deadline() ? now() : clock::now();
  }

  // The waiting thread runs the loop instead of sleeping.
  bool wait(condition& /*changed*/, std::unique_lock<std::mutex>& lock, const std::stop_token& stop,
            nanoseconds limit, const std::function<bool()>& done) const override {
    const clock::time_point start = now();
    const nanoseconds patience = std::min({limit, longest_wait(), platform::never - start});
    const auto is_over = [&] { return done() || stop.stop_requested(); };
    const auto is_over_locking = [&is_over, mutex = lock.mutex()] {
      const std::lock_guard guard(*mutex);
      return is_over();
    };
    while (!is_over()) {
      if (now() >= start + patience) return now() - start < limit;
      lock.unlock();
      loop_.wait(is_over_locking, start + patience);
      lock.lock();
    }
    return false;
  }

  void on_acquired(const std::shared_ptr<lease_state>& granted) override {
    options().platform->on_acquired(granted);
  }
  void on_acquire_failed() override { options().platform->on_acquire_failed(); }

  void help(const std::function<bool()>& has_ended) noexcept override {
    loop_.wait(has_ended, platform::never);
  }

  void signal(std::function<void()> request) override {
    loop_.defer(platform::job(std::move(request)));
  }

  void close(recipient<void> w) override {
    const bool taken = driver().loop().post([this, w] {
      closers_.push_back(w);
      driver().close();
    });
    if (!taken) deliver(w, result<void>{});
  }

  void stop() noexcept override {
    driver().loop().post([this] { driver().close(); });
    help([this] { return is_gone_.load(); });
    announce_shutdown();
    stop_after_callbacks(shutdown_steps_max);
    help([this] { return is_stopped_.load(); });
  }

 private:
  bool post_job(platform::job& j, delivery /*how*/) override { return loop_.post(j); }
  void call_back(platform::job completion) override {
    defer_to(completions_, std::move(completion));
    has_new_callbacks_ = true;
  }

  // User code starts in order, so only what waits for the calling callback is left after this.
  void stop_after_callbacks(int steps_left) {
    has_new_callbacks_ = false;
    loop_.defer(platform::job([this, steps_left] {
      if (has_new_callbacks_ && steps_left > 0) return stop_after_callbacks(steps_left - 1);
      is_stopped_ = true;
    }));
  }

  void defer_to(serial_queue& queue, platform::job j) {
    loop_.defer(platform::job([&queue, alive = shared_from_this(), j = std::move(j)]() mutable {
      queue.run(std::move(j));
    }));
  }

  void on_gone() {
    for (const recipient<void>& w : std::exchange(closers_, {})) deliver(w, outcome_of_close());
    is_gone_ = true;
  }

  platform::virtual_loop& loop_ = *virtual_time();
  std::vector<recipient<void>> closers_;  // only on the loop
  serial_queue completions_;              // only in deferred jobs
  serial_queue events_;                   // only in deferred jobs
  std::atomic<bool> has_new_callbacks_ = false;
  std::atomic<bool> is_gone_ = false;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace

std::shared_ptr<runtime> start_virtual_runtime(options o) {
  client::settings s = settings_of(o, o.platform->limits()).value();
  auto loop = o.platform->make_loop(o);
  auto made = std::make_shared<virtual_runtime>(std::move(o), std::move(s), std::move(loop));
  made->start();
  return made;
}

}  // namespace redlock::detail
