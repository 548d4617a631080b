// wire: the bytes of commands, and the arguments of the scripts.

#include "protocol/wire.h"

#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <vector>

#include "protocol/parsed.h"
#include "protocol/replies.h"

namespace redlock::protocol {
namespace {

using namespace std::string_view_literals;
using strings = std::vector<std::string>;

std::string written(std::initializer_list<std::string_view> arguments) {
  std::string out;
  append_command(out, arguments);
  return out;
}

strings called(const script_call& call, std::string_view digest) {
  std::string out;
  call_words words;
  words.write({.what = script::acquire, .key = "what was written before"});
  words.write(call);
  append_call(out, digest.empty() ? name_by_text(text_of(call.what)) : name_by_digest(digest),
              words);
  return parsed(out).strings();
}

TEST(WireCommand, IsAnArrayOfStringsWithLengths) {
  EXPECT_EQ(written({"PING"}), "*1\r\n$4\r\nPING\r\n");
  EXPECT_EQ(written({"AUTH", "user", "pass word"}),
            "*3\r\n$4\r\nAUTH\r\n$4\r\nuser\r\n$9\r\npass word\r\n");
}

TEST(WireCommand, CarriesAnyBytesInAnyArgument) {
  EXPECT_EQ(written({"SET", "a\0b"sv, "\r\n$9\r\n", "%s%n%b", "\xff\xfe", ""}),
            "*6\r\n$3\r\nSET\r\n$3\r\na\0b\r\n$6\r\n\r\n$9\r\n\r\n$6\r\n%s%n%b\r\n"
            "$2\r\n\xff\xfe\r\n$0\r\n\r\n"sv);
}

TEST(WireCommand, IsReadBackAsItWasWrittenForEveryByteValue) {
  std::string every;
  for (int byte = 0; byte < 256; ++byte) every += static_cast<char>(byte);
  const std::string large(100'000, '\n');
  EXPECT_EQ(parsed(written({every, "", every + every, large})).strings(),
            (strings{every, "", every + every, large}));
}

TEST(WireCommand, IsAppendedToTheOnesBefore) {
  std::string out;
  append_command(out, {"ONE"});
  append_command(out, {"TWO"});
  EXPECT_EQ(out, "*1\r\n$3\r\nONE\r\n*1\r\n$3\r\nTWO\r\n");
}

TEST(WireCommand, TakesMoreArgumentsThanOneDigitCounts) {
  const std::vector<std::string_view> arguments(12, "x");
  std::string out;
  append_command(out, std::span(arguments));
  EXPECT_EQ(parsed(out).strings(), strings(12, "x"));
}

// All that a script could be given; each takes what it needs.
script_call full_call(script what) {
  return {.what = what,
          .key = "key\0\r\n"sv,
          .token = "base.7@me"sv,
          .ttl = core::milliseconds{30'000}};
}

TEST(WireCall, GivesEachScriptItsArguments) {
  using core::queueing;
  const std::string key("key\0\r\n"sv);
  const struct {
    script what;
    queueing queue;
    strings words;
  } table[] = {
      {script::acquire, queueing::none, {"1", key, "base.7@me", "30000"}},
      {script::renew, queueing::none, {"1", key, "base.7@me", "30000"}},
      {script::release, queueing::none, {"1", key, "base.7@me"}},
      {script::release, queueing::drop_reservation, {"1", key, "base.7@me"}},
      {script::release, queueing::count_waiters, {"2", key, "queue", "base.7@me", "0"}},
      {script::release, queueing::reserve, {"2", key, "queue", "base.7@me", "100"}},
      {script::release, queueing::wake_and_reserve, {"2", key, "queue", "base.7@me", "100", "900"}},
      {script::release, queueing::wake_only, {"2", key, "queue", "base.7@me", "0", "900"}},
      {script::join, queueing::none, {"2", key, "queue", "base channel"}},
      {script::join, queueing::join_front, {"2", key, "queue", "base channel", "2"}},
      {script::join, queueing::join_if_waiters, {"2", key, "queue", "base channel", "0"}},
      {script::leave, queueing::none, {"2", key, "queue", "base channel", "100"}},
      {script::acquire_fenced,
       queueing::none,
       {"2", key, "counter", "base.7@me", "30000", "", "", "1000", "604800", "17"}},
      {script::renew_fenced,
       queueing::none,
       {"2", key, "counter", "base.7@me", "30000", "1000", "604800", "17"}},
      {script::acquire_entry,
       queueing::none,
       {"2", key, "counter", "base.7@me", "30000", "", "", "field", "r", "1000", "604800", "17"}},
      {script::renew_entry,
       queueing::none,
       {"2", key, "counter", "base.7@me", "30000", "field", "1000", "604800", "17"}},
      {script::release_entry, queueing::none, {"1", key, "base.7@me", "", "", "", "field"}},
      {script::release_entry,
       queueing::drop_reservation,
       {"1", key, "base.7@me", "", "", "", "field"}},
      {script::release_entry,
       queueing::count_waiters,
       {"2", key, "queue", "base.7@me", "", "", "", "field"}},
      {script::release_entry,
       queueing::reserve,
       {"2", key, "queue", "base.7@me", "100", "", "", "field"}},
      {script::release_entry,
       queueing::wake_and_reserve,
       {"2", key, "queue", "base.7@me", "100", "900", "", "field"}},
  };
  for (const auto& row : table) {
    script_call call = full_call(row.what);
    call.queueing = row.queue;
    call.queue = "queue";
    call.waiter = "base channel";
    call.streak = core::milliseconds{900};
    call.counter = "counter";
    call.fence = 17;
    call.time = 1000;
    call.field = "field";
    call.mode = "r";
    strings expected{"EVALSHA", "digest"};
    expected.insert(expected.end(), row.words.begin(), row.words.end());
    EXPECT_EQ(called(call, "digest"), expected);
  }
}

TEST(WireCall, ShortensAFieldThatStartsWithTheBaseOfItsToken) {  // B1
  const std::string base(32, 'a'), token = base + ".1@me", other(32, 'b');
  for (const auto& [field, word] : std::initializer_list<std::pair<std::string, std::string>>{
           {base, "."}, {base + ".owner", "..owner"}, {other, other}, {"7", "7"}}) {
    const script_call call{.what = script::release_entry, .token = token, .field = field};
    EXPECT_EQ(called(call, "digest").back(), word);
  }
}

TEST(WireCall, TellsAJoinToReturnTheReservation) {  // W7
  const script_call call{.what = script::join,
                         .key = "key",
                         .queueing = core::queueing::join_front,
                         .queue = "queue",
                         .waiter = "base channel",
                         .options = {.returns_turn = true}};
  EXPECT_EQ(called(call, "digest").back(), "1");
}

TEST(WireCallMessage, SaysWhoIsCalledAndWhatWasHandedOn) {
  const auto m = read_wakeup("0af3 7 1 120 9 old.1@youa key of 1 byte");
  ASSERT_TRUE(m.has_value());
  EXPECT_EQ(m->base, "0af3");
  EXPECT_EQ(m->handed, "old.1@you");
  EXPECT_EQ(m->key, "a key of 1 byte");
  EXPECT_EQ(m->streak, core::milliseconds{120});
  EXPECT_EQ(m->free_permit, 7);
  EXPECT_TRUE(m->is_contested);
  EXPECT_FALSE(m->is_prompt);
  EXPECT_TRUE(read_wakeup("0af3 1 2 0 0 key")->is_other_mode_next);
  EXPECT_TRUE(read_wakeup("?0af3 0 0 0 0 key")->is_prompt);
  EXPECT_EQ(read_wakeup("0af3 1 0 0 0 key")->handed, "");
  EXPECT_EQ(read_wakeup("0af3 65 0 0 0 key")->free_permit, 0) << "there is no such slot";
  for (const char* const wrong :
       {"", "0af3", "0af3 ", "0af3 0 0 0 key", "0af3 1 0 0 x key", "0af3 1 0 0 9 old",
        "0af3 1 0 -1 0 k", "0af3 1 0 0 -1 k", "0af3 x 0 0 0 k"}) {
    EXPECT_FALSE(read_wakeup(wrong).has_value()) << wrong;
  }
}

TEST(WireCall, SendsTheTextIfThereIsNoDigest) {
  for (const script s : scripts) {
    const strings by_text = called(full_call(s), "");
    EXPECT_EQ(by_text.at(0), "EVAL");
    EXPECT_EQ(by_text.at(1), text_of(s));
    strings by_digest = called(full_call(s), "digest");
    by_digest.at(0) = by_text.at(0);
    by_digest.at(1) = by_text.at(1);
    EXPECT_EQ(by_digest, by_text) << "nothing else differs";
  }
}

TEST(WireCall, NamesTheHandedTokenOnlyIfThereIsOne) {
  script_call call = full_call(script::acquire);
  call.handed = "old.1@you";
  EXPECT_EQ(called(call, "digest").back(), "old.1@you");
}

TEST(WireCall, HasALetterForEachOption) {  // E3
  script_call call = full_call(script::acquire);
  call.options = {.sets_flag = true, .has_turn = true};
  const strings words = called(call, "digest");
  EXPECT_EQ(strings(words.end() - 2, words.end()), (strings{"", "ft"}));
}

TEST(WireCall, WritesTheLargestNumbersInFull) {
  script_call call = full_call(script::acquire);
  call.ttl = core::milliseconds{std::numeric_limits<std::int64_t>::max()};
  EXPECT_EQ(called(call, "digest").back(), "9223372036854775807");
}

TEST(WireScripts, HaveATextEachThatNamesItsKey) {
  std::vector<std::string_view> seen;
  for (const script s : scripts) {
    const std::string_view text = text_of(s);
    EXPECT_NE(text.find("KEYS[1]"), std::string_view::npos);
    EXPECT_EQ(text.find("--"), std::string_view::npos) << "comments are not sent";
    EXPECT_EQ(std::find(seen.begin(), seen.end(), text), seen.end());
    seen.push_back(text);
  }
  EXPECT_EQ(seen.size(), scripts.size());
}

TEST(WireScripts, AreNamedAfterTheVerbsOfTheCore) {
  EXPECT_EQ(script_of({.what = core::verb::acquire}), script::acquire);
  EXPECT_EQ(script_of({.what = core::verb::renew}), script::renew);
  EXPECT_EQ(script_of({.what = core::verb::refill}), script::acquire);
  EXPECT_EQ(script_of({.what = core::verb::release}), script::release);
  EXPECT_EQ(script_of({.what = core::verb::refill, .fenced = true}), script::acquire_fenced);
  EXPECT_EQ(script_of({.what = core::verb::raise, .fenced = true}), script::renew_fenced);
}

}  // namespace
}  // namespace redlock::protocol
