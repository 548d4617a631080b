#include "redis_server.h"

#include <fcntl.h>
#include <hiredis/hiredis.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <stdexcept>

#include "eventually.h"

namespace redlock::live {
namespace {

using namespace std::chrono_literals;

// A server that syncs to a busy disk on every write stands still for as long as that takes.
constexpr timeval answer_limit{60, 0};
constexpr int start_tries = 5;

struct hiredis_deleter {
  void operator()(redisContext* c) const noexcept { redisFree(c); }
  void operator()(redisReply* r) const noexcept { freeReplyObject(r); }
};
using context_ptr = std::unique_ptr<redisContext, hiredis_deleter>;
using reply_ptr = std::unique_ptr<redisReply, hiredis_deleter>;

reply value_of(const redisReply& r) {
  using kind = reply::kind;
  switch (r.type) {
    case REDIS_REPLY_STRING:
      return {kind::text, {r.str, r.len}, 0, {}};
    case REDIS_REPLY_STATUS:
      return {kind::status, {r.str, r.len}, 0, {}};
    case REDIS_REPLY_ERROR:
      return {kind::error, {r.str, r.len}, 0, {}};
    case REDIS_REPLY_INTEGER:
      return {kind::number, {}, r.integer, {}};
    case REDIS_REPLY_ARRAY:
      break;
    default:
      return {};
  }
  reply list{kind::list, {}, 0, {}};
  for (std::size_t i = 0; i < r.elements; ++i) list.items.push_back(value_of(*r.element[i]));
  return list;
}

// hiredis would raise SIGPIPE on a closed connection. The read that follows reports any failure.
void send_command(const redisContext& context, const std::vector<std::string>& words) {
  std::string text = '*' + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) {
    text += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t sent = ::send(context.fd, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return;
    if (sent > 0) rest.remove_prefix(static_cast<std::size_t>(sent));
  }
}

// Nothing if the connection fails.
std::optional<reply> ask(redisContext& context, const std::vector<std::string>& words) {
  send_command(context, words);
  void* got = nullptr;
  if (redisGetReply(&context, &got) != REDIS_OK) return {};
  return value_of(*reply_ptr(static_cast<redisReply*>(got)));
}

struct exchange {
  std::optional<reply> answer = {};
  std::string failure = {};  // if there is no answer
  bool was_closed = false;   // True if the server closed the connection before it answered.
};

exchange connect_and_ask(const std::string& socket_path, const std::string& password,
                         const std::vector<std::string>& words) {
  const context_ptr context(redisConnectUnixWithTimeout(socket_path.c_str(), answer_limit));
  if (!context || context->err != 0) return {.failure = "cannot connect"};
  redisSetTimeout(context.get(), answer_limit);
  if (password.empty() || ask(*context, {"AUTH", password})) {
    if (std::optional<reply> answer = ask(*context, words)) return {.answer = std::move(answer)};
  }
  pollfd end{context->fd, 0, 0};
  return {.failure = context->errstr,
          .was_closed = ::poll(&end, 1, 0) == 1 && (end.revents & POLLHUP) != 0};
}

// One aligned word, which the page cache shares with those who have mapped it.
std::chrono::nanoseconds read_clock(const std::filesystem::path& file) {
  const descriptor fd(checked(::open(file.c_str(), O_RDONLY | O_CLOEXEC), "clock"));
  std::int64_t offset = 0;
  checked(static_cast<int>(::pread(fd.get(), &offset, sizeof offset, 0)), "clock");
  return std::chrono::nanoseconds(offset);
}

void write_clock(const std::filesystem::path& file, std::chrono::nanoseconds by) {
  const descriptor fd(checked(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600), "clock"));
  const std::int64_t offset = by.count();
  checked(static_cast<int>(::pwrite(fd.get(), &offset, sizeof offset, 0)), "clock");
}

}  // namespace

std::string server_program() {
  if (const char* chosen = std::getenv("REDLOCK_TEST_SERVER")) return chosen;
  for (const char* name : {"redis-server", "valkey-server"}) {
    for (const char* dir : {"/usr/bin/", "/usr/local/bin/", "/usr/sbin/"}) {
      if (::access((std::string(dir) + name).c_str(), X_OK) == 0) return std::string(dir) + name;
    }
  }
  return "redis-server";  // wherever in PATH
}

redis_server::redis_server(server_options o) : options_(std::move(o)) {
  if (!options_.clock_shim.empty()) write_clock(clock_file(), 0ns);
  if (!options_.certificate.empty()) tls_port_.emplace();
  for (int i = 1;; ++i) {
    try {
      start();
      return;
    } catch (const std::runtime_error& why) {
      // Redis 8.12 needs this for a cluster without TLS, and older servers reject it.
      const std::string protection = "cluster-bus-port-protected-mode";
      if (std::string_view(why.what()).find(protection) != std::string_view::npos) {
        options_.arguments.insert(options_.arguments.end(), {"--" + protection, "no"});
      }
      // Someone who is no live test may have taken the port since we looked.
      if (i == start_tries) throw;
      port_ = reserved_port();
    }
  }
}

std::string redis_server::uri() const {
  const std::string credentials = options_.password.empty() ? "" : ":" + options_.password + "@";
  return "redis://" + credentials + name();
}

std::string redis_server::unix_uri() const {
  if (options_.password.empty()) return "unix:" + socket_path();
  return "unix://:" + options_.password + "@" + socket_path();
}

std::string redis_server::tls_uri(const std::string& host) const {
  return "rediss://" + host + ":" + std::to_string(tls_port());
}

std::string redis_server::name() const { return "127.0.0.1:" + std::to_string(port()); }

bool redis_server::has_ipv6() const {
  const context_ptr context(redisConnectWithTimeout("::1", port(), answer_limit));
  return context && context->err == 0;
}

std::vector<std::string> redis_server::command_line() const {
  // "-::1" may be missing without harm.
  std::vector<std::string> words{server_program(),
                                 "--port",
                                 std::to_string(port()),
                                 "--bind",
                                 "127.0.0.1",
                                 "-::1",
                                 "--unixsocket",
                                 socket_path(),
                                 "--dir",
                                 dir_.path(),
                                 "--save",
                                 "",
                                 "--daemonize",
                                 "no",
                                 "--databases",
                                 "16",
                                 "--maxclients",
                                 "1000"};
  if (options_.is_sentinel) {
    const std::filesystem::path state = dir_.path() / "sentinel.conf";
    const std::ofstream created(state, std::ios::app);
    words.insert(words.begin() + 1, {state, "--sentinel"});
  }
  const std::string keeps = options_.keeps_data ? "yes" : "no";
  words.insert(words.end(), {"--appendonly", keeps, "--appendfsync", "always"});
  if (!options_.password.empty()) {
    words.insert(words.end(), {"--requirepass", options_.password});
  }
  if (tls_port_) {
    words.insert(words.end(),
                 {"--tls-port", std::to_string(tls_port()), "--tls-cert-file", options_.certificate,
                  "--tls-key-file", options_.certificate, "--tls-ca-cert-file", options_.authority,
                  "--tls-auth-clients", "no"});
  }
  words.insert(words.end(), options_.arguments.begin(), options_.arguments.end());
  return words;
}

void redis_server::start() { start("PONG", {}); }

void redis_server::start(const std::string& answer, const std::vector<std::string>& also) {
  std::filesystem::remove(socket_path());
  process_options o{.captures_output = true};
  if (!options_.clock_shim.empty()) {
    o.environment = {"LD_PRELOAD=" + options_.clock_shim,
                     "REDLOCK_CLOCK_OFFSET=" + clock_file().string()};
  }
  std::vector<std::string> words = command_line();
  words.insert(words.end(), also.begin(), also.end());
  process_.emplace(words, std::move(o));
  if (await(answer) == outcome::ready) return;
  const std::string log = process_->output();
  process_.reset();
  throw std::runtime_error(server_program() + " does not run: " + log);
}

// The unix socket is in a directory of its own, so whoever answers there is our child; it is
// created after the TCP port was bound.
redis_server::outcome redis_server::await(const std::string& answer) {
  bool ready = false;
  static_cast<void>(eventually([&] {
    if (process_->ended()) return true;
    const std::optional<reply> pong =
        connect_and_ask(socket_path(), options_.password, {"PING"}).answer;
    ready = pong && pong->text.starts_with(answer);
    return ready;
  }));
  return ready ? outcome::ready : outcome::ended;
}

void redis_server::restart() {
  kill();
  start();
}

std::size_t redis_server::calls(const std::string& name) const {
  const std::string stats = command({"INFO", "commandstats"}).text;
  const std::string word = "cmdstat_" + name + ":calls=";
  const std::size_t at = stats.find(word);
  return at == std::string::npos ? 0 : std::stoul(stats.substr(at + word.size()));
}

void redis_server::forget() {
  std::filesystem::remove_all(dir_.path() / "appendonlydir");
  std::filesystem::remove(dir_.path() / "dump.rdb");
}

void redis_server::fill() {
  command({"EVAL",
           "redis.call('SELECT', 15) for i = 1, 1000 do redis.call('SET', i, ('x'):rep(1000)) end",
           "0"});
  // What is rewritten is loaded key by key, with a look at the clients in between.
  command({"BGREWRITEAOF"});
  await_rewrite();
}

void redis_server::await_rewrite() const {
  const bool rewritten = eventually([&] {
    const std::string info = command({"INFO", "persistence"}).text;
    return info.find("aof_rewrite_in_progress:0") != std::string::npos &&
           info.find("aof_rewrite_scheduled:0") != std::string::npos;
  });
  if (!rewritten) throw std::runtime_error(name() + " does not rewrite its data");
}

void redis_server::start_loading() {
  start("LOADING", {"--key-load-delay", "1000", "--loading-process-events-interval-bytes", "1024"});
}

void redis_server::set_password(const std::string& password) {
  command({"CONFIG", "SET", "requirepass", password});
  options_.password = password;
}

void redis_server::configure(const std::string& name, const std::string& value) {
  require({"CONFIG", "SET", name, value});
  options_.arguments.insert(options_.arguments.end(), {"--" + name, value});
}

reply redis_server::require(const std::vector<std::string>& words) const {
  reply r = command(words);
  if (r.failed()) throw std::runtime_error(name() + " refuses " + words.front() + ": " + r.text);
  return r;
}

std::string redis_server::info(const std::string& section, const std::string& field) const {
  const std::string all = command({"INFO", section}).text;
  const std::size_t line = all.find('\n' + field + ':');
  if (line == std::string::npos) return {};
  const std::size_t value = line + field.size() + 2;
  return all.substr(value, all.find('\r', value) - value);
}

void redis_server::step_clock(std::chrono::nanoseconds by) {
  write_clock(clock_file(), read_clock(clock_file()) + by);
}

reply redis_server::command(const std::vector<std::string>& words) const {
  exchange last;
  static_cast<void>(eventually([&] {
    last = connect_and_ask(socket_path(), options_.password, words);
    return !(last.was_closed && options_.is_monitored);
  }));
  if (!last.answer) {
    throw std::runtime_error(name() + " does not answer " + words.front() + ": " + last.failure);
  }
  return std::move(*last.answer);
}

}  // namespace redlock::live
