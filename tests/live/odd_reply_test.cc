// Replies to scripts that nobody thought of: none is a vote, whatever was asked.
//
// Two nodes, so that both must say yes: a master that does, and a stand-in.

#include "support/live.h"
#include "support/stand_in.h"

namespace redlock::live {
namespace {

constexpr const char* errors[]{
    "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
    "EXECABORT Transaction discarded because of previous errors.",
    "NOREPLICAS Not enough good replicas to write.",
    "TRYAGAIN Multiple keys request during rehashing of slot",
    "LOADING Redis is loading the dataset in memory",
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
    "MISCONF Redis is configured to save RDB snapshots",
    "OOM command not allowed when used memory > 'maxmemory'.",
    "NOTBUSY No scripts in execution right now.",
    "UNKILLABLE Sorry the script already executed write commands",
    "BUSYKEY Target key name already exists.",
    "ASK 3999 127.0.0.1:6381",
    "INPROG Failover already in progress",
    "NOGOODSLAVE No suitable replica to promote",
    "NOQUORUM no quorum of sentinels",
    "ERR Error running script (call to f_0): @user_script:1: user_script:1: oops",
    "ERR value is not an integer or out of range",
    "granted",
    "acquired 1",
    "X",
    "",
};

// Not the error that the protocol knows, and no reply of any script of ours.
constexpr const char* no_replies[]{
    "+acquired\r\n",
    "+OK\r\n",
    "+1\r\n",
    ":2\r\n",
    ":-1\r\n",
    "$-1\r\n",
    "*-1\r\n",
    "*0\r\n",
    "*1\r\n:1\r\n",
    "*2\r\n$6\r\nholder\r\n$1\r\n5\r\n",
    "*2\r\n*1\r\n:1\r\n:1\r\n",
    "HTTP/1.1 200 OK\r\n\r\n",
};

class an_odd : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(all_up(locks_)); }

  [[nodiscard]] options both() {
    options o = nodes_.options();
    o.nodes.emplace_back(odd_.uri());
    return o;
  }

  // A token that the master has.
  std::string token_on_the_master(std::string_view resource) {
    result<lease> held = one_.acquire(resource, {.ttl = 20s});
    EXPECT_TRUE(succeeded(held));
    return held ? held->detach().value() : std::string();
  }

  // It failed for want of the other one's vote.
  template <class T>
  static void expect_no_vote(const result<T>& r, answer other) {
    ASSERT_TRUE(failed_with(errc::no_quorum, r));
    EXPECT_EQ(count(r.error(), other), 1U) << r.error().message();
  }

  masters nodes_{1};
  stand_in odd_;
  lock_manager one_{nodes_.options()};
  lock_manager locks_{both()};
};

TEST_F(an_odd, error_is_no_vote_for_an_acquire_and_ends_no_connection) {
  for (const char* error : errors) {
    SCOPED_TRACE(error);
    odd_.answer_with("-" + std::string(error) + "\r\n");
    const result<lease> refused = locks_.acquire("r", {.ttl = 5s});
    expect_no_vote(refused, answer::error);
    std::string text = error;
    if (text.ends_with('.')) text.pop_back();  // the sentence goes on
    EXPECT_TRUE(has_text(refused.error().message(), text));
    ASSERT_TRUE(nodes_.become_empty());
  }
  EXPECT_EQ(locks_.nodes()[1].connects, 1U);
}

TEST_F(an_odd, error_is_no_vote_for_a_renewal_and_ends_no_connection) {
  for (const char* error : errors) {
    SCOPED_TRACE(error);
    odd_.answer_with("-" + std::string(error) + "\r\n");
    const std::string token = token_on_the_master("r");
    expect_no_vote(locks_.adopt("r", token, {.ttl = 5s}), answer::error);
    EXPECT_EQ(nodes_.get(0, key_of("r")), token);
    EXPECT_TRUE(succeeded(one_.release("r", token)));
  }
  EXPECT_EQ(locks_.nodes()[1].connects, 1U);
}

TEST_F(an_odd, error_confirms_no_release_and_ends_no_connection) {
  for (const char* error : errors) {
    SCOPED_TRACE(error);
    odd_.answer_with("-" + std::string(error) + "\r\n");
    expect_no_vote(locks_.release("r", token_on_the_master("r")), answer::error);
    ASSERT_TRUE(nodes_.become_empty());
  }
  EXPECT_EQ(locks_.nodes()[1].connects, 1U);
}

// An adoption is sent again if its connection counted as healthy (A7). So it gets one or two odd
// replies, and each must end a connection.
TEST_F(an_odd, type_of_reply_is_no_vote_and_ends_the_connection) {
  for (const char* reply : no_replies) {
    SCOPED_TRACE(reply);
    odd_.answer_with(reply);
    const std::string token = token_on_the_master("r");
    const std::size_t before = odd_.scripts();
    expect_no_vote(locks_.adopt("r", token, {.ttl = 5s}), answer::unreachable);
    EXPECT_TRUE(succeeded(one_.release("r", token)));
    const std::size_t replies = odd_.scripts();
    EXPECT_TRUE(replies == before + 1 || replies == before + 2) << replies - before;
    ASSERT_TRUE(eventually([&] { return locks_.nodes()[1].connects == replies + 1; }));
    ASSERT_TRUE(all_up(locks_));
  }
}

TEST_F(an_odd, clock_behind_a_yes_is_no_vote) {  // D4
  odd_.answer_with(":1\r\n");
  EXPECT_TRUE(succeeded(locks_.acquire("r", {.ttl = 5s})));
  odd_.show_time_as("-BUSY for a while\r\n");
  expect_no_vote(locks_.acquire("r", {.ttl = 5s}), answer::error);
  odd_.show_time_as("*2\r\n$10\r\n9999999999\r\n$1\r\n0\r\n");  // in the year 2286
  expect_no_vote(locks_.acquire("r", {.ttl = 5s}), answer::unreachable);
}

TEST_F(an_odd, clock_behind_a_yes_to_a_reader_or_an_owner_is_no_vote_either) {  // D4
  odd_.answer_with(":1\r\n");
  EXPECT_TRUE(succeeded(locks_.acquire_shared("r", {.ttl = 5s})));
  odd_.show_time_as("-BUSY for a while\r\n");
  expect_no_vote(locks_.acquire_shared("r", {.ttl = 5s}), answer::error);
  expect_no_vote(locks_.acquire("r", {.ttl = 5s, .owner = "me"}), answer::error);
}

}  // namespace
}  // namespace redlock::live
