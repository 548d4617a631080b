// server: one throw-away Redis server of the sandbox, on the loopback address.

#ifndef REDLOCK_TOOLS_SERVER_H
#define REDLOCK_TOOLS_SERVER_H

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "api/node_connection.h"
#include "process/descriptor.h"
#include "process/program.h"

namespace redlock::tool {

struct server_role {
  std::string name = {};      // for people; empty for a standalone master
  std::string settings = {};  // further lines of the configuration
  bool is_sentinel = false;
  bool has_bus = false;  // a cluster node needs a second port
  bool keeps_data = true;
};

// Owns the process that it started, and no other: one that somebody starts by hand on the same
// port, after this one was killed, is theirs. The process has a session of its own, so no signal of
// a terminal reaches it, and the kernel kills it when we die.
//
// Thread safety: one thread at a time. The process also ends with the thread that started it.
class server {
 public:
  // Starts it, with its files and the configuration "server.conf" in `directory`, which is made if
  // it is not there. `program_path` is a redis-server or valkey-server.
  server(const std::string& program_path, std::filesystem::path directory, server_role role);
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  ~server();  // kills it and waits for its end

  // Starts it again on another port, and with a setting that it has asked for.
  // REQUIRES: !is_running().
  void start_elsewhere();

  // Starts it again with its configuration file as it is now. REQUIRES: !is_running().
  void start_again();

  // These do nothing unless it is running. kill() waits for its end, and then claims its ports.
  void signal(int number) noexcept;
  void kill();
  [[nodiscard]] bool is_paused() const noexcept;

  // If it has ended, keeps its ports from other sandboxes. Returns false if another process has
  // one of them, such as a server that somebody has started by hand.
  bool claim_ports();

  // Whether it is up and answers on its port.
  [[nodiscard]] bool is_ready() const;

  // Throws std::runtime_error if it cannot be reached, or replies with an error. REQUIRES:
  // is_ready() has been true.
  protocol::reply ask(const detail::words& command) const;
  void disconnect() noexcept { connection_.reset(); }  // until the next ask()

  // Takes note of its end, if it has ended. To be called when a child has ended.
  void notice_end() noexcept;

  [[nodiscard]] bool is_running() const noexcept { return pid_ != 0; }
  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  [[nodiscard]] const std::string& role() const noexcept { return role_.name; }
  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
  [[nodiscard]] std::uint16_t bus_port() const noexcept { return bus_port_; }
  [[nodiscard]] std::string address() const;     // "127.0.0.1:7001"
  [[nodiscard]] std::string last_words() const;  // the end of its log, for people

 private:
  [[nodiscard]] std::filesystem::path log() const { return directory_ / "log"; }
  [[nodiscard]] std::filesystem::path configuration_file() const {
    return directory_ / "server.conf";
  }
  void start();
  void end() noexcept;

  program program_;
  std::filesystem::path directory_;
  server_role role_;
  std::uint16_t port_ = 0;
  std::uint16_t bus_port_ = 0;
  pid_t pid_ = 0;
  descriptor claimed_port_;
  descriptor claimed_bus_port_;
  mutable std::optional<detail::node_connection> connection_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SERVER_H
