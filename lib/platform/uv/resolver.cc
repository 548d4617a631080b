#include "platform/uv/resolver.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <thread>

#include "platform/uv/process_gate.h"
#include "platform/uv/standard_descriptors.h"
#include "platform/uv/thread.h"

namespace redlock::platform::uv {
namespace {

void resolve(const std::string& host, std::uint16_t port, route& result) {
  const process_gate gate(gate_section::name_lookup);
  std::vector<socket_address> all;
  errno = 0;
  if (const int error = find_addresses(host, port, 0, all); error != 0) {
    // Without a descriptor for its files, glibc may say that the name is unknown.
    const int cause = errno;
    const bool is_local = error == EAI_SYSTEM || cause == EMFILE || cause == ENFILE;
    result.error = "cannot resolve the name: " +
                   (is_local ? std::generic_category().message(cause) : ::gai_strerror(error));
  }
  result.addresses.assign(all.begin(), all.end());
  for (const socket_address& one : all) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(reinterpret_cast<const sockaddr*>(&one.storage), one.length, text.data(),
                      text.size(), nullptr, 0, NI_NUMERICHOST) == 0) {
      result.hosts.emplace_back(text.data());
    }
  }
}

// Runs a step of the lookup, which may be user code. An exception fails only this node's
// connection.
template <class Ask>
bool succeeds(const char* without, route& result, Ask ask) noexcept {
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

// The part of the route that the endpoint itself states.
route stated_route(const endpoint& to) {
  const std::vector<socket_address> all =
      to.unix_path.empty() ? numeric_addresses(to.host, to.port) : unix_addresses(to.unix_path);
  route stated{.addresses = std::vector<std::any>(all.begin(), all.end()),
               .login = credentials{to.username, to.password}};
  if (all.empty() && !to.unix_path.empty()) {
    stated.error = "the path of the socket is too long for this system";
  }
  return stated;
}

security security_for(const route_request& what, std::string& file_fault) {
  security s{read_certificates(what.tls, what.last_tls.get(), &file_fault), what.server_names};
  if (!what.tls.server_name.empty()) {
    s.names = {what.tls.server_name};
  } else if (s.names.empty()) {
    s.names = {what.to.host};
  } else if (std::ranges::count(s.names, what.to.host) == 0) {
    s.advice =
        "; list a name of each server in the URI, or accept announced IP addresses with "
        "--tls-accept-announced-ip (tls_options::accept_announced_ip)";
  }
  return s;
}

bool needs_name_server(const route_request& what, const route& stated) noexcept {
  return what.needs_addresses && stated.addresses.empty() && what.to.unix_path.empty();
}

}  // namespace

std::optional<route> look_up_now(const route_request& what) {
  if (what.credentials || what.to.tls) return {};
  route result = stated_route(what.to);
  if (needs_name_server(what, result)) return {};
  return result;
}

route look_up(const route_request& what) {
  reserve_standard_descriptors();
  route result = stated_route(what.to);
  const auto get_credentials = [&] { result.login = what.credentials(what.to); };
  const auto get_certificates = [&] { result.tls = security_for(what, result.tls_file_fault); };
  const auto begin = [&what](lookup_step step) {
    if (what.progress) *what.progress = step;
  };
  if (what.credentials && !succeeds("no credentials", result, get_credentials)) return result;
  if (what.to.tls) begin(lookup_step::certificates);
  if (what.to.tls && !succeeds("TLS", result, get_certificates)) return result;
  if (!needs_name_server(what, result)) return result;
  begin(lookup_step::name);
  resolve(what.to.host, what.to.port, result);
  return result;
}

void lookup_threads::start(route_request what, std::function<void(route)> then) {
  lookup& added = running_.emplace_back();
  const auto progress = what.progress;
  auto work = [this, to = to_, request = std::optional(std::move(what)), then,
               has_result = added.has_result]() mutable {
    route found = look_up(*request);
    request.reset();  // it has a copy of the user's function, whose destructor may block
    *has_result = true;
    to->post([this, result = std::move(found), then] {
      join_finished();
      then(result);
    });
  };
  try {
    added.thread = quiet_thread(std::move(work));
  } catch (const std::system_error& e) {
    running_.pop_back();
    if (progress) *progress = lookup_step::thread;
    route none;
    none.error = e.what();
    to_->post([then, none] { then(none); });
  }
}

void lookup_threads::finish() noexcept {
  join_finished();
  for (lookup& slow : running_) {
    if (slow.thread.joinable()) slow.thread.detach();
    has_detached_ = true;
  }
  if (!running_.empty()) guard_sections_at_exit();
  running_.clear();
}

void lookup_threads::join_finished() noexcept {
  running_.remove_if([](lookup& one) {
    if (!*one.has_result) return false;
    one.thread.join();
    return true;
  });
}

}  // namespace redlock::platform::uv
