// The runtime on libuv: the loop's thread, or the user's loop, and the threads that run user code.

#include <optional>
#include <thread>
#include <vector>

#include "api/config/settings.h"
#include "api/runtime/event_reporter.h"
#include "api/runtime/runtime.h"
#include "api/runtime/worker.h"
#include "platform/uv/loop.h"
#include "platform/uv/thread.h"

namespace redlock::detail {
namespace {

// How long the calls of a callback wait for it to return. The promise is 1 ms, and the rest is for
// waking the loop's thread.
constexpr std::chrono::microseconds callback_delay_max{800};

class uv_runtime final : public runtime {
 public:
  uv_runtime(redlock::options o, client::settings s, std::unique_ptr<platform::uv::loop> loop,
             platform::uv::code_pin pin);
  ~uv_runtime() override { core::check(!thread_.joinable()); }

  // Starts the loop's thread, or attaches to the user's loop. May throw std::system_error.
  void start();

  [[nodiscard]] bool is_loop_thread() const noexcept override {
    return options().loop != nullptr && !in_child() && loop_.is_run_here();
  }
  void help(const std::function<bool()>& has_ended) noexcept override;
  void signal(std::function<void()> request) override;
  void close(recipient<void> w) override;
  void stop() noexcept override;

 private:
  using poster = platform::uv::inbox::poster;

  bool post_job(platform::job& j, delivery how) override;
  void call_back(platform::job completion) override;
  void run() noexcept;
  void wake_up() noexcept;
  void run_while_idle() noexcept;
  void on_closed() noexcept;
  void on_gone() noexcept;
  void stop_on_users_loop() noexcept;
  void stop_threads() noexcept;
  void post_on_loop(platform::job what);

  const platform::uv::code_pin pin_;
  platform::uv::loop& loop_ = static_cast<platform::uv::loop&>(driver().loop().event_loop());
  std::optional<worker> executor_;              // none if the user provides an executor or a loop
  std::optional<worker> signals_;               // none if stop callbacks run on the user's loop
  std::optional<event_reporter> reporter_;      // none if nobody wants events
  std::vector<recipient<void>> closers_;        // only on the loop thread
  std::vector<recipient<void>> event_closers_;  // likewise: calls for which on_event may block
  std::vector<platform::job> last_jobs_;        // only on the loop thread: jobs for on_gone()
  std::shared_ptr<late_jobs> late_;             // none unless user code runs on the user's loop
  bool gone_ = false;              // only on the loop thread: nothing is left on the user's loop
  std::shared_ptr<runtime> self_;  // keeps it alive until on_gone()
  bool has_left_loop_ = false;     // only on the loop thread: on_gone() has returned
  std::thread thread_;
};

uv_runtime::uv_runtime(redlock::options o, client::settings s,
                       std::unique_ptr<platform::uv::loop> loop, platform::uv::code_pin pin)
    : runtime(std::move(o), std::move(s), std::move(loop)), pin_(pin) {
  const bool on_users_loop = options().loop != nullptr && !options().executor;
  if (options().loop == nullptr && !options().executor) {
    executor_.emplace([this] { run_while_idle(); }, [this] { driver().loop().post([] {}); }, pin_);
    executor_->become_executor();
  }
  if (on_users_loop) {
    late_ = std::make_shared<late_jobs>(pin_);
  } else {
    signals_.emplace(nullptr, nullptr, pin_);
  }
  if (options().on_event) {
    reporter_.emplace(options().on_event, pin_);
    driver().status().report_to([this](event e) { reporter_->report(std::move(e)); });
  }
  if (executor_ || reporter_) loop_.at_iteration_end([this] { wake_up(); });
}

void uv_runtime::start() {
  if (options().loop == nullptr) {
    thread_ = platform::uv::quiet_thread([this] { run(); });
    return;
  }
  self_ = shared_from_this();
  loop_.when_gone([this] { on_closed(); });
  driver().start();
}

// Runs the loop on the idle executor's thread while calls are in progress, which its callbacks have
// most likely started. A callback may also have forked, so this may run in a child.
void uv_runtime::run_while_idle() noexcept {
  if (in_child()) return;
  loop_.stop_gathering();
  if (calls() == 0 || !loop_.enter()) return loop_.wake();
  while (executor_->is_idle() && calls() > 0 && loop_.iterate()) {
  }
  loop_.leave();
}

bool uv_runtime::post_job(platform::job& j, delivery how) {
  if (how == delivery::waiting) return loop_.post(j, poster::a_helper);
  const bool from_callback = executor_ && executor_->is_this_thread() && !loop_.is_run_here();
  if (!from_callback) return loop_.post(j, poster::another_thread);
  // The calls of callbacks wait for run_while_idle(), which sends them all in one write. The loop's
  // thread would send the first ones alone, and so split the batch.
  if (calls() > 1 || !executor_->runs_a_single_job()) {
    return loop_.gather(j, now() + callback_delay_max);
  }
  // A lone call has no others to wait for, so this thread sends it at once.
  if (!loop_.post(j, poster::a_helper)) return false;
  if (loop_.enter()) {
    loop_.leave();
  } else {
    loop_.wake();
  }
  return true;
}

void uv_runtime::wake_up() noexcept {
  if (executor_) executor_->wake_up();
  if (reporter_) reporter_->wake_up();
}

void uv_runtime::run() noexcept {
  driver().start();
  loop_.run();
  for (const recipient<void>& w : std::exchange(closers_, {})) deliver(w, outcome_of_close());
  wake_up();
}

// The client has left the user's loop, and only events may remain. The loop goes on meanwhile,
// since on_event may be waiting for something that needs it.
void uv_runtime::on_closed() noexcept {
  if (!reporter_) return on_gone();
  for (const recipient<void>& w : std::exchange(event_closers_, {})) deliver(w, outcome_of_close());
  for (platform::job& what : std::exchange(last_jobs_, {})) what.run();
  reporter_->after_events(loop_.expect_call([this] { on_gone(); }));
}

// Runs in its own iteration of the user's loop, so it may call completions directly.
void uv_runtime::on_gone() noexcept {
  const std::shared_ptr<runtime> self = std::move(self_);
  if (reporter_) reporter_->stop();
  for (int step = 0; step <= shutdown_steps_max && !last_jobs_.empty(); ++step) {
    for (platform::job& what : std::exchange(last_jobs_, {})) what.run();
  }
  gone_ = true;
  for (const recipient<void>& w : std::exchange(closers_, {})) {
    if (options().executor) {
      deliver(w, outcome_of_close());
    } else {
      complete(*w.target, outcome_of_close());
    }
  }
  // The rest leaves the loop only now, so that it does not run beside the callbacks above.
  if (!last_jobs_.empty()) {
    late_->post(platform::job([rest = std::exchange(last_jobs_, {})]() mutable {
      for (platform::job& what : rest) what.run();
    }));
  }
  has_left_loop_ = true;
}

void uv_runtime::signal(std::function<void()> request) {
  if (signals_) {
    signals_->post(std::move(request));
  } else {
    post_on_loop(platform::job(std::move(request)));
  }
}

// A closed loop takes no jobs. Jobs that the closing itself causes are left to on_gone(). Later
// ones, and those from other threads, are late jobs.
void uv_runtime::post_on_loop(platform::job what) {
  if (loop_.post(what)) return;
  if (is_loop_thread() && !has_left_loop_) {
    last_jobs_.push_back(std::move(what));
  } else {
    late_->post(std::move(what));
  }
}

void uv_runtime::close(recipient<void> w) {
  // On the user's loop, close() ends after the last event. An event cannot wait for that.
  const bool may_block_events = options().loop != nullptr && reporter_ &&
                                reporter_->is_this_thread() && w.how != delivery::executor;
  const bool taken = driver().loop().post([this, w, may_block_events] {
    (may_block_events ? event_closers_ : closers_).push_back(w);
    driver().close();
  });
  if (taken) return;
  if (is_loop_thread() && !gone_) {
    closers_.push_back(w);  // The loop's inbox is closed, but its handles are not yet.
  } else {
    deliver(w, result<void>{});
  }
}

void uv_runtime::stop() noexcept {
  if (options().loop != nullptr) {
    stop_on_users_loop();
  } else {
    stop_threads();
  }
  if (loop_.has_detached_threads() || has_handed_over()) pin_.keep_loaded();
}

void uv_runtime::stop_on_users_loop() noexcept {
  // The signal thread stays until the closing has posted its stop signals.
  const auto close = [this] {
    driver().close();
    if (signals_) signals_->end();
  };
  if (signals_) signals_->detach();
  if (is_loop_thread()) {
    close();
    driver().flush(now());  // the loop may not be run again
  } else if (!driver().loop().post(close) && signals_) {
    signals_->end();
  }
  if (!is_loop_thread() || !has_left_loop_) pin_.keep_loaded();
}

void uv_runtime::stop_threads() noexcept {
  driver().loop().post([this] { driver().close(); });
  thread_.join();
  // Stop signals and events can start or end calls, so the executor stops after them.
  signals_->stop();
  announce_shutdown();
  if (reporter_) reporter_->stop();
  if (executor_) executor_->stop();
}

// Runs the loop if this is the only call in progress and no other thread runs it. It does so only
// briefly: the user's thread may have to handle a signal, and renewals must not wait for that.
void uv_runtime::help(const std::function<bool()>& has_ended) noexcept {
  if (calls() != 1 || has_ended() || !loop_.enter()) return loop_.wake();
  const core::time_point until = now() + std::chrono::milliseconds{50};
  while (!has_ended() && loop_.iterate(until)) {
  }
  loop_.leave();
}

void uv_runtime::call_back(platform::job completion) {
  if (!executor_) return post_on_loop(std::move(completion));
  // The loop wakes the executor once for all calls that ended in one iteration.
  executor_->post(std::move(completion),
                  loop_.is_run_here() ? worker::wake::later : worker::wake::now);
}

}  // namespace

std::shared_ptr<runtime> start_uv_runtime(options o, const void* caller, bool only_observes) {
  client::settings s = settings_of(o).value();
  s.only_observes = only_observes;
  auto loop = std::make_unique<platform::uv::loop>(o.loop);
  auto made = std::make_shared<uv_runtime>(std::move(o), std::move(s), std::move(loop),
                                           platform::uv::code_pin(caller));
  made->start();
  return made;
}

}  // namespace redlock::detail
