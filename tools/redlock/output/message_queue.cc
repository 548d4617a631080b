// The mutex is never held during a write that can block.

#include "output/message_queue.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <exception>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>

#include "process/signals.h"

namespace redlock::tool {
namespace {

using std::chrono::steady_clock;

// A write that takes longer than this has stalled, even on a busy machine.
constexpr std::chrono::milliseconds prompt_write{100};
constexpr std::chrono::milliseconds ask_to_give_up_every{10};

// True if a write would make progress or fail. A `timeout_ms` of -1 waits for that.
bool accepts_write(int fd, int timeout_ms) noexcept {
  pollfd out{.fd = fd, .events = POLLOUT, .revents = 0};
  return ::poll(&out, 1, timeout_ms) > 0;
}

bool write_patiently(int fd, std::string_view text) noexcept {
  while (!text.empty()) {
    if (const ssize_t n = ::write(fd, text.data(), text.size()); n >= 0) {
      text.remove_prefix(static_cast<std::size_t>(n));
    } else if (errno == EAGAIN) {  // another process has set O_NONBLOCK
      accepts_write(fd, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

// Drops the part of `text` that finds no room. A pipe that has room takes PIPE_BUF bytes at once.
bool write_what_fits(int fd, std::string_view text) noexcept {
  while (!text.empty() && accepts_write(fd, 0)) {
    const std::string_view part = text.substr(0, PIPE_BUF);
    if (!write_patiently(fd, part)) return false;
    text.remove_prefix(part.size());
  }
  return true;
}

// The thread blocks signals, so that it takes none from a signal_queue, and so that a closed
// reader only fails its write. Returns false if the system refuses a thread.
template <class Work>
bool start_writer_thread(Work work) noexcept {
  const sigset_t blocked = all_signals_but_faults();
  sigset_t before;
  ::pthread_sigmask(SIG_SETMASK, &blocked, &before);
  bool has_started = true;
  try {
    std::thread(std::move(work)).detach();
  } catch (const std::exception&) {
    has_started = false;
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return has_started;
}

}  // namespace

struct message_queue::state {
  state(int to, std::size_t limit) : fd(to), bytes_max(limit) {}

  std::string pop() noexcept {
    std::string oldest = std::move(queued.front());
    queued.pop_front();
    bytes -= oldest.size();
    return oldest;
  }

  void write_until_empty() noexcept {
    std::unique_lock lock(mutex);
    while (!queued.empty()) {
      const std::string text = pop();
      lock.unlock();
      const bool is_written = write_patiently(fd, text);
      lock.lock();
      has_failed = has_failed || !is_written;
    }
    has_writer = false;
    emptied.notify_all();
  }

  bool await_empty(std::unique_lock<std::mutex>& lock, steady_clock::time_point until) {
    return emptied.wait_until(lock, until, [this] { return !has_writer; });
  }

  const int fd;
  const std::size_t bytes_max;

  std::mutex mutex;  // guards all below
  std::condition_variable emptied;
  std::deque<std::string> queued;  // without the message that is being written
  std::size_t bytes = 0;           // in `queued`
  bool has_writer = false;
  bool has_failed = false;
  steady_clock::time_point writer_started_at;
  steady_clock::time_point pushed_at;
};

message_queue::message_queue(int fd, std::size_t bytes_max)
    : state_(std::make_shared<state>(fd, bytes_max)) {}

void message_queue::push(std::string text) {
  state& s = *state_;
  const bool has_room = accepts_write(s.fd, 0);
  std::unique_lock lock(s.mutex);
  s.bytes += s.queued.emplace_back(std::move(text)).size();
  while (s.bytes > s.bytes_max && s.queued.size() > 1) s.pop();
  s.pushed_at = steady_clock::now();
  if (!s.has_writer) {
    s.writer_started_at = s.pushed_at;
    s.has_writer = start_writer_thread([shared = state_] { shared->write_until_empty(); });
    // The message may be the very report that the system refuses threads or processes.
    if (!s.has_writer && !write_what_fits(s.fd, s.pop())) s.has_failed = true;
  }
  // The limit counts from the writer's start, so that one stall causes at most one wait.
  if (has_room) s.await_empty(lock, s.writer_started_at + prompt_write);
}

bool message_queue::flush(std::chrono::nanoseconds patience,
                          const std::function<bool()>& gives_up) {
  state& s = *state_;
  std::unique_lock lock(s.mutex);
  const auto end = s.pushed_at + patience;
  while (!s.await_empty(lock, std::min(end, steady_clock::now() + ask_to_give_up_every))) {
    if (steady_clock::now() >= end || gives_up()) break;
  }
  return !s.has_failed;
}

}  // namespace redlock::tool
