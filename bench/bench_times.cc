// bench_times FORM IN_FLIGHT [KIND]: runs one closed loop for a moment on the nodes in
// REDLOCK_NODES. It prints "ready" once it has a client, and starts at the end of its input, so
// that the caller can harm a node first. It then prints one line of NAME=VALUE:
//
//   p50, p99     the time of a pair, in µs
//   acquire_p50  the time of its acquire
//   rate         pairs per second
//   share        with `contended`, the fewest grants of any manager relative to the most
//
// FORM is `loop`, `callbacks`, `blocking`, `contended` for as many managers that wait for one lock,
// or `election` for as many candidates. On the loop, KIND may be `fenced` or `reader`. For an
// election it is `resignation` or `crash`, and the times are those of a takeover.
//
// bench/report compiles this program against two versions of the library, so it may use only what
// the public headers of 0.11.0 have.

#include <algorithm>
#include <cstdio>
#include <deque>
#include <iostream>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "bench/redlock_client.h"

namespace redlock::bench {
namespace {

using namespace std::chrono_literals;

constexpr auto warm_up = 80ms;
constexpr auto measured = 250ms;

// Each thread has its own manager, so the lock is handed over through the masters' queue.
class contending_clients final : public contestant {
 public:
  explicit contending_clients(options o) : options_(std::move(o)) {}

  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override {
    while (clients_.size() < in_flight) clients_.emplace_back(options_);
    grants_.assign(clients_.size(), 0);
    std::mutex of_samples;
    std::vector<std::jthread> threads;
    threads.reserve(clients_.size());
    for (std::size_t i = 0; i < clients_.size(); ++i) {
      threads.emplace_back([&, &locks = clients_[i].locks(), &grants = grants_[i]] {
        for (auto start = stopwatch::now(); start < until; start = stopwatch::now()) {
          lease held = locks.acquire("contended", {.wait = 30s}).value();
          const nanoseconds acquired = stopwatch::now() - start;
          static_cast<void>(held.release());
          ++grants;
          const std::lock_guard lock(of_samples);
          if (stopwatch::now() < until) out.push_back({acquired, stopwatch::now() - start});
        }
      });
    }
  }

  // Of the last run: the fewest grants relative to the most. It is never 0, so it can be a divisor.
  [[nodiscard]] double least_share() const {
    const auto [least, most] = std::ranges::minmax(grants_);
    return std::max(least, 1.0) / std::max(most, 1.0);
  }

 private:
  const options options_;
  std::deque<blocking_client> clients_;
  std::vector<double> grants_;  // by client
};

// Each thread is a candidate with its own manager. A sample is the time from the end of one term to
// the start of the next, and each run has at least one.
class candidates final : public contestant {
 public:
  // A leader that `crashes` leaves its keys to expire.
  candidates(options o, bool crashes) : options_(std::move(o)), crashes_(crashes) {}

  void run(stopwatch::time_point until, std::size_t in_flight, std::vector<sample>& out) override {
    while (clients_.size() < in_flight) clients_.emplace_back(options_);
    term_ended_.reset();
    std::stop_source enough;
    std::vector<std::jthread> threads;
    threads.reserve(clients_.size());
    for (blocking_client& client : clients_) {
      threads.emplace_back([&, &locks = client.locks()] {
        election vote(locks, "election", {.ttl = crashes_ ? 200ms : 10s});
        while (!enough.stop_requested()) {
          result<lease> term = vote.campaign(enough.get_token());
          if (enough.stop_requested()) return;
          if (note_takeover(out) && stopwatch::now() >= until) enough.request_stop();
          lead(std::move(term).value(), crashes_ && !enough.stop_requested());
        }
      });
    }
  }

 private:
  // Returns false for the first term of a run, which follows no other.
  bool note_takeover(std::vector<sample>& out) {
    const std::lock_guard lock(mutex_);
    if (!term_ended_) return false;
    const nanoseconds took = stopwatch::now() - *term_ended_;
    out.push_back({took, took});
    return true;
  }

  void lead(lease term, bool crashes) {
    std::this_thread::sleep_for(5ms);  // for the previous leader to join the queue again
    {
      const std::lock_guard lock(mutex_);
      term_ended_ = stopwatch::now();
    }
    crashes ? static_cast<void>(term.detach()) : static_cast<void>(term.release());
  }

  const options options_;
  const bool crashes_;
  std::deque<blocking_client> clients_;
  std::mutex mutex_;  // guards term_ended_ and the samples
  std::optional<stopwatch::time_point> term_ended_;
};

std::unique_ptr<contestant> make_client(const std::string& form, const std::string& kind) {
  options o = options::from_environment();
  o.node_timeout = 2s;
  if (form == "callbacks") return std::make_unique<callback_client>(o);
  if (form == "blocking") return std::make_unique<blocking_client>(o);
  if (form == "contended") return std::make_unique<contending_clients>(o);
  if (form == "election") return std::make_unique<candidates>(o, kind == "crash");
  if (form != "loop") throw std::invalid_argument("unknown form " + form);
  return std::make_unique<loop_client>(
      o, errand{.how = {.fenced = kind == "fenced"}, .shared = kind == "reader"});
}

double percentile_us(std::vector<sample>& samples, nanoseconds sample::*time, std::size_t percent) {
  std::ranges::sort(samples, {}, time);
  const sample& at = samples[samples.size() * percent / 100];
  return std::chrono::duration<double, std::micro>(at.*time).count();
}

void measure(const std::vector<std::string>& words) {
  if (words.size() < 2) throw std::invalid_argument("usage: bench_times FORM IN_FLIGHT [KIND]");
  const std::unique_ptr<contestant> client = make_client(words[0], words.back());
  const std::size_t in_flight = std::stoul(words[1]);
  std::cout << "ready\n" << std::flush;
  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  std::vector<sample> samples;
  client->run(stopwatch::now() + warm_up, in_flight, samples);
  samples.clear();
  client->run(stopwatch::now() + measured, in_flight, samples);
  // If no pair has ended, one took at least the whole time.
  if (samples.empty()) samples.push_back({measured, measured});
  std::cout << "p50=" << percentile_us(samples, &sample::pair, 50)
            << " p99=" << percentile_us(samples, &sample::pair, 99)
            << " acquire_p50=" << percentile_us(samples, &sample::acquire, 50) << " rate="
            << static_cast<double>(samples.size()) /
                   std::chrono::duration<double>(measured).count();
  if (const auto* const rivals = dynamic_cast<const contending_clients*>(client.get())) {
    std::cout << " share=" << rivals->least_share();
  }
  std::cout << '\n' << std::flush;
}

}  // namespace
}  // namespace redlock::bench

int main(int argc, char** argv) {
  try {
    redlock::bench::measure({argv + 1, argv + argc});
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_times: %s\n", e.what());
    return 1;
  }
}
