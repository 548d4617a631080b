// The messages between redlock, its watchdog and its terminal listener, and their socket.

#ifndef REDLOCK_TOOLS_WATCHDOG_CHANNEL_H
#define REDLOCK_TOOLS_WATCHDOG_CHANNEL_H

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "process/descriptor.h"
#include "process/signals.h"

namespace redlock::tool {

enum class message_kind : std::uint8_t {
  // To the watchdog.
  variable,  // text: NAME=value, for CMD's environment
  deadline,  // value: the end of the lease, in nanoseconds of redlock::clock
  start,
  forward,  // value: a signal; text: the process id of its sender
  resume,
  end,  // value: a signal

  // From the watchdog.
  lent,           // value: CMD's process group, which has taken the terminal
  overheard,      // like `forward`, for a signal that the listener got in CMD's group
  started,        // value: CMD's process id
  stopped,        // value: the signal that stopped CMD
  signalled,      // value: a signal that was sent to the watchdog, which has passed it on
  refused,        // value: job_state::refused_by
  left_children,  // CMD has exited, and the job goes on
  over,           // value: CMD's status, as from waitpid()
  expired,        // like `over`, for a job that was still running at the deadline
  error,          // CMD could not be started; value: an exit code; text: the reason

  // To the listener, which also takes `end`.
  join,  // value: a process group
  flush,

  // From the listener, which also sends `overheard`.
  done,  // the reply to `join` and `flush`
};

struct watchdog_message {
  message_kind kind;
  std::int64_t value;
  std::string text;
};

// The signal of a `forward` or `overheard` message.
[[nodiscard]] received_signal signal_in(const watchdog_message& m);

// One end of the connection. Main thread only.
class watchdog_channel {
 public:
  watchdog_channel() = default;

  // Throws failed(system).
  [[nodiscard]] static std::pair<watchdog_channel, watchdog_channel> make_pair();

  // Does nothing if the peer is gone. Waits while the socket is full, except that the reports on a
  // running job are dropped then: a stopped redlock must not block its watchdog. `text` is cut at
  // 16 KiB.
  void send(message_kind kind, std::int64_t value = 0, std::string_view text = {}) const;

  // Never blocks. Closes this end after the last message of a peer that is gone.
  [[nodiscard]] std::optional<watchdog_message> receive();

  void close() noexcept { socket_.close(); }
  [[nodiscard]] bool is_open() const noexcept { return static_cast<bool>(socket_); }
  [[nodiscard]] int fd() const noexcept { return socket_.fd(); }

 private:
  explicit watchdog_channel(int fd) noexcept : socket_(fd) {}

  descriptor socket_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_WATCHDOG_CHANNEL_H
