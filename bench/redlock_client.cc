// Chains of callbacks, and threads.

#include "bench/redlock_client.h"

#include <uv.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <functional>
#include <stdexcept>
#include <string>
#include <thread>

#include "tests/support/eventually.h"

namespace redlock::bench {
namespace {

constexpr std::size_t failures_max = 100;

// What the chains of one run share. All callbacks are on one thread; only the end is heard on
// another.
struct race {
  lock_manager& locks;
  const errand& what;
  stopwatch::time_point until;
  std::vector<sample>& out;
  std::atomic<std::size_t> under_way;
  std::string error = {};
  std::size_t failures = 0;
};

// Every acquire starts in the callback of the release before it.
class chain {
 public:
  chain(race& r, std::size_t which) : race_(r) {
    const std::string name = "callback/" + std::to_string(which);
    for (std::size_t i = 0; i < r.what.resources * r.what.names; ++i) {
      resources_.push_back(name + '/' + std::to_string(i));
    }
  }

  void acquire() {
    start_ = stopwatch::now();
    attempt();
  }

 private:
  void attempt() {
    const lock_options& how = race_.what.how;
    if (++next_ >= race_.what.names) next_ = 0;
    auto held = race_.what.shared ? race_.locks.acquire_shared_async(resources_[next_], how)
                : race_.what.resources == 1 ? race_.locks.acquire_async(resources_[next_], how)
                                            : race_.locks.acquire_async(resources_, how);
    std::move(held).then([this](result<lease> r) noexcept { on_acquired(std::move(r)); });
  }

  void on_acquired(result<lease> r) {
    // The machine stood still for a node time-out: that is a part of how long it took.
    if (!r) return ++race_.failures > failures_max ? end(r.error().message()) : attempt();
    acquired_ = stopwatch::now() - start_;
    lease_ = std::move(*r);
    lease_.release_async().then([this](const result<void>&) noexcept { on_released(); });
  }

  void on_released() {
    const stopwatch::time_point now = stopwatch::now();
    if (now >= race_.until) return end({});
    race_.out.push_back({acquired_, now - start_});
    acquire();
  }

  void end(const std::string& why) {
    if (!why.empty()) race_.error = why;
    --race_.under_way;  // whoever waits may destroy this now
  }

  race& race_;
  std::vector<std::string> resources_;
  std::size_t next_ = 0;
  lease lease_;
  stopwatch::time_point start_{};
  nanoseconds acquired_{0};
};

// `wait` returns once nobody is under way.
template <class Wait>
void run_chains(race& r, Wait wait) {
  std::deque<chain> chains;
  for (std::size_t i = 0; i < r.under_way; ++i) chains.emplace_back(r, i);
  for (chain& c : chains) c.acquire();
  wait();
  if (!r.error.empty()) throw std::runtime_error(r.error);
}

void await_all_up(
    const lock_manager& locks, const std::function<void()>& meanwhile = [] {}) {
  const bool up = live::eventually([&] {
    meanwhile();
    const std::vector<node_status> nodes = locks.nodes();
    return std::ranges::all_of(nodes, [](const auto& n) { return n.state == node_state::up; });
  });
  if (!up) throw std::runtime_error("not all nodes come up");
}

std::unique_ptr<uv_loop_t> new_loop() {
  auto loop = std::make_unique<uv_loop_t>();
  if (uv_loop_init(loop.get()) != 0) throw std::runtime_error("no loop");
  return loop;
}

options on(uv_loop_t* loop, options o) {
  o.loop = loop;
  return o;
}

}  // namespace

loop_client::loop_client(options o, errand what)
    : what_(what), loop_(new_loop()), locks_(on(loop_.get(), std::move(o))) {
  await_all_up(locks_, [this] { uv_run(loop_.get(), UV_RUN_NOWAIT); });
}

loop_client::~loop_client() {
  locks_.close().then([](const result<void>&) noexcept {});
  uv_run(loop_.get(), UV_RUN_DEFAULT);
  uv_loop_close(loop_.get());
}

void loop_client::run(stopwatch::time_point until, std::size_t in_flight,
                      std::vector<sample>& out) {
  race r{.locks = locks_, .what = what_, .until = until, .out = out, .under_way = in_flight};
  run_chains(r, [&] {
    while (r.under_way > 0) uv_run(loop_.get(), UV_RUN_ONCE);
  });
}

callback_client::callback_client(options o) : locks_(std::move(o)) { await_all_up(locks_); }

void callback_client::run(stopwatch::time_point until, std::size_t in_flight,
                          std::vector<sample>& out) {
  const errand plain;
  race r{.locks = locks_, .what = plain, .until = until, .out = out, .under_way = in_flight};
  run_chains(r, [&] {
    while (r.under_way > 0) std::this_thread::sleep_for(std::chrono::milliseconds{5});
  });
}

blocking_client::blocking_client(options o, release_by how) : how_(how), locks_(std::move(o)) {
  await_all_up(locks_);
}

void blocking_client::run(stopwatch::time_point until, std::size_t in_flight,
                          std::vector<sample>& out) {
  std::vector<std::vector<sample>> notes(in_flight);
  std::vector<std::string> errors(in_flight);
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < in_flight; ++i) {
      threads.emplace_back([&, i] {
        try {
          run_here(until, i, notes[i]);
        } catch (const std::runtime_error& e) {
          errors[i] = e.what();
        }
      });
    }
  }
  for (const std::string& error : errors) {
    if (!error.empty()) throw std::runtime_error(error);
  }
  for (const auto& n : notes) out.insert(out.end(), n.begin(), n.end());
}

void blocking_client::run_here(stopwatch::time_point until, std::size_t which,
                               std::vector<sample>& out) {
  const std::string resource = "blocking/" + std::to_string(which);
  std::size_t failures = 0;
  stopwatch::time_point start = stopwatch::now();
  while (start < until) {
    nanoseconds acquired{0};
    {
      result<lease> held = locks_.acquire(resource);
      if (!held) {  // as above
        if (++failures > failures_max) throw std::runtime_error(held.error().message());
        continue;
      }
      acquired = stopwatch::now() - start;
      if (how_ == release_by::call) static_cast<void>(held->release());
    }
    const stopwatch::time_point now = stopwatch::now();
    if (now < until) out.push_back({acquired, now - start});
    start = now;
  }
  if (how_ == release_by::call) return;
  // This pair follows the destructors' releases, so none of those is left for the next round.
  if (result<lease> last = locks_.acquire(resource)) static_cast<void>(last->release());
}

}  // namespace redlock::bench
