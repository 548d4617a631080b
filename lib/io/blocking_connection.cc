// Each step waits for the socket in poll().

#include "io/blocking_connection.h"

#include <arpa/inet.h>
#include <hiredis/hiredis.h>
#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <stdexcept>

#include "core/check.h"
#include "io/errors.h"
#include "io/reader.h"
#include "io/resolver.h"
#include "io/setup.h"
#include "io/wire.h"

namespace redlock::io {
namespace {

using detail::reply;
using broken = std::runtime_error;  // why a conversation has ended

// However slowly a server answers, or how much.
constexpr core::nanoseconds talk_max = std::chrono::minutes{1};

reply copy_of(const redisReply& r) {
  reply made;
  switch (r.type) {
    case REDIS_REPLY_STRING:
    case REDIS_REPLY_STATUS:
      made.is = reply::type::text;
      made.text = text_of(r);
      break;
    case REDIS_REPLY_ERROR:
      made.is = reply::type::error;
      made.text = text_of(r);
      break;
    case REDIS_REPLY_INTEGER:
      made.is = reply::type::number;
      made.number = r.integer;
      break;
    case REDIS_REPLY_ARRAY:
      made.is = reply::type::list;
      for (std::size_t i = 0; i < r.elements; ++i) made.items.push_back(copy_of(*r.element[i]));
      break;
    default:
      break;
  }
  return made;
}

}  // namespace

void blocking_connection::reader_deleter::operator()(redisReader* r) const noexcept {
  redisReaderFree(r);
}

std::vector<reply> blocking_connection::ask(const std::vector<detail::words>& commands) {
  end_ = clock::now() + talk_max;
  try {
    if (!reader_) connect();
    std::string out;
    for (const detail::words& one : commands) {
      append_command(out, std::vector<std::string_view>(one.begin(), one.end()));
    }
    return exchange(out, commands.size());
  } catch (...) {
    reader_.reset();
    throw;
  }
}

void blocking_connection::connect() {
  inquiry what = inquiry_of(endpoint_, settings_);
  if (endpoint_.unix_path.empty()) what.host = endpoint_.host;
  lookup found = look_up(what);
  if (!found.error.empty()) throw broken(found.error);
  if (what.host.empty()) found.addresses = unix_addresses(endpoint_.unix_path);
  connect_to_one_of(found.addresses);
  if (found.security.with) shake_hands(found.security);
  reader_.reset(redisReaderCreate());
  core::check(reader_ != nullptr);
  greet(found.who);
}

void blocking_connection::connect_to_one_of(const std::vector<io::address>& all) {
  tls_.reset();
  std::string why = "no address to connect to";
  for (const io::address& one : all) {
    try {
      int error = stream_.connect(one);
      if (error == 0) {
        wait(POLLOUT);
        error = stream_.connect_error();
      }
      static_cast<void>(checked("cannot connect", -error));
      return;
    } catch (const broken& b) {
      why = b.what();
    }
  }
  throw broken(why);
}

void blocking_connection::shake_hands(const security& s) {
  tls_.emplace(s, stream_);
  for (;;) {
    switch (tls_->shake_hands()) {
      case tls_session::handshake::done:
        return;
      case tls_session::handshake::reads:
        wait(POLLIN);
        break;
      case tls_session::handshake::writes:
        wait(POLLOUT);
        break;
      case tls_session::handshake::failed:
        throw broken(tls_->error().why);
    }
  }
}

void blocking_connection::greet(const credentials& who) {
  std::string out;
  append_auth(out, who);
  const bool selects = endpoint_.database != 0;
  if (selects) append_command(out, {"SELECT", std::to_string(endpoint_.database)});
  const std::vector<reply> said = exchange(out, selects ? 2 : 1);
  if (said[0].is == reply::type::error && !who.password.empty()) {
    throw broken("authentication: " + explain_auth(said[0].text, password_hint(who.password)));
  }
  for (const reply& r : said) {
    if (r.is == reply::type::error) throw broken(r.text);
  }
}

std::vector<reply> blocking_connection::exchange(std::string_view out, std::size_t count) {
  std::vector<reply> got;
  while (got.size() < count) {
    if (!out.empty()) {
      const std::ptrdiff_t sent = tls_ ? tls_->send(out) : stream_.send(out);
      out.remove_prefix(checked("write failed", sent));
    }
    // TLS may have read more from the socket than it has given us: first all that is there.
    if (!receive(got) && got.size() < count) wait(out.empty() ? POLLIN : POLLIN | POLLOUT);
  }
  got.resize(count);  // what a subscription has brought is no reply
  return got;
}

// False if there is nothing to read now.
bool blocking_connection::receive(std::vector<reply>& into) {
  std::array<char, std::size_t{16} * 1024> buffer;
  const std::ptrdiff_t got = tls_ ? tls_->receive(buffer) : stream_.receive(buffer);
  if (got == -EAGAIN) return false;
  if (got == 0) throw broken("the server closed the connection");
  redisReaderFeed(reader_.get(), buffer.data(), checked("read failed", got));
  for (;;) {
    void* parsed = nullptr;
    if (redisReaderGetReply(reader_.get(), &parsed) != REDIS_OK) {
      throw broken("this is not a Redis server");
    }
    if (parsed == nullptr) return true;
    into.push_back(copy_of(*static_cast<redisReply*>(parsed)));
    freeReplyObject(parsed);
  }
}

void blocking_connection::wait(short events) {
  pollfd socket{.fd = stream_.fd(), .events = events, .revents = 0};
  const core::nanoseconds left = std::max(end_ - clock::now(), core::nanoseconds{0});
  const auto most =
      std::chrono::ceil<core::milliseconds>(std::min(left, settings_.connect_timeout));
  int seen = 0;
  do {
    seen = ::poll(&socket, 1, static_cast<int>(most.count()));
  } while (seen < 0 && errno == EINTR);
  if (seen <= 0) throw broken("the server did not answer in time");
}

// A number of bytes; 0 if it cannot be done now.
std::size_t blocking_connection::checked(const char* what, std::ptrdiff_t result) const {
  if (result >= 0) return static_cast<std::size_t>(result);
  if (result == -EAGAIN) return 0;
  if (tls_ && result == -EPROTO) throw broken(tls_->error().why);
  throw broken(std::string(what) + ": " + std::strerror(static_cast<int>(-result)));
}

std::string blocking_connection::address() const {
  sockaddr_storage peer{};
  socklen_t length = sizeof peer;
  std::array<char, NI_MAXHOST> host{};
  auto* const name = reinterpret_cast<sockaddr*>(&peer);
  if (::getpeername(stream_.fd(), name, &length) != 0 || peer.ss_family == AF_UNIX ||
      ::getnameinfo(name, length, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
    return {};
  }
  return host.data();
}

}  // namespace redlock::io
