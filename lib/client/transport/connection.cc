#include "client/transport/connection.h"

#include <utility>

namespace redlock::client {

void connection::close() noexcept {
  ++number_;
  stream_->close();
  reader_.reset();
  out_.clear();
  trim();
  taken_ = 0;
  is_blocked_ = false;
}

void connection::trim() noexcept {
  constexpr std::size_t retained_max = std::size_t{16} * 1024;
  if (out_.empty() && out_.capacity() > retained_max) std::string().swap(out_);
}

protocol::connect_error connection::why_not_connected() const {
  if (!stream_->is_in_tls_handshake()) return {"the connection was not made in time"};
  return {.message = "the server did not answer to TLS in time",
          .trouble = protocol::node_trouble::tls};
}

void connection::write(core::time_point now) noexcept {
  if (is_blocked_) return;
  const std::uint64_t number = number_;
  const std::size_t count = stream_->write(std::string_view(out_).substr(taken_), now);
  if (number != number_) return;
  taken_ += count;
  is_blocked_ = taken_ < out_.size();
  if (is_blocked_) return;
  out_.clear();
  taken_ = 0;
}

void connection::on_connected(core::time_point now) noexcept {
  reader_ = std::make_shared<protocol::reader>();
  listener_.on_connected(now);
}

void connection::on_data(std::string_view bytes, core::time_point now) noexcept {
  // Handling this many replies takes about 20 µs, after which the time is read again.
  constexpr std::size_t replies_per_clock_read = 16;
  heard_at_ = now;
  // Keep the reader alive, since handling a reply may close the connection.
  const std::shared_ptr<protocol::reader> replies = reader_;
  replies->feed(bytes);
  const std::uint64_t number = number_;
  for (std::size_t count = 1; number == number_; ++count) {
    const redisReply* const reply = replies->next();
    if (!replies->error().empty()) return on_garbled(replies->error(), bytes, now);
    if (reply == nullptr) return listener_.on_event_end(now);
    if (count % replies_per_clock_read == 0) now = time_.now();
    listener_.on_reply(*reply, now);
  }
}

void connection::on_garbled(std::string error, std::string_view bytes,
                            core::time_point now) noexcept {
  constexpr char tls_alert = '\x15';
  if (bytes.starts_with(tls_alert)) return on_broken({"the server has sent a TLS alert"}, now);
  close();
  listener_.on_broken({.message = std::move(error), .trouble = protocol::node_trouble::not_redis},
                      now);
}

void connection::on_writable(core::time_point now) noexcept {
  const std::uint64_t number = number_;
  is_blocked_ = false;
  resumed_at_ = now;
  write(now);
  if (number == number_) listener_.on_event_end(now);
}

void connection::on_broken(platform::stream_error error, core::time_point now) noexcept {
  close();
  protocol::connect_error why{std::move(error.message)};
  if (error.is_misconfigured) why.down_reason = answer::denied;
  why.trouble = error.trouble();
  listener_.on_broken(std::move(why), now);
}

}  // namespace redlock::client
