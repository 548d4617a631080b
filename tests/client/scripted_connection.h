// scripted_connection: a connection whose server is the test itself. Time stands still
// unless the test sets it.

#ifndef REDLOCK_TESTS_CLIENT_SCRIPTED_CONNECTION_H
#define REDLOCK_TESTS_CLIENT_SCRIPTED_CONNECTION_H

#include <sstream>

#include "client/idle_loop.h"
#include "client/transport/connection.h"

namespace redlock::client {

class scripted_connection final : public idle_loop {
 public:
  explicit scripted_connection(connection::listener& user) : link_(*this, user) {}

  platform::time_point time = {};
  platform::time_point now() const noexcept override { return time; }

  connection& link() { return link_; }
  void connect() { reader_->on_connected({}); }
  void reply(std::string_view resp) { reader_->on_data(resp, {}); }
  // The names of the commands that were written since the last call, each followed by a space.
  std::string take_commands() {
    std::istringstream lines(std::exchange(written_, {}));
    std::string names;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with('*') && lines >> line >> line) names += line + ' ';
    }
    return names;
  }

 private:
  struct recorder final : platform::stream {
    explicit recorder(std::string& out) : to(out) {}
    std::string open(const std::any& /*address*/, const std::any& /*tls*/) noexcept override {
      return {};
    }
    void close() noexcept override {}
    std::size_t write(std::string_view bytes, core::time_point /*now*/) noexcept override {
      to += bytes;
      return bytes.size();
    }
    std::string& to;
  };

  std::unique_ptr<platform::stream> make_stream(platform::stream::handler& reader) override {
    reader_ = &reader;
    return std::make_unique<recorder>(written_);
  }

  std::string written_;
  platform::stream::handler* reader_ = nullptr;
  connection link_;
};

}  // namespace redlock::client

#endif  // REDLOCK_TESTS_CLIENT_SCRIPTED_CONNECTION_H
