// stop_signal: when the token stops, and which reason it gives.

#include "api/lease/stop_signal.h"

#include <gtest/gtest.h>

#include <thread>

namespace redlock::detail {
namespace {

class a_stop_signal : public ::testing::Test {
 protected:
  using state = lease_validity::state;

  a_stop_signal() { validity_.grant(clock::time_point::max()); }

  lease_validity validity_;
  stop_signal signal_{validity_};
};

TEST_F(a_stop_signal, has_no_source_until_the_token_is_asked_for) {
  EXPECT_FALSE(signal_.has_stopped());
  const auto source = signal_.end(state::released, errc::not_held);
  ASSERT_TRUE(source);
  EXPECT_TRUE(signal_.has_stopped());
  EXPECT_FALSE(source->stop_possible());
  bool has_continued = false;
  stop_signal::fire(*source, [&] { has_continued = true; });
  EXPECT_TRUE(has_continued);
}

TEST_F(a_stop_signal, ends_the_lease_first_and_stops_the_token_only_when_fired) {  // R4, R5
  const std::stop_token token = signal_.token();
  const auto source = signal_.end(state::lost, errc::lost);
  ASSERT_TRUE(source);
  EXPECT_EQ(validity_.current(), state::lost);
  EXPECT_FALSE(token.stop_requested());
  EXPECT_FALSE(signal_.has_stopped());
  bool was_stopped = false;
  stop_signal::fire(*source, [&] { was_stopped = token.stop_requested(); });
  EXPECT_TRUE(was_stopped);
  EXPECT_TRUE(signal_.has_stopped());
}

TEST_F(a_stop_signal, gives_a_stopped_token_after_the_end) {  // N5
  ASSERT_TRUE(signal_.end(state::lost, errc::lost));
  EXPECT_TRUE(signal_.token().stop_requested());
}

TEST_F(a_stop_signal, gives_a_stopped_token_after_a_warning_and_stays_held) {  // N5
  EXPECT_FALSE(signal_.warn(errc::too_slow).stop_possible());
  EXPECT_TRUE(signal_.token().stop_requested());
  EXPECT_EQ(validity_.current(), state::held);
  EXPECT_FALSE(signal_.has_stopped());
}

TEST_F(a_stop_signal, a_warning_returns_the_source_of_the_token) {  // N5
  const std::stop_token token = signal_.token();
  EXPECT_EQ(signal_.warn(errc::too_slow).get_token(), token);
}

TEST_F(a_stop_signal, keeps_the_reason_of_the_first_end) {
  EXPECT_FALSE(signal_.reason());
  static_cast<void>(signal_.warn(errc::too_slow));
  EXPECT_EQ(signal_.reason()->code(), errc::too_slow);
  EXPECT_TRUE(signal_.end(state::lost, errc::lost));
  EXPECT_FALSE(signal_.end(state::released, errc::not_held));
  static_cast<void>(signal_.warn(errc::too_slow));
  EXPECT_EQ(signal_.reason()->code(), errc::lost);
}

TEST_F(a_stop_signal, lets_a_callback_ask_for_the_reason) {
  bool has_reason = false;
  const std::stop_callback ask(signal_.token(), [&] { has_reason = signal_.reason().has_value(); });
  stop_signal::fire(*signal_.end(state::lost, errc::lost), [] {});
  EXPECT_TRUE(has_reason);
}

TEST_F(a_stop_signal, has_the_reason_as_soon_as_another_thread_sees_the_end) {
  const std::jthread loop([this] { static_cast<void>(signal_.end(state::lost, errc::lost)); });
  while (!validity_.has_ended()) std::this_thread::yield();
  EXPECT_TRUE(signal_.reason());
}

}  // namespace
}  // namespace redlock::detail
