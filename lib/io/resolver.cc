// The thread that answers.

#include "io/resolver.h"

#include <netdb.h>

#include <cstring>
#include <system_error>
#include <thread>

#include "io/standard_descriptors.h"
#include "io/thread.h"

namespace redlock::io {
namespace {

void resolve(const std::string& host, std::uint16_t port, lookup& result) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) {
    result.error = std::string("cannot resolve the name: ") + ::gai_strerror(error);
    return;
  }
  for (const addrinfo* a = found; a != nullptr; a = a->ai_next) {
    address one;
    std::memcpy(&one.storage, a->ai_addr, a->ai_addrlen);
    one.length = a->ai_addrlen;
    result.addresses.push_back(one);
  }
  ::freeaddrinfo(found);
}

// The user's code among it: whatever it throws, only this node goes without.
template <class Ask>
bool succeeds(const char* without, lookup& result, Ask ask) noexcept {
  try {
    ask();
    return true;
  } catch (const std::exception& e) {
    result.error = std::string(without) + ": " + e.what();
    result.is_misconfigured = dynamic_cast<const misconfigured*>(&e) != nullptr;
  } catch (...) {
    result.error = without;
  }
  return false;
}

}  // namespace

inquiry inquiry_of(const endpoint& to, const settings& s) {
  inquiry what{.port = to.port, .who = {to.username, to.password}};
  if (s.credentials) what.credentials = [find = s.credentials, to] { return find(to); };
  if (to.tls) {
    what.tls = s.tls;
    if (s.tls.server_name.empty()) what.tls->server_name = to.host;
  }
  return what;
}

lookup look_up(const inquiry& what) {
  reserve_standard_descriptors();
  lookup result;
  result.who = what.who;
  const bool has_credentials = !what.credentials || succeeds("no credentials", result, [&] {
    result.who = what.credentials();
  });
  const bool has_certificates =
      !what.tls || (has_credentials && succeeds("TLS", result, [&] {
                      result.security = {read_certificates(*what.tls), what.tls->server_name};
                    }));
  if (has_credentials && has_certificates && !what.host.empty()) {
    resolve(what.host, what.port, result);
  }
  return result;
}

void look_up(inquiry what, const std::shared_ptr<inbox>& to, std::function<void(lookup)> then) {
  try {
    quiet_thread([what = std::move(what), to, then] {
      to->post([result = look_up(what), then] { then(result); });
    }).detach();
  } catch (const std::system_error& e) {
    lookup none;
    none.error = e.what();
    to->post([then, none] { then(none); });
  }
}

}  // namespace redlock::io
