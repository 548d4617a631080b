// bench_times FORM IN_FLIGHT [KIND]: runs one closed loop for a moment on the nodes in
// REDLOCK_NODES, and prints the median pair in µs and the pairs per second.
//
// FORM is `loop`, `callbacks`, `blocking`, or `contended` for as many managers that wait for one
// lock. On the loop, KIND may be `fenced` or `reader`. bench/report compiles this program against
// two versions of the library, so it may use only what the public headers of 0.4.0 have.

#include <algorithm>
#include <cstdio>
#include <deque>
#include <memory>
#include <mutex>
#include <stdexcept>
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
    std::mutex of_samples;
    std::vector<std::jthread> threads;
    for (blocking_client& client : clients_) {
      threads.emplace_back([&, &locks = client.locks()] {
        for (auto start = stopwatch::now(); start < until; start = stopwatch::now()) {
          lease held = locks.acquire("contended", {.wait = 30s}).value();
          const nanoseconds acquired = stopwatch::now() - start;
          static_cast<void>(held.release());
          const std::lock_guard lock(of_samples);
          if (stopwatch::now() < until) out.push_back({acquired, stopwatch::now() - start});
        }
      });
    }
  }

 private:
  const options options_;
  std::deque<blocking_client> clients_;
};

std::unique_ptr<contestant> make_client(const std::string& form, const std::string& kind) {
  options o = options::from_environment();
  o.node_timeout = 2s;
  if (form == "callbacks") return std::make_unique<callback_client>(o);
  if (form == "blocking") return std::make_unique<blocking_client>(o);
  if (form == "contended") return std::make_unique<contending_clients>(o);
  if (form != "loop") throw std::invalid_argument("unknown form " + form);
  return std::make_unique<loop_client>(
      o, errand{.how = {.fenced = kind == "fenced"}, .shared = kind == "reader"});
}

void measure(const std::vector<std::string>& words) {
  if (words.size() < 2) throw std::invalid_argument("usage: bench_times FORM IN_FLIGHT [KIND]");
  const std::unique_ptr<contestant> client = make_client(words[0], words.back());
  const std::size_t in_flight = std::stoul(words[1]);
  std::vector<sample> samples;
  client->run(stopwatch::now() + warm_up, in_flight, samples);
  samples.clear();
  client->run(stopwatch::now() + measured, in_flight, samples);
  // If no pair has ended, one took at least the whole time.
  if (samples.empty()) samples.push_back({measured, measured});
  std::ranges::sort(samples, {}, &sample::pair);
  std::printf(
      "%f %f\n",
      std::chrono::duration<double, std::micro>(samples[samples.size() / 2].pair).count(),
      static_cast<double>(samples.size()) / std::chrono::duration<double>(measured).count());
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
