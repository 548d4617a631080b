// bench_counts: the workloads whose instructions and bytes bench/counts counts, on the nodes in
// REDLOCK_NODES. It reads one request from each line of its input, and answers with one line:
//
//     KIND BATCH ROUNDS    acquires BATCH locks of that kind and releases them, ROUNDS times
//     held BATCH ROUNDS    acquires BATCH × ROUNDS plain locks, and prints the heap bytes for each
//
// One thread does everything, and each batch begins only when all nodes have answered the previous
// one. So the machine's load cannot change how the commands are batched.

#include <malloc.h>
#include <redlock/redlock.h>
#include <uv.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;

// Under Valgrind, all of this is slow. No renewal or timeout may fall into a measurement.
constexpr auto ttl = 60s;
constexpr auto node_timeout = 20s;

// A release costs more on the master that keeps the lock's queue, and the masters' random IDs
// decide which one that is. With this many names, each master has close to its fair share.
constexpr std::size_t names = 320;

template <class T>
void require(const redlock::result<T>& outcome) {
  if (outcome) return;
  std::cerr << "bench_counts: " << outcome.error().message() << '\n';
  std::_Exit(1);
}

struct lock_kind {
  redlock::lock_options how = {};
  bool is_shared = false;
};

class workload {
 public:
  workload() : locks_(start_loop()) { await(0); }
  ~workload() {
    uv_close(reinterpret_cast<uv_handle_t*>(&iteration_end_), nullptr);
    locks_.close().then([](const redlock::result<void>&) {});
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
  }

  // bench/counts lets Valgrind write its counts whenever this function is called.
  [[gnu::noinline]] void counted_pairs(const lock_kind& kind, std::size_t batch, int rounds) {
    std::vector<redlock::lease> leases(batch);
    for (int round = 0; round < rounds; ++round) {
      acquire(kind, leases, next_name_);
      next_name_ = (next_name_ + batch) % names;
      release(leases);
    }
  }

  // Includes the `lease` objects.
  std::size_t bytes_per_lease(std::size_t batch, int rounds) {
    const std::size_t before = heap_bytes();
    std::vector<redlock::lease> leases(batch * static_cast<std::size_t>(rounds));
    for (std::size_t first = 0; first < leases.size(); first += batch) {
      acquire({}, std::span(leases).subspan(first, batch), first);
    }
    const std::size_t bytes = (heap_bytes() - before) / leases.size();
    release(leases);
    return bytes;
  }

 private:
  // libuv runs the prepare handle that was started first after all others, so this one sees what
  // the library has done in each iteration.
  redlock::options start_loop() {
    iteration_end_.data = this;
    uv_prepare_init(uv_default_loop(), &iteration_end_);
    uv_prepare_start(&iteration_end_, [](uv_prepare_t* handle) {
      if (static_cast<workload*>(handle->data)->is_idle()) uv_stop(handle->loop);
    });
    redlock::options o = redlock::options::from_environment();
    o.loop = uv_default_loop();
    o.connect_timeout = o.node_timeout = node_timeout;
    return o;
  }

  void acquire(lock_kind kind, std::span<redlock::lease> leases, std::size_t number) {
    kind.how.ttl = ttl;
    for (redlock::lease& one : leases) {
      const std::string name = "pair:" + std::to_string(number++);
      (kind.is_shared ? locks_.acquire_shared_async(name, kind.how)
                      : locks_.acquire_async(name, kind.how))
          .then([this, &one](redlock::result<redlock::lease> granted) {
            on_result(granted);
            one = *std::move(granted);
          });
    }
    await(leases.size());
  }

  void release(std::span<redlock::lease> leases) {
    for (redlock::lease& one : leases) {
      one.release_async().then([this](const redlock::result<void>& r) { on_result(r); });
    }
    await(leases.size());
  }

  template <class T>
  void on_result(const redlock::result<T>& outcome) {
    require(outcome);
    --unfinished_;
  }

  void await(std::size_t calls) {
    unfinished_ = calls;
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
  }

  [[nodiscard]] bool is_idle() const {
    return unfinished_ == 0 && std::ranges::all_of(locks_.nodes(), [](const auto& node) {
             return node.state == redlock::node_state::up && node.pending == 0;
           });
  }

  static std::size_t heap_bytes() {
    const struct mallinfo2 heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
  }

  uv_prepare_t iteration_end_{};
  std::size_t unfinished_ = 0;
  std::size_t next_name_ = 0;
  redlock::lock_manager locks_;
};

}  // namespace

int main() {
  const std::map<std::string, lock_kind> kinds{{"plain", {}},
                                               {"fenced", {.how = {.fenced = true}}},
                                               {"reader", {.is_shared = true}},
                                               {"owner", {.how = {.owner = "me"}}},
                                               {"permit", {.how = {.permits = 10}}}};
  workload work;
  std::string name;
  std::size_t batch = 0;
  for (int rounds = 0; std::cin >> name >> batch >> rounds;) {
    if (name == "held") {
      std::cout << work.bytes_per_lease(batch, rounds);
    } else {
      work.counted_pairs(kinds.at(name), batch, rounds);
    }
    std::cout << std::endl;  // NOLINT(performance-avoid-endl): the caller waits for this line
  }
}
