// What the reader makes of whatever a server may send.

#include "protocol/reader.h"

#include <gtest/gtest.h>
#include <hiredis/hiredis.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "protocol/parsed.h"

namespace redlock::protocol {
namespace {

using namespace std::string_literals;
using namespace std::string_view_literals;

TEST(Reader, GivesReplyAfterReplyHoweverTheBytesAreCut) {
  const std::string_view bytes = "+OK\r\n*2\r\n$8\r\nacquired\r\n$1\r\n7\r\n-ERR no\r\n";
  for (std::size_t cut = 1; cut < bytes.size(); ++cut) {
    reader r;
    int replies = 0;
    for (const std::string_view part : {bytes.substr(0, cut), bytes.substr(cut)}) {
      r.feed(part);
      while (r.next() != nullptr) ++replies;
    }
    EXPECT_EQ(replies, 3) << cut;
    EXPECT_EQ(r.error(), "");
  }
}

TEST(Reader, GivesWhatWasSentHoweverItIsCut) {
  const std::string longer(5000, 'x');
  const std::string bytes =
      ":-7\r\n*4\r\n$3\r\na\0b\r\n:9\r\n$-1\r\n$0\r\n\r\n$5000\r\n"s + longer + "\r\n";
  for (std::size_t piece = 1; piece < 100; ++piece) {
    reader r;
    std::vector<std::string> seen;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      r.feed(std::string_view(bytes).substr(at, piece));
      while (const redisReply* const reply = r.next()) {
        EXPECT_EQ(reply->integer, reply->type == REDIS_REPLY_INTEGER ? -7 : 0);
        EXPECT_EQ(text_of(*reply), reply->type == REDIS_REPLY_STRING ? longer : "");
        seen.push_back(std::to_string(reply->type));
        if (reply->type != REDIS_REPLY_ARRAY) continue;
        ASSERT_EQ(reply->elements, 4U);
        EXPECT_EQ(text_of(*reply->element[0]), "a\0b"sv);
        EXPECT_EQ(reply->element[1]->integer, 9);
        EXPECT_EQ(reply->element[2]->type, REDIS_REPLY_NIL);
        EXPECT_EQ(reply->element[3]->type, REDIS_REPLY_STRING);
      }
    }
    EXPECT_EQ(seen, (std::vector<std::string>{"3", "2", "1"})) << piece;
  }
}

TEST(Reader, ReadsAllWhoHoldOneLock) {
  reader r;
  for (const std::size_t size : {4800U, 4U, 33U}) {
    std::string bytes = "*" + std::to_string(size) + "\r\n";
    for (std::size_t i = 0; i < size; ++i) bytes += ":" + std::to_string(i) + "\r\n";
    r.feed(std::string_view(bytes).substr(0, bytes.size() / 2));
    EXPECT_EQ(r.next(), nullptr);
    r.feed(std::string_view(bytes).substr(bytes.size() / 2));
    const redisReply* const reply = r.next();
    ASSERT_NE(reply, nullptr) << r.error();
    ASSERT_EQ(reply->elements, size);
    for (std::size_t i = 0; i < size; ++i) {
      EXPECT_EQ(reply->element[i]->integer, static_cast<long long>(i));
    }
  }
}

TEST(Reader, ReadsRowsOnRequest) {
  reader r;
  r.allow_rows();
  const redisReply* table = nullptr;
  for (const char c : std::string_view("*4\r\n*2\r\n+a\r\n:7\r\n*0\r\n+b\r\n*1\r\n+c\r\n")) {
    r.feed({&c, 1});
    table = r.next();
  }
  ASSERT_NE(table, nullptr);
  EXPECT_EQ(text_of(*table->element[0]->element[0]), "a");
  EXPECT_EQ(table->element[0]->element[1]->integer, 7);
  EXPECT_EQ(table->element[1]->elements, 0U);
  EXPECT_EQ(text_of(*table->element[2]), "b");
  EXPECT_EQ(text_of(*table->element[3]->element[0]), "c");
}

TEST(Reader, LimitsTheDepthAndTheSizeOfRows) {
  std::string large = "*9\r\n";
  for (int cell = 0; cell < 9 * 4000; ++cell) {
    large += cell % 4000 == 0 ? "*4000\r\n:1\r\n" : ":1\r\n";
  }
  for (const std::string& bytes : {large, std::string("*1\r\n*1\r\n*1\r\n:1\r\n")}) {
    reader r;
    r.allow_rows();
    r.feed(bytes);
    EXPECT_EQ(r.next(), nullptr);
    EXPECT_NE(r.error(), "");
  }
}

TEST(Reader, MakesNoRoomForArraysThatAreNoReplyOfOurs) {
  for (const char* bytes :
       {"*4801\r\n", "*50000000\r\n:1\r\n", "*2147483647\r\n", "*1\r\n*1\r\n:1\r\n"}) {
    reader r;
    r.feed(bytes);
    EXPECT_EQ(r.next(), nullptr) << bytes;
    EXPECT_FALSE(r.error().empty()) << bytes;
  }
}

TEST(Reader, GivesUpAReplyThatGrowsWithoutEnd) {
  reader r;
  r.feed("$536870912\r\n");
  const std::string more(std::size_t{64} * 1024, 'x');
  int fed = 0;
  while (r.error().empty() && fed < 100) {
    EXPECT_EQ(r.next(), nullptr);
    r.feed(more);
    ++fed;
  }
  EXPECT_EQ(r.error(), "the server's reply is too long");
  EXPECT_LE(fed, 17);
  EXPECT_EQ(r.next(), nullptr);
}

TEST(Reader, SaysWhatIsNoRedis) {
  reader r;
  r.feed("HTTP/1.1 400 Bad Request\r\n");
  EXPECT_EQ(r.next(), nullptr);
  EXPECT_TRUE(r.error().starts_with("this is not a Redis server: ")) << r.error();
}

// hiredis has no limit of its own since 1.0.
TEST(copying_reader, rejects_deeply_nested_replies_whether_complete_or_not) {
  std::string nested;
  for (int depth = 0; depth < 100; ++depth) nested += "*1\r\n";
  for (const std::string& bytes : {nested, nested + ":1\r\n"}) {
    std::vector<protocol::reply> got;
    EXPECT_THROW(copying_reader().feed(bytes, got), std::runtime_error);
  }
}

TEST(AReply, HasTheTextThatTheServerSentOrNone) {
  EXPECT_EQ(text_of(*parsed("+OK\r\n")), "OK");
  EXPECT_EQ(text_of(*parsed(bulk("a\0b"s))), "a\0b"s);
  EXPECT_EQ(text_of(*parsed("$-1\r\n")), "");
  EXPECT_EQ(text_of(*parsed(":5\r\n")), "");
  EXPECT_EQ(text_of(*parsed("*0\r\n")), "");
}

}  // namespace
}  // namespace redlock::protocol
