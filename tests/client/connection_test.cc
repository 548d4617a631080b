// connection: bytes out, replies in, and one word when it is over; with a peer in the same thread.

#include "client/transport/connection.h"

#include <gtest/gtest.h>
#include <hiredis/hiredis.h>
#include <sys/socket.h>
#include <uv.h>

#include <array>
#include <functional>
#include <optional>
#include <vector>

#include "client/transport/connector.h"
#include "platform/uv/loop.h"
#include "platform/uv/socket.h"
#include "protocol/reader.h"
#include "support/sockets.h"

namespace redlock::client {
namespace {

class a_connection : public testing::Test,
                     public connection::listener,
                     public platform::loop_handler {
 public:
  a_connection() {
    uv_loop_init(&uv_);
    loop_.emplace(&uv_);
    loop_->open(*this);
    line_.emplace(*loop_, *this);
  }
  ~a_connection() override {
    line_->close();
    loop_->close();
    uv_run(&uv_, UV_RUN_DEFAULT);
    loop_.reset();
    EXPECT_EQ(uv_loop_close(&uv_), 0);
  }

  void open() {
    ASSERT_EQ(line_->open(platform::uv::numeric_addresses("127.0.0.1", port_.number()).at(0)), "");
    run_until([this] { return is_connected_; });
    peer_ = live::accept_from(listener_);
    ASSERT_TRUE(peer_);
  }
  void run_until(const std::function<bool()>& f) {
    while (!f()) uv_run(&uv_, UV_RUN_ONCE);
  }
  void say(std::string_view bytes) {
    ASSERT_EQ(::send(peer_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }

  void on_connected(core::time_point /*now*/) noexcept override { is_connected_ = true; }
  void on_reply(const redisReply& reply, core::time_point now) noexcept override {
    heard_at_ = now;
    replies_.emplace_back(protocol::text_of(reply));
    if (replies_.back() == "close") line_->close();
  }
  void on_event_end(core::time_point /*now*/) noexcept override { ++events_; }
  void on_broken(protocol::connect_error why, core::time_point /*now*/) noexcept override {
    broken_.push_back(std::move(why.message));
  }
  core::time_point on_iteration_end(core::time_point /*read_until*/,
                                    core::time_point /*now*/) noexcept override {
    return core::never;
  }
  void on_event(core::time_point /*now*/) noexcept override {
    if (before_next_read_) std::exchange(before_next_read_, {})();
  }

  const live::reserved_port port_;
  live::descriptor listener_ = live::listen_on(port_.number());
  live::descriptor peer_;
  uv_loop_t uv_{};
  std::optional<platform::uv::loop> loop_;
  std::optional<connection> line_;
  bool is_connected_ = false;
  std::function<void()> before_next_read_;
  int events_ = 0;
  core::time_point heard_at_{};
  std::vector<std::string> replies_, broken_;
};

TEST_F(a_connection, hands_on_reply_by_reply_whatever_the_pieces_they_come_in) {
  open();
  say("+one\r\n+two\r\n+th");
  run_until([this] { return events_ == 1; });
  EXPECT_EQ(replies_, (std::vector<std::string>{"one", "two"}));
  say("ree\r\n");
  run_until([this] { return events_ == 2; });
  EXPECT_EQ(replies_.back(), "three");
}

// Else a node's clock would seem to have gone forward (D4).
TEST_F(a_connection, knows_no_reply_earlier_than_it_came) {
  core::time_point said{};
  open();
  say("+first\r\n");
  before_next_read_ = [&] {
    said = clock::now();
    say("+second\r\n");
  };
  run_until([this] { return replies_.size() == 2; });
  EXPECT_GE(heard_at_, said);
}

TEST_F(a_connection, sends_the_rest_by_itself_once_the_peer_has_read) {
  open();
  const std::size_t much = std::size_t{64} << 20U;  // more than any socket takes at once
  line_->out().assign(much, 'x');
  line_->write(clock::now());
  ASSERT_TRUE(line_->is_blocked());
  line_->trim();  // it must keep what is unsent
  std::size_t got = 0;
  std::vector<char> into(std::size_t{1} << 20U);
  while (got < much) {
    const ssize_t n = ::recv(peer_.get(), into.data(), into.size(), 0);
    if (n > 0) got += static_cast<std::size_t>(n);
    uv_run(&uv_, UV_RUN_NOWAIT);
  }
  EXPECT_FALSE(line_->is_blocked());
  EXPECT_EQ(line_->out(), "");
  EXPECT_GT(events_, 0) << "its user may have waited for room";
  line_->trim();
  EXPECT_LT(line_->out().capacity(), 1000U);
}

TEST_F(a_connection, says_once_that_it_is_broken_after_all_that_the_peer_has_said) {
  open();
  say("-ERR too many clients\r\n");
  peer_.reset();
  run_until([this] { return !broken_.empty(); });
  EXPECT_EQ(replies_, std::vector<std::string>{"ERR too many clients"});
  EXPECT_EQ(broken_, std::vector<std::string>{"the server closed the connection"});
}

TEST_F(a_connection, ends_with_bytes_that_are_no_reply) {
  open();
  say("HTTP/1.1 400 Bad Request\r\n");
  run_until([this] { return !broken_.empty(); });
  EXPECT_EQ(replies_.size(), 0U);
}

TEST_F(a_connection, that_its_user_closes_says_nothing_more) {
  open();
  say("+close\r\n+late\r\n");
  run_until([this] { return !replies_.empty(); });
  EXPECT_EQ(replies_, std::vector<std::string>{"close"});
  EXPECT_EQ(broken_.size(), 0U);
  is_connected_ = false;
  open();  // and can be had again
  say("+new\r\n");
  run_until([this] { return replies_.size() == 2; });
  EXPECT_EQ(replies_.back(), "new");
}

TEST_F(a_connection, that_is_refused_is_broken) {
  listener_.reset();
  const std::string why =
      line_->open(platform::uv::numeric_addresses("127.0.0.1", port_.number()).at(0));
  if (why.empty()) run_until([this] { return !broken_.empty(); });
  EXPECT_FALSE(is_connected_);
}

TEST(ReconnectBackoff, GrowsWithEveryFailureInARowUpToASecond) {
  reconnect_backoff r;
  EXPECT_LE(r.next(~std::uint64_t{0}), core::milliseconds{10});
  for (int i = 0; i < 40; ++i) {
    const core::nanoseconds next = r.next(0x9e3779b97f4a7c15U * static_cast<std::uint64_t>(i));
    EXPECT_GE(next, core::milliseconds{5});
    EXPECT_LE(next, core::milliseconds{1000});
  }
  EXPECT_GE(r.next(0), core::milliseconds{500});
  EXPECT_EQ(r.failures(), 42U);
  r.reset();
  EXPECT_LE(r.next(~std::uint64_t{0}), core::milliseconds{10});
}

}  // namespace
}  // namespace redlock::client
