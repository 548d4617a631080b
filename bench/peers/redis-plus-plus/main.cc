// The benchmark driver for RedMutex of redis-plus-plus. See bench/peer_client.h for its protocol.

#include <sw/redis++/patterns/redlock.h>

#include <chrono>
#include <future>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using stopwatch = std::chrono::steady_clock;

struct client {
  std::vector<std::shared_ptr<sw::redis::Redis>> masters;
  // Without a shared watcher, each mutex would start a thread for its renewals.
  std::shared_ptr<sw::redis::LockWatcher> watcher = std::make_shared<sw::redis::LockWatcher>();
};

std::string text_of(std::chrono::nanoseconds time) { return std::to_string(time.count()) + ' '; }

// Returns the samples of the pairs that finish before `end`.
std::string repeat_pairs(const client& c, const std::string& resource, stopwatch::time_point end) {
  sw::redis::RedMutexOptions options;
  options.ttl = std::chrono::seconds{10};
  std::string samples;
  for (;;) {
    const auto start = stopwatch::now();
    // Reusing the mutex would keep the renewals of its earlier pairs alive.
    sw::redis::RedMutex mutex(c.masters.begin(), c.masters.end(), resource, nullptr, options,
                              c.watcher);
    // lock() would sleep before its first attempt.
    if (!mutex.try_lock()) throw std::runtime_error(resource + " was refused");
    const auto granted = stopwatch::now();
    mutex.unlock();
    const auto released = stopwatch::now();
    if (released >= end) return samples;
    samples += text_of(granted - start);
    samples += text_of(released - start);
  }
}

std::string run_round(const client& c, std::size_t in_flight, stopwatch::time_point end) {
  std::vector<std::future<std::string>> threads(in_flight);
  for (std::size_t i = 0; i < in_flight; ++i) {
    threads[i] = std::async(std::launch::async, repeat_pairs, std::cref(c),
                            "redmutex/" + std::to_string(i), end);
  }
  std::string samples;
  for (std::future<std::string>& thread : threads) samples += thread.get();
  return samples;
}

void serve(const std::vector<std::string>& words) {
  if (words.size() < 2) throw std::invalid_argument("usage: redis-plus-plus IN_FLIGHT PORT...");
  sw::redis::ConnectionPoolOptions pool;
  pool.size = std::stoul(words[0]);  // No thread waits for a connection.
  client c;
  for (std::size_t i = 1; i < words.size(); ++i) {
    sw::redis::ConnectionOptions master;
    master.host = "127.0.0.1";
    master.port = std::stoi(words[i]);
    c.masters.push_back(std::make_shared<sw::redis::Redis>(master, pool));
  }
  for (std::chrono::microseconds::rep length = 0; std::cin >> length;) {
    const auto end = stopwatch::now() + std::chrono::microseconds{length};
    std::cout << run_round(c, pool.size, end) << '\n' << std::flush;
  }
}

}  // namespace

int main(int argc, char** argv) {
  try {
    serve({argv + 1, argv + argc});
  } catch (const std::exception& e) {
    std::cout << e.what() << '\n';
    return 1;
  }
}
