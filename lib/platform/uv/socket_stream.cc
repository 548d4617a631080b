// socket_stream: a TCP or Unix socket on a libuv loop, with or without TLS.

#include <cerrno>
#include <cstring>

#include "platform/uv/loop.h"
#include "platform/uv/socket.h"
#include "platform/uv/tls.h"
#include "platform/uv/uv_handle.h"

namespace redlock::platform::uv {
namespace {

constexpr const char* unwatched = "cannot watch the socket";
// The most reads in one iteration, so that a server that never stops sending cannot occupy the
// loop.
constexpr int reads_max = 32;

class socket_stream final : public stream {
 public:
  socket_stream(loop& l, handler& h) noexcept : loop_(l), handler_(h) {}

  [[nodiscard]] std::string open(const std::any& address, const std::any& tls) noexcept override;
  void close() noexcept override;
  [[nodiscard]] bool is_in_tls_handshake() const noexcept override {
    return tls_ && !is_connected_;
  }
  [[nodiscard]] std::size_t write(std::string_view bytes, time_point now) noexcept override;

 private:
  void on_poll(int status, int events) noexcept;
  void finish_connecting(time_point now) noexcept;
  void shake_hands(time_point now) noexcept;
  void be_connected(time_point now) noexcept;
  [[nodiscard]] stream_error failed(const char* what, std::ptrdiff_t result) const;
  void read() noexcept;
  [[nodiscard]] bool read_once() noexcept;
  void end(stream_error why, time_point now) noexcept;
  [[nodiscard]] bool watch(int events) noexcept;

  loop& loop_;
  handler& handler_;
  std::uint64_t generation_ = 0;  // grows with each close()
  stream_socket socket_;
  security security_;
  std::unique_ptr<tls_session> tls_;  // set once the socket is connected; null: no TLS
  uv_handle<uv_poll_t> poll_;
  bool is_connected_ = false;
};

std::string socket_stream::open(const std::any& address, const std::any& tls) noexcept {
  const auto* const secured = std::any_cast<security>(&tls);
  security_ = secured != nullptr ? *secured : security{};
  if (const int error = socket_.connect(std::any_cast<const socket_address&>(address));
      error != 0) {
    return std::string("cannot connect: ") + std::strerror(error);
  }
  auto handle = std::make_unique<uv_poll_t>();
  handle->data = this;
  const bool known = uv_poll_init(loop_.uv(), handle.get(), socket_.fd()) == 0;
  if (known) poll_.reset(handle.release());  // from here on the loop must close it
  if (known && watch(UV_WRITABLE)) return {};
  close();
  return unwatched;
}

void socket_stream::end(stream_error why, time_point now) noexcept {
  close();
  handler_.on_broken(std::move(why), now);
}

bool socket_stream::watch(int events) noexcept {
  return uv_poll_start(poll_.get(), events, [](uv_poll_t* handle, int status, int seen) {
           if (handle->data != nullptr) {
             static_cast<socket_stream*>(handle->data)->on_poll(status, seen);
           }
         }) == 0;
}

void socket_stream::finish_connecting(time_point now) noexcept {
  if (const int error = socket_.connect_error(); error != 0) {
    return end(failed("cannot connect", -error), now);
  }
  if (!security_.with) return be_connected(now);
  tls_ = std::make_unique<tls_session>(security_, socket_);
  shake_hands(now);
}

void socket_stream::shake_hands(time_point now) noexcept {
  switch (tls_->shake_hands()) {
    case tls_session::handshake::done:
      return be_connected(now);
    case tls_session::handshake::reads:
      if (!watch(UV_READABLE)) end({unwatched}, now);
      break;
    case tls_session::handshake::writes:
      if (!watch(UV_WRITABLE)) end({unwatched}, now);
      break;
    case tls_session::handshake::failed:
      return end(stream_error(tls_->error()), now);
  }
}

void socket_stream::be_connected(time_point now) noexcept {
  if (!watch(UV_READABLE)) return end({unwatched}, now);
  is_connected_ = true;
  handler_.on_connected(now);
}

stream_error socket_stream::failed(const char* what, std::ptrdiff_t result) const {
  if (tls_ && result == -EPROTO) return tls_->error();
  return {std::string(what) + ": " + std::strerror(static_cast<int>(-result))};
}

void socket_stream::close() noexcept {
  ++generation_;
  poll_.reset();
  tls_.reset();
  socket_.close();
  is_connected_ = false;
}

void socket_stream::on_poll(int status, int events) noexcept {
  const time_point now = clock::now();
  const std::uint64_t generation = generation_;
  loop_.begin_event(now);
  if (generation != generation_) return;  // a timer has closed it
  if (!is_connected_) return tls_ ? shake_hands(now) : finish_connecting(now);
  // The server's last reply explains a closed connection better than the error does.
  if (status < 0 || (events & (UV_READABLE | UV_DISCONNECT)) != 0) read();
  if (generation != generation_) return;
  if (status < 0) return end({"the connection is broken"}, now);
  if ((events & UV_WRITABLE) == 0) return;
  if (!watch(UV_READABLE)) return end({unwatched}, now);
  handler_.on_writable(now);
}

// Empties the socket, so that no timeout is declared while replies wait there (A4).
void socket_stream::read() noexcept {
  const std::uint64_t generation = generation_;
  for (int reads = 1; read_once() && generation == generation_ && reads < reads_max; ++reads) {
  }
}

// Returns true if there may be more. TLS gives one record at a time.
bool socket_stream::read_once() noexcept {
  const std::span<char> into = loop_.buffer();
  const std::ptrdiff_t got = tls_ ? tls_->receive(into) : socket_.receive(into);
  if (got == -EAGAIN) return false;
  // Read the clock only after the bytes. The process can pause at any point, and an earlier reading
  // would let votes that arrived after a deadline count as if they had come in time (G3).
  const time_point now = clock::now();
  if (got <= 0) {
    end(got == 0 ? stream_error{"the server closed the connection"} : failed("read failed", got),
        now);
    return false;
  }
  const bool may_have_more = tls_ || got == std::ssize(into);
  handler_.on_data({into.data(), static_cast<std::size_t>(got)}, now);
  return may_have_more;
}

std::size_t socket_stream::write(std::string_view bytes, time_point now) noexcept {
  std::size_t taken = 0;
  while (taken < bytes.size()) {
    const std::string_view rest = bytes.substr(taken);
    const std::ptrdiff_t count = tls_ ? tls_->send(rest) : socket_.send(rest);
    if (count == -EAGAIN) {
      if (!watch(UV_READABLE | UV_WRITABLE)) end({unwatched}, now);
      break;
    }
    if (count < 0) {
      const std::uint64_t generation = generation_;
      read();
      if (generation == generation_) end(failed("write failed", count), now);
      break;
    }
    taken += static_cast<std::size_t>(count);
  }
  return taken;
}

}  // namespace

std::unique_ptr<stream> loop::make_stream(stream::handler& handler) {
  return std::make_unique<socket_stream>(*this, handler);
}

}  // namespace redlock::platform::uv
