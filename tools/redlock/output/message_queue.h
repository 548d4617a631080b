// message_queue: writes messages to a descriptor whose reader may stall, without blocking the
// caller.

#ifndef REDLOCK_TOOLS_MESSAGE_QUEUE_H
#define REDLOCK_TOOLS_MESSAGE_QUEUE_H

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

namespace redlock::tool {

// A thread writes the messages in order, with blocking calls: O_NONBLOCK would also affect every
// process that shares the descriptor. The thread exists only while messages are queued, blocks all
// signals, and may outlive this object. The descriptor must stay open for as long.
//
// Thread safety: all members from any threads at once. The child of a fork() must not use it.
class message_queue {
 public:
  // The oldest messages are dropped once more than `bytes_max` are queued, but never the newest.
  message_queue(int fd, std::size_t bytes_max);

  // Queues `text`. If the descriptor has room, this waits up to 0.1 s for the write, so that the
  // message precedes what this process or its job writes next. Throws std::bad_alloc.
  void push(std::string text);

  // Waits until the queue is empty, but at most until `patience` after the last push(), or until
  // `gives_up` returns true. Returns false if a write has ever failed.
  bool flush(std::chrono::nanoseconds patience, const std::function<bool()>& gives_up);

 private:
  struct state;
  const std::shared_ptr<state> state_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_MESSAGE_QUEUE_H
