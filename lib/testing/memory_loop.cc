// The end of an iteration is an event of its own, so an iteration has all events that were due
// before it.

#include "testing/memory_loop.h"

#include <exception>
#include <utility>

namespace redlock::testing {
namespace {

class memory_stream final : public platform::stream {
 public:
  memory_stream(memory_loop& loop, handler& h) noexcept : loop_(loop), handler_(h) {}

  std::string open(const std::any& address, const std::any& /*tls*/) noexcept override {
    port_ = std::make_shared<stream_port>(loop_, *this, handler_);
    transport_ = loop_.connect(std::any_cast<const endpoint&>(address), port_);
    return {};
  }

  void close() noexcept override {
    if (port_ == nullptr) return;
    std::exchange(port_, nullptr)->detach();
    std::exchange(transport_, nullptr)->close();
  }

  std::size_t write(std::string_view bytes, platform::time_point /*now*/) noexcept override {
    return transport_->send(bytes);
  }

 private:
  memory_loop& loop_;
  handler& handler_;
  std::shared_ptr<stream_port> port_;
  std::shared_ptr<transport> transport_;
};

platform::route route_for(const platform::route_request& request, std::vector<std::string> hosts) {
  platform::route found{.login = credentials{request.to.username, request.to.password},
                        .hosts = std::move(hosts)};
  for (const std::string& host : found.hosts) {
    endpoint address = request.to;
    address.host = host;
    found.addresses.emplace_back(std::move(address));
  }
  if (found.hosts.empty()) found.error = "cannot resolve " + request.to.host;
  try {
    if (request.credentials) found.login = request.credentials(request.to);
  } catch (const std::exception& e) {
    found.error = std::string("no credentials: ") + e.what();
  } catch (...) {
    found.error = "no credentials";
  }
  return found;
}

}  // namespace

template <class F>
void stream_port::deliver(F event) {
  if (!is_open_) return;
  loop_.schedule({}, platform::job([self = shared_from_this(), event = std::move(event)] {
                   if (self->is_open_) self->loop_.begin_event();
                   if (self->is_open_)
                     event(self->loop_.now());  // unless a timer has just closed it
                 }));
}

void stream_port::connected() {
  deliver([this](platform::time_point now) { handler_.on_connected(now); });
}

void stream_port::receive(std::string bytes) {
  deliver(
      [this, bytes = std::move(bytes)](platform::time_point now) { handler_.on_data(bytes, now); });
}

void stream_port::writable() {
  deliver([this](platform::time_point now) { handler_.on_writable(now); });
}

void stream_port::broken(std::string why) {
  deliver([this, why = std::move(why)](platform::time_point now) {
    stream_.close();
    handler_.on_broken({why}, now);
  });
}

template <class F>
void memory_loop::unless_closed(platform::time_point at, F f) {
  schedule(at, platform::job([is_closed = is_closed_, f] {
             if (!*is_closed) f();
           }));
}

bool memory_loop::post(platform::job& j) {
  {
    const std::lock_guard lock(mutex_);
    if (*is_closed_) return false;
    posted_.push_back(std::move(j));
    if (posted_.size() > 1) return true;
  }
  unless_closed({}, [this] {
    begin_event();
    run_posted();
  });
  return true;
}

void memory_loop::run_posted() {
  std::unique_lock lock(mutex_);
  std::vector<platform::job> jobs = std::exchange(posted_, {});
  lock.unlock();
  for (platform::job& j : jobs) j.run();
}

void memory_loop::begin_event() {
  if (!std::exchange(is_in_iteration_, true)) {
    unless_closed({}, [this, began = now()] { end_iteration(began); });
  }
  if (handler_ != nullptr) handler_->on_event(now());
}

void memory_loop::end_iteration(platform::time_point began) {
  run_posted();
  is_in_iteration_ = false;
  if (handler_ == nullptr) return;
  const platform::time_point at = handler_->on_iteration_end(began, now());
  if (at >= alarm_) return;
  alarm_ = at;
  unless_closed(at, [this, at] {
    if (alarm_ != at) return;
    alarm_ = platform::never;
    begin_event();
  });
}

void memory_loop::close() noexcept {
  {
    const std::lock_guard lock(mutex_);
    *is_closed_ = true;
  }
  run_posted();
  if (when_gone_) schedule({}, platform::job(std::exchange(when_gone_, {})));
}

std::optional<platform::route> memory_loop::resolve_now(const platform::route_request& request) {
  if (request.credentials) return {};
  return route_for(request, hosts_of(request.to.host));
}

void memory_loop::resolve(platform::route_request request,
                          std::function<void(platform::route)> then) {
  platform::job lookup([this, request = std::move(request), then = std::move(then)] {
    then(route_for(request, hosts_of(request.to.host)));
  });
  post(lookup);
}

std::unique_ptr<platform::stream> memory_loop::make_stream(platform::stream::handler& handler) {
  return std::make_unique<memory_stream>(*this, handler);
}

}  // namespace redlock::testing
