// This file is compiled without pause points and sanitizers. Its atomics are relaxed, so that they
// order nothing in the code under test.

#include "pauses.h"

#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <uv.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <ctime>

#include "pause_points.h"

namespace redlock::threads {
namespace {

using std::uint64_t;
constexpr auto relaxed = std::memory_order_relaxed;

constexpr int site_depth = 7;  // stack frames
constexpr long longest_pause_us = 16000;
constexpr int slow_steps = 150;  // pause points after a meeting

// The finalizer of SplitMix64.
constexpr uint64_t scramble(uint64_t x) noexcept {
  x = (x ^ (x >> 30U)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27U)) * 0x94d049bb133111ebU;
  return x ^ (x >> 31U);
}

std::atomic<uint64_t> trial_key;  // 0 while there are no pauses
std::atomic<uint64_t> trials_begun;
std::atomic<uint64_t> threads_seen;
std::atomic<uint64_t> pauses_made;
std::atomic<uint64_t> meetings_made;
std::array<std::atomic<uint64_t>, 1U << 18U> site_visits;
// The objects at which a thread is waiting, by their hash. 0 is a free place.
std::array<std::atomic<uint64_t>, 256> awaited_objects;

struct thread_state {
  uint64_t points = 0;
  int suppressions = 0;
  uint64_t draws = 0;  // 0 until the thread's first pause point
  void** stack_end = nullptr;
  int slow_steps_left = 0;
  uint64_t met_at = 0;  // the object of its last meeting

  [[nodiscard]] uint64_t draw(uint64_t bound) noexcept { return scramble(++draws) % bound; }
};
constinit thread_local thread_state paused_thread;

void sleep_us(long time) noexcept {
  const int saved = errno;
  const timespec span{.tv_sec = 0, .tv_nsec = time * 1000};
  ::nanosleep(&span, nullptr);
  errno = saved;
}

void set_up(thread_state& self, uint64_t key) noexcept {
  self.draws = scramble(key + threads_seen.fetch_add(1, relaxed)) | 1U;
  pthread_attr_t attributes;
  void* start = nullptr;
  std::size_t size = 0;
  pthread_getattr_np(pthread_self(), &attributes);
  pthread_attr_getstack(&attributes, &start, &size);
  pthread_attr_destroy(&attributes);
  self.stack_end = reinterpret_cast<void**>(static_cast<char*>(start) + size);
}

// Follows the frame pointers. A library without them ends the walk early.
uint64_t current_site(const thread_state& self) noexcept {
  uint64_t site = 0;
  auto* frame = static_cast<void**>(__builtin_frame_address(0));
  for (int depth = 0; depth < site_depth; ++depth) {
    site = scramble(site ^ reinterpret_cast<uint64_t>(frame[1]));
    auto* const caller = static_cast<void**>(frame[0]);
    if (caller <= frame || caller >= self.stack_end - 2) break;
    frame = caller;
  }
  return site;
}

// A busy site is picked less often, since its pauses would leave no time for anything else.
bool is_picked(uint64_t site, uint64_t key) noexcept {
  const uint64_t visits = site_visits[site % site_visits.size()].fetch_add(1, relaxed);
  const uint64_t per_trial = visits / trials_begun.load(relaxed);
  const uint64_t one_in = (uint64_t{16} << (key % 3)) + per_trial * per_trial / 16;
  return scramble(site ^ key) % one_in == 0;
}

std::atomic<uint64_t>& place_of(uint64_t object) noexcept {
  return awaited_objects[scramble(object) % awaited_objects.size()];
}

// Frees the place, and returns true, if a thread is waiting at this object.
bool take_waiter(uint64_t object) noexcept {
  std::atomic<uint64_t>& place = place_of(object);
  return object != 0 && place.load(relaxed) == object &&
         place.compare_exchange_strong(object, 0, relaxed);
}

void slow_down(thread_state& self, uint64_t object) noexcept {
  self.slow_steps_left = slow_steps;
  self.met_at = object;
}

void wait_for_another_thread(thread_state& self, uint64_t object) noexcept {
  pauses_made.fetch_add(1, relaxed);
  const long limit = longest_pause_us >> self.draw(8);
  std::atomic<uint64_t>& place = place_of(object);
  uint64_t empty = 0;
  // A quarter of the pauses let the other threads pass this one instead.
  if (object == 0 || self.draw(4) == 0 || !place.compare_exchange_strong(empty, object, relaxed)) {
    return sleep_us(limit);
  }
  constexpr long step = 200;
  for (long waited = 0; waited < limit && place.load(relaxed) == object; waited += step) {
    sleep_us(step);
  }
  if (!take_waiter(object)) slow_down(self, object);
}

}  // namespace

void pause_point(const volatile void* address) noexcept {
  thread_state& self = paused_thread;
  ++self.points;
  const uint64_t key = trial_key.load(relaxed);
  if (key == 0 || self.suppressions > 0) return;
  if (self.draws == 0) set_up(self, key);
  // Neighbouring words count as one object, such as the state and the counters of a stop source.
  const uint64_t object = reinterpret_cast<uint64_t>(address) / 16;
  if (take_waiter(object)) {
    meetings_made.fetch_add(1, relaxed);
    slow_down(self, object);
  }
  if (self.slow_steps_left > 0) {
    --self.slow_steps_left;
    if (self.draw(object == self.met_at ? 4 : 50) == 0) sleep_us(20L << self.draw(7));
  } else if (is_picked(current_site(self), key) && self.draw(4) != 0) {
    wait_for_another_thread(self, object);
  }
}

void choose_pauses(uint64_t seed) noexcept {
  trials_begun.fetch_add(1);
  trial_key.store(scramble(seed) | uint64_t{1} << 63U);
}

void end_pauses() noexcept { trial_key.store(0); }

pause_counts count_pauses() noexcept {
  return {paused_thread.points, pauses_made.load(), meetings_made.load()};
}

without_pauses::without_pauses() noexcept { ++paused_thread.suppressions; }
without_pauses::~without_pauses() { --paused_thread.suppressions; }

}  // namespace redlock::threads

// The linker's --wrap sends the program's calls of these functions here. CMakeLists.txt reads the
// names from these lines.
// NOLINTBEGIN(*-reserved-*identifier, bugprone-macro-parentheses)
// NOLINTBEGIN(readability-identifier-naming)
#define REDLOCK_WRAP(name, result, parameters, arguments, object) \
  extern "C" result __real_##name parameters;                     \
  extern "C" result __wrap_##name parameters {                    \
    const redlock::threads::pause_around pause(object);           \
    return __real_##name arguments;                               \
  }

// clang-format off
REDLOCK_WRAP(pthread_mutex_lock, int, (pthread_mutex_t* m), (m), m)
REDLOCK_WRAP(pthread_mutex_trylock, int, (pthread_mutex_t* m), (m), m)
REDLOCK_WRAP(pthread_mutex_unlock, int, (pthread_mutex_t* m), (m), m)
REDLOCK_WRAP(_ZNSt18condition_variable10notify_oneEv, void, (void* c), (c), c)
REDLOCK_WRAP(_ZNSt18condition_variable10notify_allEv, void, (void* c), (c), c)
REDLOCK_WRAP(_ZNSt6thread4joinEv, void, (void* t), (t), t)
REDLOCK_WRAP(uv_async_send, int, (uv_async_t* a), (a), a)
REDLOCK_WRAP(uv_run, int, (uv_loop_t* l, uv_run_mode how), (l, how), l)
REDLOCK_WRAP(eventfd_read, int, (int fd, eventfd_t* n), (fd, n), nullptr)
REDLOCK_WRAP(eventfd_write, int, (int fd, eventfd_t n), (fd, n), nullptr)
REDLOCK_WRAP(epoll_ctl, int, (int e, int how, int fd, epoll_event* v), (e, how, fd, v), nullptr)
REDLOCK_WRAP(epoll_wait, int, (int e, epoll_event* v, int n, int ms), (e, v, n, ms), nullptr)
REDLOCK_WRAP(poll, int, (pollfd* fds, nfds_t n, int ms), (fds, n, ms), nullptr)
// clang-format on
// NOLINTEND(readability-identifier-naming)
// NOLINTEND(*-reserved-*identifier, bugprone-macro-parentheses)
