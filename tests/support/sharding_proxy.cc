#include "sharding_proxy.h"

#include <hiredis/hiredis.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <memory>
#include <set>
#include <span>
#include <utility>

namespace redlock::live {
namespace {

constexpr std::size_t slot_count = 16'384;

using command_words = std::vector<std::string>;

// Ends a session: a peer has gone, or the proxy is being destroyed.
struct session_ended {};

std::string lower_case(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

std::span<const std::string> keys_of(const std::string& verb, const command_words& command) {
  static const std::set<std::string> keyless{
      "acl",  "client", "config", "echo",   "hello",     "info",       "publish", "pubsub",
      "ping", "scan",   "script", "select", "subscribe", "psubscribe", "auth"};
  if (command.size() < 2 || keyless.contains(verb)) return {};
  if (!verb.starts_with("eval")) return {&command[1], 1};
  if (command.size() < 4) return {};
  std::size_t count = 0;
  std::from_chars(command[2].data(), command[2].data() + command[2].size(), count);
  return {&command[3], std::min(count, command.size() - 3)};
}

std::string encode_bulk(std::string_view text) {
  return "$" + std::to_string(text.size()) + "\r\n" + std::string(text) + "\r\n";
}

std::string encode_command(const command_words& command) {
  std::string bytes = "*" + std::to_string(command.size()) + "\r\n";
  for (const std::string& word : command) bytes += encode_bulk(word);
  return bytes;
}

std::string encode_reply(const redisReply& reply) {
  switch (reply.type) {
    case REDIS_REPLY_STRING:
      return encode_bulk({reply.str, reply.len});
    case REDIS_REPLY_STATUS:
      return "+" + std::string(reply.str, reply.len) + "\r\n";
    case REDIS_REPLY_ERROR:
      return "-" + std::string(reply.str, reply.len) + "\r\n";
    case REDIS_REPLY_INTEGER:
      return ":" + std::to_string(reply.integer) + "\r\n";
    case REDIS_REPLY_ARRAY:
      break;
    default:
      return "$-1\r\n";
  }
  std::string bytes = "*" + std::to_string(reply.elements) + "\r\n";
  for (std::size_t i = 0; i < reply.elements; ++i) bytes += encode_reply(*reply.element[i]);
  return bytes;
}

}  // namespace

// A connection that carries RESP. Its calls block, and throw session_ended.
class resp_socket {
 public:
  using message = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

  resp_socket(descriptor socket, const bell& ending)
      : socket_(std::move(socket)), ending_(ending.fd()) {
    if (!socket_) throw session_ended{};
  }

  void write(std::string_view bytes) {
    while (!bytes.empty()) {
      wait_for(POLLOUT, nullptr);
      const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno != EAGAIN) throw session_ended{};
      if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
  }

  message read() {
    for (;;) {
      if (message next = try_read()) return next;
      wait_for(POLLIN, nullptr);
    }
  }

  // Returns null if no complete message has arrived.
  message try_read() {
    for (;;) {
      void* next = nullptr;
      if (redisReaderGetReply(reader_.get(), &next) != REDIS_OK) throw session_ended{};
      if (next != nullptr) return {static_cast<redisReply*>(next), &freeReplyObject};
      std::array<char, 16'384> bytes{};
      const ssize_t received = ::recv(socket_.get(), bytes.data(), bytes.size(), 0);
      if (received < 0 && errno == EAGAIN) return {nullptr, &freeReplyObject};
      if (received <= 0) throw session_ended{};
      redisReaderFeed(reader_.get(), bytes.data(), static_cast<std::size_t>(received));
    }
  }

  // Returns when this socket has `events`, or one of `others` is readable.
  void wait_for(short events, const std::vector<resp_socket>* others) const {
    std::vector<pollfd> fds{{ending_, POLLIN, 0}, {socket_.get(), events, 0}};
    if (others != nullptr) {
      for (const resp_socket& other : *others) fds.push_back({other.socket_.get(), POLLIN, 0});
    }
    ::poll(fds.data(), fds.size(), -1);
    if (fds[0].revents != 0) throw session_ended{};
  }

 private:
  descriptor socket_;
  int ending_;
  std::unique_ptr<redisReader, decltype(&redisReaderFree)> reader_{redisReaderCreate(),
                                                                   &redisReaderFree};
};

// One client, with its own connection to each shard. Runs one command at a time.
class sharding_proxy::session {
 public:
  static void serve(sharding_proxy& owner, descriptor client) {
    try {
      session(owner, std::move(client)).run();
    } catch (const session_ended&) {
      return;
    }
  }

 private:
  session(sharding_proxy& owner, descriptor client)
      : owner_(owner), client_(std::move(client), owner.ending_) {
    for (const std::uint16_t port : owner.shard_ports_) {
      shards_.emplace_back(connect_to(port), owner.ending_);
    }
  }

  [[noreturn]] void run() {
    for (;;) {
      while (const auto request = client_.try_read()) {
        command_words command;
        for (std::size_t i = 0; i < request->elements; ++i) {
          command.emplace_back(request->element[i]->str, request->element[i]->len);
        }
        if (command.empty()) throw session_ended{};
        route(std::move(command));
      }
      // Forwards what a subscriber receives, and notices a shard that has gone.
      for (resp_socket& shard : shards_) {
        while (const auto pushed = shard.try_read()) client_.write(encode_reply(*pushed));
      }
      client_.wait_for(POLLIN, &shards_);
    }
  }

  void route(command_words command) {
    owner_.count_call(lower_case(command[0]));
    if (owner_.options_.rewrite) owner_.options_.rewrite(command);
    const std::string verb = lower_case(command[0]);
    is_subscriber_ = is_subscriber_ || verb == "subscribe";
    if (is_subscriber_) return shards_[0].write(encode_command(command));

    const auto keys = keys_of(verb, command);
    const auto is_elsewhere = [&](const std::string& k) { return slot_of(k) != slot_of(keys[0]); };
    if (std::ranges::any_of(keys, is_elsewhere)) {
      ++owner_.cross_slot_calls_;
      const std::string& error = owner_.options_.cross_slot_error;
      if (!error.empty()) return client_.write("-" + error + "\r\n");
    }
    if (verb == "auth" || verb == "select" || verb == "script") {
      for (std::size_t shard = 1; shard < shards_.size(); ++shard) ask(shard, command);
    }
    client_.write(ask(keys.empty() ? 0 : owner_.shard_of(keys[0]), command));
  }

  std::string ask(std::size_t shard, const command_words& command) {
    shards_[shard].write(encode_command(command));
    return encode_reply(*shards_[shard].read());
  }

  sharding_proxy& owner_;
  resp_socket client_;
  std::vector<resp_socket> shards_;
  bool is_subscriber_ = false;
};

std::size_t slot_of(std::string_view key) {
  const std::size_t open = key.find('{');
  const std::size_t close = key.find('}', open);
  if (close != std::string_view::npos && close > open + 1) {
    key = key.substr(open + 1, close - open - 1);
  }
  unsigned crc = 0;  // CRC-16/XMODEM
  for (const char c : key) {
    crc ^= static_cast<unsigned>(static_cast<unsigned char>(c)) << 8U;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1U) ^ ((crc & 0x8000U) != 0 ? 0x1021U : 0U);
  }
  return crc % slot_count;
}

sharding_proxy::sharding_proxy(std::vector<std::uint16_t> shard_ports, sharding_options o)
    : shard_ports_(std::move(shard_ports)),
      options_(std::move(o)),
      listener_(listen_on(port_.number())),
      thread_([this] { accept_clients(); }) {}

sharding_proxy::~sharding_proxy() {
  ending_.ring();
  thread_.join();
}

std::string sharding_proxy::name() const { return "127.0.0.1:" + std::to_string(port()); }

std::size_t sharding_proxy::shard_of(std::string_view key) const {
  return slot_of(key) * shard_ports_.size() / slot_count;
}

std::size_t sharding_proxy::calls(const std::string& command) const {
  const std::lock_guard lock(mutex_);
  const auto found = calls_.find(command);
  return found == calls_.end() ? 0 : found->second;
}

void sharding_proxy::count_call(const std::string& command) {
  const std::lock_guard lock(mutex_);
  ++calls_[command];
}

void sharding_proxy::accept_clients() {
  std::vector<std::thread> sessions;
  std::array<pollfd, 2> fds{{{ending_.fd(), POLLIN, 0}, {listener_.get(), POLLIN, 0}}};
  while (fds[0].revents == 0) {
    while (descriptor client = accept_from(listener_)) {
      ++accepted_;
      sessions.emplace_back(&session::serve, std::ref(*this), std::move(client));
    }
    ::poll(fds.data(), fds.size(), -1);
  }
  for (std::thread& one : sessions) one.join();
}

}  // namespace redlock::live
