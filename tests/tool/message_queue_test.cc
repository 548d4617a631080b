// The queue behind the tool's standard error, on a pipe that the test reads when it chooses.

#include "output/message_queue.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <future>
#include <optional>
#include <string>

#include "support/eventually.h"
#include "support/sockets.h"

namespace redlock::live {
namespace {

using namespace std::chrono_literals;

bool never() { return false; }

class full_pipe : public testing::Test {
 protected:
  full_pipe() {
    std::array<int, 2> ends{};
    checked(::pipe2(ends.data(), O_NONBLOCK | O_CLOEXEC), "pipe");
    reader_ = descriptor(ends[0]);
    writer_ = descriptor(ends[1]);
    const std::string filling(4096, '.');
    while (::write(writer_.get(), filling.data(), filling.size()) > 0) {
    }
    checked(::fcntl(writer_.get(), F_SETFL, 0), "fcntl");
    queue_.emplace(writer_.get(), 1000);
  }
  ~full_pipe() override {
    reader_.reset();
    queue_->flush(patience, never);
  }

  // Returns the messages up to `last`, without the filling.
  std::string read_until(const std::string& last) {
    std::string text;
    EXPECT_TRUE(eventually([&] {
      std::array<char, 4096> part{};
      const ssize_t n = ::read(reader_.get(), part.data(), part.size());
      if (n > 0) text.append(part.data(), static_cast<std::size_t>(n));
      return text.ends_with(last);
    }));
    std::erase(text, '.');
    return text;
  }

  void expect_all_messages_in_order() {
    std::string all;
    for (int i = 0; i < 100; ++i) {
      const std::string line = std::to_string(i) + "\n";
      queue_->push(line);
      all += line;
    }
    EXPECT_TRUE(queue_->flush(10ms, never));
    EXPECT_EQ(read_until("99\n"), all);
  }

  descriptor reader_;
  descriptor writer_;
  std::optional<tool::message_queue> queue_;
};

TEST_F(full_pipe, gets_all_messages_in_order_once_it_is_read) { expect_all_messages_in_order(); }

TEST_F(full_pipe, gets_all_messages_although_another_process_made_it_nonblocking) {
  checked(::fcntl(writer_.get(), F_SETFL, O_NONBLOCK), "fcntl");
  expect_all_messages_in_order();
}

TEST_F(full_pipe, loses_the_oldest_messages_beyond_the_limit) {
  for (int i = 0; i < 1000; ++i) queue_->push("123456789\n");
  queue_->push("the last\n");
  EXPECT_LE(read_until("the last\n").size(), 1010U);  // one more was being written
}

TEST_F(full_pipe, gets_a_message_that_exceeds_the_limit) {
  const std::string text = std::string(5000, 'x') + "\n";
  queue_->push(text);
  EXPECT_EQ(read_until("\n"), text);
}

TEST_F(full_pipe, holds_up_a_flush_until_it_is_read) {
  queue_->push("late\n");
  auto flushed = std::async(std::launch::async, [&] { return queue_->flush(patience, never); });
  EXPECT_EQ(flushed.wait_for(50ms), std::future_status::timeout);
  EXPECT_EQ(read_until("\n"), "late\n");
  EXPECT_TRUE(flushed.get());
}

TEST_F(full_pipe, does_not_hold_up_a_flush_that_gives_up) {
  queue_->push("late\n");
  EXPECT_TRUE(queue_->flush(1h, [] { return true; }));
}

TEST_F(full_pipe, fails_the_flush_without_a_signal_once_its_reader_is_gone) {
  queue_->push("lost\n");
  reader_.reset();
  EXPECT_FALSE(queue_->flush(patience, never));
}

}  // namespace
}  // namespace redlock::live
