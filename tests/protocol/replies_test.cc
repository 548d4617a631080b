// replies: what replies mean. Rule G5: one reply of each script means yes, and nothing else does.

#include "protocol/replies.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "protocol/parsed.h"
#include "protocol/wire.h"

namespace redlock::protocol {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;
using strings = std::vector<std::string>;

std::string number(std::int64_t n) { return ":" + std::to_string(n) + "\r\n"; }

// What each script can answer, as the heads of the .lua files list it. Whatever is not here means
// nothing to it.
struct possible {
  script from;
  std::string bytes;
  redlock::answer means;
  std::string text = {};
  core::milliseconds key_left{0};
  std::uint32_t waiting = 0;
  std::uint64_t fence = 0;
};

const std::vector<possible>& possible_replies() {
  const std::string h = bulk("holder");
  static const std::vector<possible> table{
      {script::acquire, number(1), answer::yes},
      {script::acquire, array({h, number(1234)}), answer::refused, "holder", 1234ms},
      {script::acquire, array({h, number(-1)}), answer::foreign, "a key without expiry"},
      {script::acquire, array({bulk("~holder"), number(99)}), answer::refused},
      {script::renew, number(1), answer::yes},
      {script::renew, number(0), answer::absent},
      {script::renew, h, answer::foreign, "holder"},
      {script::release, number(0), answer::yes},
      {script::release, number(7), answer::yes, "", 0ms, 7},
      {script::release, array({number(0), number(7)}), answer::absent, "", 0ms, 7},
      {script::release, array({h, number(7)}), answer::foreign, "holder", 0ms, 7},
      {script::join, array({number(3), number(0), number(-2), number(0)}), answer::absent, "", 0ms,
       3},
      {script::join, array({number(3), h, number(1234), number(0)}), answer::refused, "holder",
       1234ms, 3},
      {script::join, array({number(3), h, number(-1), number(0)}), answer::foreign,
       "a key without expiry", 0ms, 3},
      {script::leave, number(1), answer::yes},
      {script::probe, number(1), answer::yes},
      {script::acquire_fenced, number(1'797'573'733'348'909), answer::yes, "", 0ms, 0,
       1'797'573'733'348'909},
      {script::acquire_fenced, array({h, number(1234)}), answer::refused, "holder", 1234ms},
      {script::renew_fenced, number(7), answer::yes, "", 0ms, 0, 7},
      {script::renew_fenced, number(0), answer::absent},
      {script::renew_fenced, h, answer::foreign, "holder"},
      {script::acquire_entry, number(1), answer::yes, "", 0ms, 0, 1},
      {script::acquire_entry, array({h, number(1234), number(1)}), answer::refused, "holder",
       1234ms},
      {script::acquire_entry, array({h, number(1234), number(0), bulk(""), bulk(""), bulk("job")}),
       answer::refused, "holder", 1234ms},
      {script::renew_entry, number(0), answer::absent},
      {script::release_entry, array({number(0), number(7)}), answer::absent, "", 0ms, 7},
  };
  return table;
}

const std::vector<std::string>& impossible_replies() {
  static const std::vector<std::string> table{
      "+OK\r\n",
      "+1\r\n",
      "+granted\r\n",
      "$-1\r\n",
      "*-1\r\n",
      "*0\r\n",
      number(-1),
      number(std::numeric_limits<std::int64_t>::min()),
      array({number(1)}),
      array({bulk("holder")}),
      array({bulk("holder"), bulk("1234")}),
      array({bulk("holder"), number(-2)}),
      array({"+holder\r\n", number(1234)}),
      array({"-holder\r\n", number(1234)}),
      array({number(2), number(3)}),
      array({"$-1\r\n", number(3)}),
      array({number(1), bulk("3")}),
      array({number(-3), number(0), number(0)}),
      array({number(3), number(1), number(0)}),
      array({number(3), bulk("holder"), bulk("5")}),
      array({number(1), number(3), number(3), number(3)}),
      array({bulk("holder"), number(3), number(0), bulk(""), bulk(""), number(1)}),
      array({bulk("holder"), number(3), number(3)}),
      array({bulk("holder"), number(3), bulk("1")}),
      array({number(3), bulk("holder"), number(5), number(4)}),
  };
  return table;
}

std::string shown(script what, const std::string& bytes) {
  return "script " + std::to_string(static_cast<int>(what)) + ": " + bytes;
}

TEST(AReply, IsReadAsTheScriptMeantIt) {
  for (const possible& p : possible_replies()) {
    const parsed reply(p.bytes);
    const auto read = read_reply(p.from, *reply);
    ASSERT_TRUE(read.has_value()) << shown(p.from, p.bytes);
    EXPECT_EQ(read->answer, p.means) << shown(p.from, p.bytes);
    EXPECT_EQ(read->text, p.text) << shown(p.from, p.bytes);
    EXPECT_EQ(read->key_left, p.key_left) << shown(p.from, p.bytes);
    EXPECT_EQ(read->waiting, p.waiting) << shown(p.from, p.bytes);
    EXPECT_EQ(read->fence, p.fence) << shown(p.from, p.bytes);
  }
}

TEST(AReply, MeansYesInOneFormOnly) {  // G5
  for (const possible& p : possible_replies()) {
    for (const script s : {script::acquire, script::renew}) {
      const auto read = read_reply(s, *parsed(p.bytes));
      const bool yes = read && read->answer == answer::yes;
      EXPECT_EQ(yes, p.bytes == number(1)) << shown(s, p.bytes);
    }
  }
}

TEST(AReply, MeansNothingIfNoScriptGivesIt) {  // G5
  for (const std::string& bytes : impossible_replies()) {
    for (const script s : scripts) {
      EXPECT_FALSE(read_reply(s, *parsed(bytes)).has_value()) << shown(s, bytes);
    }
  }
}

TEST(AReply, SaysWhetherSeveralMayHoldIt) {  // E3
  const auto read = [](script from, const std::string& bytes) {
    const auto r = read_reply(from, *parsed(bytes));
    return std::pair(r->is_shared, r->would_deadlock);
  };
  const std::string h = bulk("holder");
  for (const script s : {script::acquire, script::acquire_entry}) {
    EXPECT_EQ(read(s, array({h, number(9)})), std::pair(false, false));
    EXPECT_EQ(read(s, array({h, number(9), number(1)})), std::pair(true, false));
    EXPECT_EQ(read(s, array({h, number(9), number(2)})), std::pair(true, true));
  }
  EXPECT_TRUE(read(script::join, array({number(0), h, number(9), number(1)})).first);
  EXPECT_FALSE(read(script::join, array({number(0), h, number(9), number(0)})).first);
}

TEST(AReply, SaysWhichSlotsOfASemaphoreAreFree) {
  const auto read = [](const std::string& free) {
    return read_reply(script::acquire_entry,
                      *parsed(array({bulk("holder"), number(9), number(1), free})));
  };
  EXPECT_EQ(read(bulk("0110"))->free_permits, core::bit_of(2) | core::bit_of(3));
  EXPECT_EQ(read(bulk(std::string(64, '1')))->free_permits, ~core::permit_set{0});
  EXPECT_FALSE(read(bulk(std::string(65, '1'))).has_value());
  EXPECT_FALSE(read(number(1)).has_value());
}

TEST(AReply, SaysWhatIsNoLock) {
  const parsed forever(array({bulk("holder"), number(-1)}));
  EXPECT_EQ(read_reply(script::acquire, *forever)->text, "a key without expiry");
  const parsed of_7("-WRONGTYPE Operation against a key script: f, on @user_script:1.\r\n");
  const parsed of_6("-ERR Error running script (call to f): @user_script:1: WRONGTYPE no\r\n");
  for (const parsed* error : {&of_7, &of_6}) {
    const auto read = read_reply(script::renew, **error);
    ASSERT_TRUE(read.has_value());
    EXPECT_EQ(read->answer, answer::foreign);
    EXPECT_EQ(read->text, "a key of another type");
  }
}

TEST(AReply, ToTimeIsTwoNumbers) {  // D4
  EXPECT_EQ(read_time(*parsed(bulks({"1700000000", "25"}))), 1700000000s + 25us);
  EXPECT_EQ(read_time(*parsed(bulks({"0", "999999"}))), 999999us);
  for (const strings& fields :
       {strings{}, strings{"1"}, strings{"1", "2", "3"}, strings{"", "0"}, strings{"1", ""},
        strings{"-1", "0"}, strings{"1", "1000000"}, strings{"7258118401", "0"},
        strings{"99999999999999999999", "0"}, strings{"now", "0"}}) {
    EXPECT_EQ(read_time(*parsed(bulks(fields))), std::nullopt) << fields.size();
  }
  EXPECT_EQ(read_time(*parsed("+OK\r\n")), std::nullopt);
}

TEST(AReply, TellsAKeyInItsLastMillisecondFromNone) {
  const parsed reply(array({bulk("holder"), number(0)}));
  const auto read = read_reply(script::acquire, *reply);
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->answer, answer::refused);
  EXPECT_EQ(read->key_left, 0ms);
}

// Strangers' keys may expire in the year 292,278,994; the core counts in nanoseconds.
TEST(AReply, NeverGivesATimeLeftThatNanosecondsCannotHold) {
  constexpr auto most = std::chrono::floor<core::milliseconds>(core::nanoseconds::max());
  for (const std::int64_t left :
       {9223372036854, 9223372036855, std::numeric_limits<std::int64_t>::max()}) {
    const parsed reply(array({bulk("holder"), number(left)}));
    const auto read = read_reply(script::acquire, *reply);
    ASSERT_TRUE(read.has_value());
    EXPECT_GE(read->key_left, 0ms) << left;
    EXPECT_LE(read->key_left.count(), most.count()) << left;
  }
}

TEST(AReply, KeepsAnyBytesOfTheHolder) {
  const std::string holder = "a\0b\r\n\xff%s"s;
  const parsed reply(array({bulk(holder), number(5)}));
  const auto read = read_reply(script::acquire, *reply);
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->text, holder);
}

TEST(AReply, IsAnErrorInTheServersWordsForEveryScript) {
  const parsed denied("-NOPERM this user has no permissions to run the 'evalsha' command\r\n");
  const parsed loading("-LOADING Redis is loading the dataset in memory\r\n");
  for (const script s : scripts) {
    const auto first = read_reply(s, *denied);
    ASSERT_TRUE(first.has_value());
    EXPECT_EQ(first->answer, answer::denied);
    EXPECT_EQ(first->text, "NOPERM this user has no permissions to run the 'evalsha' command");
    const auto second = read_reply(s, *loading);
    ASSERT_TRUE(second.has_value());
    EXPECT_EQ(second->answer, answer::error);
    EXPECT_EQ(second->text, "LOADING Redis is loading the dataset in memory");
  }
}

TEST(AnInspection, ReadsTheCounterBetweenTwoReadsOfTheKey) {
  std::string out;
  append_inspect(out, "k");
  EXPECT_EQ(out,
            "*2\r\n$4\r\nPTTL\r\n$1\r\nk\r\n"
            "*4\r\n$8\r\nGETRANGE\r\n$1\r\nk\r\n$1\r\n0\r\n$3\r\n511\r\n"
            "*4\r\n$8\r\nGETRANGE\r\n$15\r\nredlock-fence:k\r\n$1\r\n0\r\n$2\r\n31\r\n"
            "*4\r\n$8\r\nGETRANGE\r\n$1\r\nk\r\n$1\r\n0\r\n$3\r\n511\r\n");
}

TEST(AnInspection, ShowsTheCounterOnlyIfItIsValidAndTheHolderStayed) {
  const auto fence = [](const char* first, const char* counter) {
    inspect_prelude replies;
    replies.on_key_left(*parsed(":5\r\n"));
    replies.on_value(*parsed(first));
    replies.on_counter(*parsed(counter));
    return replies.read(*parsed("$1\r\na\r\n")).value().fence;
  };
  EXPECT_EQ(fence("$1\r\na\r\n", "$2\r\n42\r\n"), 42U);
  EXPECT_EQ(fence("$1\r\nb\r\n", "$2\r\n42\r\n"), 0U);
  EXPECT_EQ(fence("-WRONGTYPE a\r\n", "$2\r\n42\r\n"), 0U);
  for (const char* bad : {"-NOPERM 1\r\n", "$2\r\n4x\r\n", "$16\r\n9007199254740992\r\n"}) {
    EXPECT_EQ(fence("$1\r\na\r\n", bad), 0U) << bad;
  }
}

TEST(AnInspection, ShowsNoHolderOfAMissingKeyIfOnlyPttlFailed) {
  inspect_prelude replies;
  replies.on_key_left(*parsed("-MOVED 1 other:1\r\n"));
  EXPECT_EQ(replies.read(*parsed("$0\r\n\r\n")).value().answer, answer::error);
}

TEST(AnInspection, TellsALockFromWhatIsNone) {
  const parsed token("$5\r\ntoken\r\n");
  const parsed none("$0\r\n\r\n");
  const auto held = read_inspect(1234, *token);
  ASSERT_TRUE(held);
  EXPECT_EQ(held->answer, answer::yes);
  EXPECT_EQ(held->text, "token");
  EXPECT_EQ(held->key_left, 1234ms);
  EXPECT_EQ(read_inspect(-2, *none)->answer, answer::absent);
  EXPECT_EQ(read_inspect(-1, *token)->answer, answer::foreign);
  EXPECT_EQ(read_inspect(5, *parsed("-WRONGTYPE no string\r\n"))->answer, answer::foreign);
  EXPECT_EQ(read_inspect(5, *parsed("-NOPERM no\r\n"))->answer, answer::denied);
  EXPECT_FALSE(read_inspect(5, *parsed(":1\r\n")));
}

}  // namespace
}  // namespace redlock::protocol
