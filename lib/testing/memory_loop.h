// memory_loop: the iterations, alarms and streams of an event loop in memory. A subclass supplies
// the clocks, the scheduling and the network: testing::cluster has a tame one, the simulator a
// hostile one.

#ifndef REDLOCK_LIB_TESTING_MEMORY_LOOP_H
#define REDLOCK_LIB_TESTING_MEMORY_LOOP_H

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "platform/virtual_loop.h"

namespace redlock::testing {

// The network's end of a connection. It calls the client's end only through a stream_port.
class transport {
 public:
  virtual ~transport() = default;
  // Returns the number of bytes taken. If some are left, stream_port::writable() must follow.
  virtual std::size_t send(std::string_view bytes) = 0;
  virtual void close() = 0;  // called once
};

class memory_loop;

// The client's end of a connection. Each call schedules an event on the client's loop, and does
// nothing once the client has closed the connection. It may outlive the loop.
class stream_port : public std::enable_shared_from_this<stream_port> {
 public:
  stream_port(memory_loop& loop, platform::stream& stream,
              platform::stream::handler& handler) noexcept
      : loop_(loop), stream_(stream), handler_(handler) {}

  void connected();
  void receive(std::string bytes);
  void writable();
  void broken(std::string why);

  void detach() noexcept { is_open_ = false; }  // for the stream

 private:
  template <class F>
  void deliver(F event);

  memory_loop& loop_;
  platform::stream& stream_;
  platform::stream::handler& handler_;
  bool is_open_ = true;
};

// REQUIRES: it lives until its when_gone() function has been called.
class memory_loop : public platform::virtual_loop {
 public:
  void open(platform::loop_handler& handler) noexcept final { handler_ = &handler; }
  void close() noexcept final;
  void when_gone(std::function<void()> f) final { when_gone_ = std::move(f); }
  bool post(platform::job& j) final;
  [[nodiscard]] std::optional<platform::route> resolve_now(
      const platform::route_request& request) final;
  void resolve(platform::route_request request, std::function<void(platform::route)> then) final;
  [[nodiscard]] std::unique_ptr<platform::stream> make_stream(
      platform::stream::handler& handler) final;

  // Starts a connection, and later calls connected() or broken() of the port.
  [[nodiscard]] virtual std::shared_ptr<transport> connect(const endpoint& to,
                                                           std::shared_ptr<stream_port> port) = 0;

 protected:
  // Runs the job once now() has reached `at`, never inside this call. Jobs must run one at a time,
  // and those that are due at once in order. Called from any thread that calls post().
  virtual void schedule(platform::time_point at, platform::job j) = 0;
  // The hosts that a name resolves to. With none, the lookup fails.
  [[nodiscard]] virtual std::vector<std::string> hosts_of(const std::string& name) const {
    return {name};
  }

 private:
  friend class stream_port;

  template <class F>
  void unless_closed(platform::time_point at, F f);
  void begin_event();
  void end_iteration(platform::time_point began);
  void run_posted();

  platform::loop_handler* handler_ = nullptr;
  std::function<void()> when_gone_;
  platform::time_point alarm_ = platform::never;
  bool is_in_iteration_ = false;

  std::mutex mutex_;
  std::vector<platform::job> posted_;  // guarded by mutex_
  // Written under mutex_. Shared with the scheduled jobs, which may outlive the loop.
  const std::shared_ptr<bool> is_closed_ = std::make_shared<bool>(false);
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_MEMORY_LOOP_H
