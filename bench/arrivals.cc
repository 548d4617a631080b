#include "bench/arrivals.h"

#include <sys/prctl.h>
#include <sys/timerfd.h>
#include <uv.h>

#include <array>
#include <atomic>
#include <functional>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bench/entrant.h"
#include "bench/redlock_client.h"
#include "tests/support/masters.h"
#include "tests/support/sockets.h"

namespace redlock::bench {
namespace {

constexpr std::chrono::milliseconds arrival_round{400};
constexpr std::size_t blocking_threads = 64;

// The pairs of one round. Different pairs may run on different threads. Each ends within two node
// timeouts of its start, so waiting for all needs no further limit.
class schedule {
 public:
  schedule(lock_manager& locks, std::size_t rate, nanoseconds length)
      : locks_(locks),
        interval_(nanoseconds{std::chrono::seconds{1}} / static_cast<std::int64_t>(rate)),
        samples_(static_cast<std::size_t>(length / interval_)),
        unfinished_(samples_.size()) {}

  [[nodiscard]] std::size_t size() const { return samples_.size(); }
  [[nodiscard]] bool finished() const { return unfinished_ == 0; }
  [[nodiscard]] stopwatch::time_point due(std::size_t pair) const {
    return start_ + interval_ * static_cast<std::int64_t>(pair);
  }

  void start(std::size_t pair) {
    locks_.acquire_async(resource(pair)).then([this, pair](result<lease> held) noexcept {
      if (!held) return fail(held.error());
      samples_[pair].acquire = stopwatch::now() - due(pair);
      held->release_async().then(
          [this, pair](const result<void>& released) noexcept { finish(pair, released); });
    });
  }

  void run(std::size_t pair) {
    result<lease> held = locks_.acquire(resource(pair));
    if (!held) return fail(held.error());
    samples_[pair].acquire = stopwatch::now() - due(pair);
    finish(pair, held->release());
  }

  // Appends the samples, and returns the round's length. Requires: finished().
  nanoseconds collect(std::vector<sample>& out) const {
    if (!error_.empty()) throw std::runtime_error(error_);
    out.insert(out.end(), samples_.begin(), samples_.end());
    return std::max(due(size()), due(size() - 1) + samples_.back().pair) - start_;
  }

 private:
  static std::string resource(std::size_t pair) { return "arrival/" + std::to_string(pair); }

  void finish(std::size_t pair, const result<void>& released) {
    if (!released) return fail(released.error());
    samples_[pair].pair = stopwatch::now() - due(pair);
    --unfinished_;
  }

  void fail(const failure& why) {
    {
      const std::lock_guard guard(error_mutex_);
      error_ = why.message();
    }
    --unfinished_;
  }

  lock_manager& locks_;
  const nanoseconds interval_;
  std::vector<sample> samples_;
  std::atomic<std::size_t> unfinished_;
  std::mutex error_mutex_;
  std::string error_;
  // The delay lets the threads start before the first pair is due.
  const stopwatch::time_point start_ = stopwatch::now() + std::chrono::milliseconds{10};
};

// libuv's own timers count whole milliseconds, so a timerfd wakes the loop.
void arrive_on_loop(uv_loop_t* loop, schedule& pairs) {
  const live::descriptor timer(
      live::checked(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC), "timerfd_create"));
  std::size_t next = 0;
  std::function<void()> start_due = [&] {
    const stopwatch::time_point now = stopwatch::now();
    while (next < pairs.size() && pairs.due(next) <= now) pairs.start(next++);
    itimerspec when{};  // setting it also clears the expiry, and zero disarms it
    if (next < pairs.size()) {
      const std::int64_t at = nanoseconds{pairs.due(next).time_since_epoch()}.count();
      when.it_value = {.tv_sec = at / std::nano::den, .tv_nsec = at % std::nano::den};
    }
    ::timerfd_settime(timer.get(), TFD_TIMER_ABSTIME, &when, nullptr);
  };
  uv_poll_t poll{};
  if (uv_poll_init(loop, &poll, timer.get()) != 0) throw std::runtime_error("uv_poll_init failed");
  poll.data = &start_due;
  uv_poll_start(&poll, UV_READABLE,
                [](uv_poll_t* p, int, int) { (*static_cast<std::function<void()>*>(p->data))(); });
  start_due();
  while (!pairs.finished()) uv_run(loop, UV_RUN_ONCE);
  uv_close(reinterpret_cast<uv_handle_t*>(&poll), nullptr);
  uv_run(loop, UV_RUN_NOWAIT);
}

// Each thread takes the next pair, sleeps until it is due, and passes it to `act`.
void arrive_on_threads(std::size_t count, void (schedule::*act)(std::size_t), schedule& pairs) {
  std::atomic<std::size_t> next = 0;
  std::vector<std::jthread> threads(count);
  for (std::jthread& thread : threads) {
    thread = std::jthread([&] {
      ::prctl(PR_SET_TIMERSLACK, 1UL);  // the default would add up to 50 us to each sample
      for (std::size_t pair = next++; pair < pairs.size(); pair = next++) {
        std::this_thread::sleep_until(pairs.due(pair));
        (pairs.*act)(pair);
      }
    });
  }
  threads.clear();
  while (!pairs.finished()) std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

struct open_loop {
  std::string name;
  lock_manager& locks;
  std::function<void(schedule&)> arrive;
  std::vector<sample> samples = {};
  nanoseconds took{0};
};

}  // namespace

void measure_arrivals(benchmark::State& state, std::size_t masters, std::size_t rate) {
  live::masters nodes(masters);
  loop_client on_loop(nodes.options());
  callback_client callbacks(nodes.options());
  blocking_client blocking(nodes.options());
  std::array clients{
      open_loop{"loop", on_loop.locks(), [&](schedule& s) { arrive_on_loop(on_loop.loop(), s); }},
      open_loop{"callbacks", callbacks.locks(),
                [](schedule& s) { arrive_on_threads(1, &schedule::start, s); }},
      open_loop{"blocking", blocking.locks(),
                [](schedule& s) { arrive_on_threads(blocking_threads, &schedule::run, s); }}};

  for (open_loop& client : clients) {
    schedule warm_up(client.locks, rate, arrival_round / 4);
    client.arrive(warm_up);
  }
  for ([[maybe_unused]] auto _ : state) {
    for (open_loop& client : clients) {
      schedule pairs(client.locks, rate, arrival_round);
      client.arrive(pairs);
      client.took += pairs.collect(client.samples);
    }
  }
  for (const open_loop& client : clients) {
    show_samples(state, client.name, client.samples, client.took);
  }
}

}  // namespace redlock::bench
