// The sockets are polled, and not libuv's streams, so that libuv holds no bytes that could still
// pass after a cut.

#include "faults/relay_loop.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "exit_code.h"
#include "platform/uv/uv_handle.h"
#include "process/descriptor.h"
#include "sandbox/loopback.h"

namespace redlock::tool {
namespace relaying {

using platform::uv::uv_handle;
using relay_clock = std::chrono::steady_clock;

void check_uv(int result, const char* call) {
  if (result != 0) throw failed(exit_code::system, std::string(call) + ": " + uv_strerror(result));
}

template <class Handle, class... Arguments>
uv_handle<Handle> make_handle(int (*init)(uv_loop_t*, Handle*, Arguments...), uv_loop_t* loop,
                              void* owner, Arguments... arguments) {
  auto h = std::make_unique<Handle>();
  check_uv(init(loop, h.get(), arguments...), "libuv");
  h->data = owner;
  return uv_handle<Handle>(h.release());
}

// Calls a function while its socket is ready. The function may destroy this object.
class polled_socket {
 public:
  polled_socket(uv_loop_t* loop, descriptor socket, std::function<void()> on_ready)
      : socket_(std::move(socket)),
        poll_(make_handle(uv_poll_init, loop, this, socket_.fd())),
        on_ready_(std::move(on_ready)) {}
  polled_socket(const polled_socket&) = delete;
  polled_socket& operator=(const polled_socket&) = delete;

  [[nodiscard]] int fd() const noexcept { return socket_.fd(); }

  void watch(bool reading, bool writing) noexcept {
    const int events = (reading ? UV_READABLE : 0) | (writing ? UV_WRITABLE : 0);
    if (std::exchange(events_, events) == events) return;
    uv_poll_start(poll_.get(), events, [](uv_poll_t* h, int status, int /*events*/) {
      auto& self = *static_cast<polled_socket*>(h->data);
      if (status != 0) self.events_ = 0;  // libuv has stopped polling.
      const std::function<void()> notify = self.on_ready_;
      notify();
    });
  }

 private:
  descriptor socket_;  // It must be closed after the handle.
  uv_handle<uv_poll_t> poll_;
  std::function<void()> on_ready_;
  int events_ = 0;
};

// The bytes on their way from one socket to the other, and then the end of the stream.
class held_bytes {
 public:
  enum class progress : std::uint8_t { waiting, blocked, ended };

  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  [[nodiscard]] bool wants_more() const noexcept { return !has_ended_ && size_ < size_max; }
  [[nodiscard]] relay_clock::time_point oldest() const noexcept {
    return chunks_.empty() ? relay_clock::time_point::max() : chunks_.front().arrived;
  }

  void receive(int from) {
    if (!wants_more()) return;
    std::array<char, 65'536> buffer;
    const ssize_t n = ::recv(from, buffer.data(), buffer.size(), 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    has_ended_ = n <= 0;
    chunks_.push_back(
        {relay_clock::now(), {buffer.data(), has_ended_ ? 0 : static_cast<std::size_t>(n)}});
    size_ += sizeof(chunk) + chunks_.back().bytes.size();
  }

  // Sends what has arrived by `due`. Returns `ended` once, when the end of the stream is due.
  progress send(int to, relay_clock::time_point due) {
    while (oldest() <= due) {
      std::string& bytes = chunks_.front().bytes;
      const bool is_end = bytes.empty();
      const ssize_t n = is_end ? 0 : ::send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n < 0 && (errno == EAGAIN || errno == EINTR)) return progress::blocked;
      // After an error, the receiver is gone for good. The other direction reports that.
      const std::size_t sent = n < 0 ? bytes.size() : static_cast<std::size_t>(n);
      size_ -= sent;
      if (!bytes.erase(0, sent).empty()) return progress::blocked;
      chunks_.pop_front();
      size_ -= sizeof(chunk);
      if (is_end) return progress::ended;
    }
    return progress::waiting;
  }

 private:
  static constexpr std::size_t size_max = std::size_t{1} << 20;
  struct chunk {
    relay_clock::time_point arrived;
    std::string bytes;  // Empty for the end of the stream.
  };

  std::deque<chunk> chunks_;
  std::size_t size_ = 0;
  bool has_ended_ = false;
};

struct relay_settings {
  std::uint16_t target = 0;
  relay_clock::duration one_way{0};
  bool is_cut = false;
};

class relayed_connection {
 public:
  // `on_event` must call advance().
  relayed_connection(uv_loop_t* loop, descriptor client, std::function<void()> on_event)
      : on_event_(std::move(on_event)),
        client_(loop, std::move(client), on_event_),
        timer_(make_handle(uv_timer_init, loop, this)) {}

  // Moves all bytes that can move now. Returns false if the connection is over. Throws failed.
  [[nodiscard]] bool advance(const relay_settings& how) {
    using enum held_bytes::progress;
    if (!server_ && !how.is_cut) server_.emplace(timer_->loop, connect_to(how.target), on_event_);
    requests_.receive(client_.fd());
    // The client has given up during a cut, and no server has heard of it.
    if (!server_ && requests_.has_ended()) return false;
    if (server_) replies_.receive(server_->fd());

    const relay_clock::time_point due = relay_clock::now() - how.one_way;
    const auto to_server = how.is_cut ? waiting : requests_.send(server_->fd(), due);
    const auto to_client = how.is_cut ? waiting : replies_.send(client_.fd(), due);
    if (to_client == ended) return false;
    if (to_server == ended) ::shutdown(server_->fd(), SHUT_WR);

    client_.watch(requests_.wants_more(), to_client == blocked);
    if (server_) server_->watch(replies_.wants_more(), to_server == blocked);
    constexpr auto never = relay_clock::time_point::max();
    const auto next = std::min(to_server == blocked ? never : requests_.oldest(),
                               to_client == blocked ? never : replies_.oldest());
    uv_timer_stop(timer_.get());
    if (next != never && !how.is_cut) wake_in(next - due);
    return true;
  }

 private:
  void wake_in(relay_clock::duration t) noexcept {
    const auto on_time = [](uv_timer_t* h) {
      const std::function<void()> notify = static_cast<relayed_connection*>(h->data)->on_event_;
      notify();
    };
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(t).count();
    uv_timer_start(timer_.get(), on_time, static_cast<std::uint64_t>(ms), 0);
  }

  const std::function<void()> on_event_;
  polled_socket client_;
  // It is never replaced, since a second connection could reach another server process.
  std::optional<polled_socket> server_;
  uv_handle<uv_timer_t> timer_;
  held_bytes requests_;
  held_bytes replies_;
};

class tcp_relay {
 public:
  // Connections whose descriptor is not below `descriptor_limit` are closed at once.
  tcp_relay(uv_loop_t* loop, descriptor listener, std::uint16_t target, int descriptor_limit)
      : settings{.target = target},
        loop_(loop),
        listener_(loop, std::move(listener), [this] { accept_all(); }),
        descriptor_limit_(descriptor_limit) {
    listener_.watch(/*reading=*/true, /*writing=*/false);
  }

  // Call this after a change of the settings.
  void advance_all() noexcept {
    for (auto c = connections_.begin(); c != connections_.end();) advance(c++);
  }

  void disconnect() noexcept {
    accept_all();  // To their clients, those in the backlog are open too.
    connections_.clear();
  }

  relay_settings settings;

 private:
  using connection_list = std::list<std::optional<relayed_connection>>;

  void accept_all() noexcept {
    constexpr int backlog_max = SOMAXCONN + 1;
    for (int i = 0; i < backlog_max; ++i) {
      descriptor client = accept_from(listener_.fd());
      if (!client) return;
      if (client.fd() >= descriptor_limit_) continue;
      const auto c = connections_.emplace(connections_.end());
      try {
        c->emplace(loop_, std::move(client), [this, c] { advance(c); });
        advance(c);
      } catch (const failed&) {
        connections_.erase(c);
      }
    }
  }

  void advance(connection_list::iterator c) noexcept {
    try {
      if ((*c)->advance(settings)) return;
    } catch (const failed&) {
      // The server is dead, or the system has refused a socket. The client sees a closed
      // connection.
    }
    connections_.erase(c);
  }

  uv_loop_t* const loop_;
  polled_socket listener_;
  const int descriptor_limit_;
  connection_list connections_;
};

// Returns the first descriptor that relays must leave to the rest of the sandbox.
int raise_descriptor_limit() {
  constexpr rlim_t wanted = 16'384;
  constexpr rlim_t spare = 128;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) throw system_failure("getrlimit");
  limit.rlim_cur = std::max(limit.rlim_cur, std::min(wanted, limit.rlim_max));
  if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) throw system_failure("setrlimit");
  const rlim_t usable = std::min(wanted, limit.rlim_cur);
  return static_cast<int>(usable - std::min(spare, usable / 2));
}

}  // namespace relaying

class relay_loop::state {
 public:
  state() {
    const uv_async_cb on_task = [](uv_async_t* h) { static_cast<state*>(h->data)->take_task(); };
    wake_ = relaying::make_handle(uv_async_init, &loop_.uv, this, on_task);
    thread_ = std::thread([this] { uv_run(&loop_.uv, UV_RUN_DEFAULT); });
  }
  ~state() {
    run([this] { uv_stop(&loop_.uv); });
    thread_.join();
  }

  // Runs `f` on the loop's thread, waits for it, and passes its exception on.
  void run(std::function<void()> f) {
    std::future<void> done;
    {
      const std::lock_guard lock(mutex_);
      task_ = std::packaged_task<void()>(std::move(f));
      done = task_.get_future();
    }
    uv_async_send(wake_.get());
    done.get();
  }

  // These are for the loop's thread.
  void add(std::uint16_t port, descriptor listener, std::uint16_t target) {
    if (listener.fd() >= descriptor_limit_) {
      throw failed(exit_code::system, "the sandbox has too many open files for another route");
    }
    relays_.try_emplace(port, &loop_.uv, std::move(listener), target, descriptor_limit_);
  }
  void remove(std::uint16_t port) { relays_.erase(port); }
  [[nodiscard]] relaying::tcp_relay& at(std::uint16_t port) { return relays_.at(port); }

 private:
  struct own_loop {
    own_loop() { relaying::check_uv(uv_loop_init(&uv), "uv_loop_init"); }
    own_loop(const own_loop&) = delete;
    own_loop& operator=(const own_loop&) = delete;
    ~own_loop() {
      uv_run(&uv, UV_RUN_DEFAULT);  // It frees the closed handles.
      uv_loop_close(&uv);
    }
    uv_loop_t uv{};
  };

  void take_task() {
    std::packaged_task<void()> task;
    {
      const std::lock_guard lock(mutex_);
      task.swap(task_);
    }
    if (task.valid()) task();
  }

  const int descriptor_limit_ = relaying::raise_descriptor_limit();
  own_loop loop_;
  std::map<std::uint16_t, relaying::tcp_relay> relays_;
  std::mutex mutex_;
  std::packaged_task<void()> task_;
  relaying::uv_handle<uv_async_t> wake_;
  std::thread thread_;
};

relay_loop::relay_loop() : state_(std::make_unique<state>()) {}
relay_loop::~relay_loop() = default;

std::uint16_t relay_loop::open(std::uint16_t target) {
  listening_port listening = listen_on_free_port();
  state_->run([&] { state_->add(listening.port, std::move(listening.socket), target); });
  return listening.port;
}

void relay_loop::close(std::uint16_t relay) {
  state_->run([&] { state_->remove(relay); });
}

void relay_loop::set_delay(std::uint16_t relay, std::chrono::milliseconds per_round_trip) {
  state_->run([&] {
    state_->at(relay).settings.one_way = std::chrono::microseconds(per_round_trip) / 2;
    state_->at(relay).advance_all();
  });
}

void relay_loop::set_cut(std::uint16_t relay, bool is_cut) {
  state_->run([&] {
    state_->at(relay).settings.is_cut = is_cut;
    state_->at(relay).advance_all();
  });
}

void relay_loop::disconnect(std::uint16_t relay) {
  state_->run([&] { state_->at(relay).disconnect(); });
}

}  // namespace redlock::tool
