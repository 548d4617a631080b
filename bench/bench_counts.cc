// bench_counts: the workloads whose instructions and bytes bench/counts counts, on the nodes in
// REDLOCK_NODES. It reads one request from each line of its input, and answers with one line:
//
//     pairs KIND N ROUNDS  acquires N locks of that kind and releases them, ROUNDS times
//     bytes KIND N ROUNDS  acquires N × ROUNDS locks, and prints the heap bytes for each
//     keep KIND N 1        releases the kept leases, and keeps N locks instead
//     crowd KIND N 1       the same, but all N leases are for the resource "hot"
//     set plain N 1        the same, with one set of N resources that renews itself
//     renew KIND 1 ROUNDS  renews the kept leases, ROUNDS times
//     await KIND 1 1       waits until the kept set has renewed itself
//     hot KIND 1 ROUNDS    acquires and releases "hot", ROUNDS times
//     wait KIND 1 N        waits in vain for "hot", with N attempts in quick succession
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
constexpr std::string_view hot = "hot";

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
  std::size_t bytes_per_lease(const lock_kind& kind, std::size_t batch, int rounds) {
    const std::size_t before = heap_bytes();
    std::vector<redlock::lease> leases(batch * static_cast<std::size_t>(rounds));
    for (std::size_t first = 0; first < leases.size(); first += batch) {
      acquire(kind, std::span(leases).subspan(first, batch), first);
    }
    const std::size_t bytes = (heap_bytes() - before) / leases.size();
    release(leases);
    return bytes;
  }

  void keep(lock_kind kind, std::size_t count, bool is_one_resource) {
    replace_kept(count);
    kind.how.renewal = redlock::renewal::manual();
    if (!is_one_resource) return acquire(kind, kept_, 0);
    for (redlock::lease& one : kept_) {
      start_acquire(kind, hot, one);
      await(1);
    }
  }

  void keep_set(std::size_t count) {
    replace_kept(1);
    std::vector<std::string> resources(count);
    for (std::size_t i = 0; i < count; ++i) resources[i] = "set:" + std::to_string(i);
    store(locks_.acquire_async(resources, {.ttl = ttl, .renewal = redlock::renewal::every(2s)}),
          kept_.front());
    await(1);
  }

  void await_renewal() {
    const auto before = kept_.front().expires_at();
    while (kept_.front().expires_at() == before) await(0);
  }

  void renew(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      for (redlock::lease& one : kept_) {
        one.renew_async().then([this](const redlock::result<void>& r) { on_result(r); });
      }
      await(kept_.size());
    }
  }

  void hot_pairs(const lock_kind& kind, int rounds) {
    for (int round = 0; round < rounds; ++round) {
      redlock::lease one;
      start_acquire(kind, hot, one);
      await(1);
      release({&one, 1});
    }
  }

  void wait(lock_kind kind, int attempts) {
    kind.how.wait = redlock::wait_forever;
    kind.how.max_attempts = static_cast<std::uint32_t>(attempts);
    kind.how.policy = redlock::retry_policy::fixed;
    kind.how.retry_delay = 1ms;
    locks_.acquire_async(hot, kind.how).then([this](const redlock::result<redlock::lease>& r) {
      if (r || r.error().code() != redlock::errc::held_by_other) std::_Exit(1);
      --unfinished_;
    });
    await(1);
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

  void acquire(const lock_kind& kind, std::span<redlock::lease> leases, std::size_t number) {
    for (redlock::lease& one : leases) start_acquire(kind, "pair:" + std::to_string(number++), one);
    await(leases.size());
  }

  void start_acquire(lock_kind kind, std::string_view name, redlock::lease& into) {
    kind.how.ttl = ttl;
    store(kind.is_shared ? locks_.acquire_shared_async(name, kind.how)
                         : locks_.acquire_async(name, kind.how),
          into);
  }

  void store(redlock::operation<redlock::lease>&& acquiring, redlock::lease& into) {
    std::move(acquiring).then([this, &into](redlock::result<redlock::lease> granted) {
      on_result(granted);
      into = *std::move(granted);
    });
  }

  void replace_kept(std::size_t count) {
    release(kept_);
    kept_ = std::vector<redlock::lease>(count);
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
  std::vector<redlock::lease> kept_;
};

}  // namespace

int main() {
  const std::map<std::string, lock_kind> kinds{{"plain", {}},
                                               {"fenced", {.how = {.fenced = true}}},
                                               {"reader", {.is_shared = true}},
                                               {"owner", {.how = {.owner = "me"}}},
                                               {"permit", {.how = {.permits = 10}}},
                                               {"of_64", {.how = {.permits = 64}}}};
  workload work;
  std::string verb, name;
  std::size_t count = 0;
  for (int rounds = 0; std::cin >> verb >> name >> count >> rounds;) {
    const lock_kind& kind = kinds.at(name);
    if (verb == "pairs") work.counted_pairs(kind, count, rounds);
    if (verb == "bytes") std::cout << work.bytes_per_lease(kind, count, rounds);
    if (verb == "keep" || verb == "crowd") work.keep(kind, count, verb == "crowd");
    if (verb == "set") work.keep_set(count);
    if (verb == "renew") work.renew(rounds);
    if (verb == "await") work.await_renewal();
    if (verb == "hot") work.hot_pairs(kind, rounds);
    if (verb == "wait") work.wait(kind, rounds);
    std::cout << std::endl;  // NOLINT(performance-avoid-endl): the caller waits for this line
  }
}
