// idle_loop: an event loop that does nothing, for a test to override what it needs.

#ifndef REDLOCK_TESTS_CLIENT_IDLE_LOOP_H
#define REDLOCK_TESTS_CLIENT_IDLE_LOOP_H

#include "platform/event_loop.h"

namespace redlock::client {

class idle_loop : public platform::event_loop {
 public:
  platform::time_point now() const noexcept override { return {}; }
  std::chrono::system_clock::time_point wall_now() const noexcept override { return {}; }
  void open(platform::loop_handler& /*handler*/) noexcept override {}
  void close() noexcept override {}
  bool post(platform::job& /*j*/) override { return false; }
  void fill_random(std::span<std::uint64_t> /*words*/) noexcept override {}
  std::optional<platform::route> resolve_now(const platform::route_request& /*r*/) override {
    return {};
  }
  void resolve(platform::route_request /*r*/,
               std::function<void(platform::route)> /*then*/) override {}
  std::unique_ptr<platform::stream> make_stream(platform::stream::handler& /*reader*/) override {
    return nullptr;
  }
};

}  // namespace redlock::client

#endif  // REDLOCK_TESTS_CLIENT_IDLE_LOOP_H
