// Replies are compared as RESP text.

#include "testing/node_pair.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <stdexcept>

#include "protocol/reader.h"
#include "support/eventually.h"

namespace redlock::testing {
namespace {

resp_value value_of(const redisReply& reply) {
  if (reply.type == REDIS_REPLY_NIL) return {};
  if (reply.type == REDIS_REPLY_INTEGER) return resp_value::integer(reply.integer);
  if (reply.type == REDIS_REPLY_STRING) return resp_value::bulk(protocol::text_of(reply));
  if (reply.type == REDIS_REPLY_STATUS) return resp_value::status(protocol::text_of(reply));
  if (reply.type == REDIS_REPLY_ERROR) return resp_value::error(protocol::text_of(reply));
  std::vector<resp_value> items;
  for (const redisReply* item : std::span(reply.element, reply.elements)) {
    items.push_back(value_of(*item));
  }
  return resp_value::array(std::move(items));
}

std::string comparable(const resp_value& reply) {
  std::string bytes;
  reply.append_to(bytes);
  return reply.is == resp_value::type::error ? bytes.substr(0, bytes.find(' ')) : bytes;
}

std::map<std::string, std::string> fields_of(const resp_value& pairs) {
  std::map<std::string, std::string> fields;
  for (std::size_t i = 0; i < pairs.items.size(); i += 2) {
    fields[pairs.items[i].text] = pairs.items.at(i + 1).text;
  }
  return fields;
}

// Valkey 9 reads the wall clock only once a millisecond, and interpolates in between.
std::chrono::milliseconds time_of(const resp_value& reply) {
  return std::chrono::seconds{std::stoll(reply.items.at(0).text)} +
         std::chrono::milliseconds{std::stoll(reply.items.at(1).text) / 1000};
}

}  // namespace

node_pair::connection::connection(const live::redis_server& to)
    : context(redisConnectUnix(to.socket_path().c_str()), redisFree) {
  if (context == nullptr || context->err != 0) throw std::runtime_error("cannot connect");
}

resp_value node_pair::connection::ask(const command& words) {
  std::string bytes;
  protocol::append_command(bytes, std::vector<std::string_view>(words.begin(), words.end()));
  redisAppendFormattedCommand(context.get(), bytes.data(), bytes.size());
  return read();
}

resp_value node_pair::connection::read() {
  void* reply = nullptr;
  if (redisGetReply(context.get(), &reply) != REDIS_OK) throw std::runtime_error(context->errstr);
  const std::unique_ptr<void, void (*)(void*)> owner(reply, freeReplyObject);
  return value_of(*static_cast<redisReply*>(reply));
}

node_pair::node_pair()
    : server_({.arguments = {"--enable-debug-command", "local"},
               .password = {},
               .clock_shim = REDLOCK_FROZEN_CLOCK}) {
  // Background expiry would race with commands in a key's last millisecond.
  EXPECT_EQ(ask_server({"DEBUG", "SET-ACTIVE-EXPIRE", "0"}).text, "OK");
  now_ = time_of(ask_server({"TIME"}));
  node_.state().started = now_;
}

resp_value node_pair::send(const command& words) {
  resp_value real = ask_server(words);
  const resp_value memory = ask_memory(words);
  const bool is_unordered = words[0] == "HGETALL" || words[0] == "HRANDFIELD";
  if (is_unordered && !real.items.empty()) {
    EXPECT_EQ(memory.items.size(), real.items.size()) << words[0];
    EXPECT_EQ(fields_of(memory).size(), fields_of(real).size()) << words[0];
    const auto all = fields_of(ask_server({"HGETALL", words[1]}));
    EXPECT_TRUE(std::ranges::includes(all, fields_of(memory))) << words[0];
  } else if (words[0] == "TIME") {
    EXPECT_EQ(time_of(memory), time_of(real));
  } else {
    EXPECT_EQ(comparable(memory), comparable(real)) << ::testing::PrintToString(words);
  }
  return real;
}

resp_value node_pair::send_by_digest(command words) {
  const auto [known, is_new] = digests_.try_emplace(words[1]);
  if (is_new) known->second = send({"SCRIPT", "LOAD", words[1]}).text;
  words[0] = "EVALSHA";
  words[1] = known->second;
  return send(words);
}

void node_pair::subscribe(const std::string& channel) {
  const command words{"SUBSCRIBE", channel};
  EXPECT_EQ(comparable(execute(subscriber_, words)), comparable(subscriber_.ask(words)));
}

std::size_t node_pair::compare_messages() {
  std::string real;
  std::size_t count = 0;
  resp_value next = subscriber_.ask({"PING"});
  for (; next.items.size() == 3; next = subscriber_.read(), ++count) next.append_to(real);
  EXPECT_EQ(std::exchange(subscriber_.pushed, {}), real);
  EXPECT_EQ(comparable(execute(subscriber_, {"PING"})), comparable(next));
  return count;
}

void node_pair::compare_key(const std::string& key) {
  using enum resp_value::type;
  if (send({"PTTL", key}).number == -2) return;
  if (send({"GET", key}).is != error || send({"HGETALL", key}).is != error) return;
  for (std::int64_t i = send({"LLEN", key}).number; i-- > 0;)
    send({"LINDEX", key, std::to_string(i)});
}

void node_pair::advance(std::chrono::milliseconds time) {
  now_ += time;
  server_.step_clock(time);
  EXPECT_TRUE(live::eventually([this] { return time_of(ask_server({"TIME"})) == now_; }));
}

void node_pair::set_out_of_memory(bool is_on) {
  node_.state().is_out_of_memory = is_on;
  EXPECT_EQ(ask_server({"CONFIG", "SET", "maxmemory", is_on ? "1" : "0"}).text, "OK");
}

void node_pair::set_replica(bool is_on) {
  node_.state().is_replica = is_on;
  const command follow{"REPLICAOF", "127.0.0.1", std::to_string(absent_master_.number())};
  EXPECT_EQ(ask_server(is_on ? follow : command{"REPLICAOF", "NO", "ONE"}).text, "OK");
}

void node_pair::clear() {
  set_out_of_memory(false);
  set_replica(false);
  node_.keys().clear();
  EXPECT_EQ(ask_server({"FLUSHALL"}).text, "OK");
}

resp_value node_pair::ask_server(const command& words) { return client_.ask(words); }
resp_value node_pair::ask_memory(const command& words) { return execute(client_, words); }

resp_value node_pair::execute(connection& from, const command& words) {
  return node_.execute(from, std::vector<std::string_view>(words.begin(), words.end()), now_);
}

}  // namespace redlock::testing
