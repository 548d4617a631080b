// server_set: all servers of one sandbox, and the waits while they are set up.

#ifndef REDLOCK_TOOLS_SERVER_SET_H
#define REDLOCK_TOOLS_SERVER_SET_H

#include <chrono>
#include <deque>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "process/signals.h"
#include "sandbox/server.h"

namespace redlock::tool {

// Thrown by a wait that a terminating signal has ended.
struct start_interrupted {
  int signal = 0;
};

// The waits throw start_interrupted, or failed(unavailable) after 30 s. Main thread only.
class server_set {
 public:
  // The servers get the subdirectories 1, 2 and so on. `signals` must outlive the set.
  server_set(std::string program_path, std::filesystem::path directory, signal_queue& signals);

  // Starts one server for each role, and waits until all answer. They live as long as the set.
  std::vector<const server*> start(const std::vector<server_role>& roles);

  // Waits until `is_done`, which may throw std::runtime_error for "not yet". The error message says
  // that the server does not `goal`.
  void await(const server& s, const char* goal, const std::function<bool()>& is_done);

  void sleep_for(std::chrono::nanoseconds time);

  // Waits until the server accepts the command.
  void await_success(const server& s, const detail::words& command);

  // Waits until the replica has its master's data.
  void await_replication(const server& replica);

  void disconnect() noexcept;   // ends the connections of the set-up
  void notice_ends() noexcept;  // to be called when a child has ended
  [[nodiscard]] std::deque<server>& all() noexcept { return servers_; }

 private:
  void await_ready(server& s);

  std::string program_path_;
  std::filesystem::path directory_;
  signal_queue& signals_;
  std::deque<server> servers_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SERVER_SET_H
