#include "wire_checker.h"

#include <sys/socket.h>

#include <algorithm>
#include <map>
#include <set>

#include "findings.h"
#include "protocol/scripts.h"

namespace redlock::threads {

struct watched_lease::facts {
  const lease* handle = nullptr;  // null from its destruction on
  std::stop_token stop;
  clock::time_point signal_overdue_at;
  bool is_detached = false;
  bool is_released = false;
};

namespace {

std::mutex wire_mutex;  // guards the next three, and all facts
std::multimap<std::string, std::shared_ptr<watched_lease::facts>, std::less<>> leases_by_token;
std::set<std::pair<int, std::string>> releases_by_socket;
std::uint64_t releases_checked = 0;

bool names_one_of(std::string_view digest, std::initializer_list<const char*> scripts) {
  return std::ranges::any_of(scripts,
                             [&](auto text) { return protocol::digest_of(text) == digest; });
}

void check_detachment(const watched_lease::facts& of) {
  if (of.is_detached && of.is_released) violated("a detached lease is released");
}

void on_release(int socket, std::string_view token) {
  releases_by_socket.emplace(socket, token);
  for (auto [at, end] = leases_by_token.equal_range(token); at != end; ++at) {
    watched_lease::facts& of = *at->second;
    ++releases_checked;
    of.is_released = true;
    check_detachment(of);
    if (of.handle != nullptr && of.handle->held()) violated("a held lease is released");
    if (of.stop.stop_possible() && !of.stop.stop_requested() &&
        clock::now() < of.signal_overdue_at) {
      violated("a lease is released before its stop is requested");
    }
  }
}

// Reads RESP as lines, since no argument of this workload contains a line break.
void on_write(int socket, std::string_view bytes) {
  namespace text = protocol::script_text;
  const quiet_lock lock(wire_mutex);
  bool expects_digest = false;
  bool is_release = false;
  bool is_renewal = false;
  for (std::size_t end = 0; (end = bytes.find("\r\n")) != bytes.npos;
       bytes.remove_prefix(end + 2)) {
    const std::string_view line = bytes.substr(0, end);
    if (line.starts_with('$')) continue;
    if (line.starts_with('*')) is_release = is_renewal = false;
    if (std::exchange(expects_digest, line == "EVALSHA")) {
      is_release = names_one_of(line, {text::release, text::release_entry, text::release_batch,
                                       text::release_entry_batch});
      is_renewal = names_one_of(line, {text::renew, text::renew_fenced, text::renew_entry,
                                       text::renew_batch, text::renew_entry_batch});
    }
    if (!line.ends_with(watched_client)) continue;
    if (is_release) on_release(socket, line);
    if (is_renewal && releases_by_socket.contains({socket, std::string(line)})) {
      violated("a renewal follows the release");
    }
  }
}

}  // namespace

watched_lease::watched_lease(const lease& held, const std::vector<std::string>& tokens,
                             clock::time_point signal_overdue_at)
    : facts_(std::make_shared<facts>(facts{&held, {}, signal_overdue_at})) {
  const quiet_lock lock(wire_mutex);
  for (const std::string& token : tokens) leases_by_token.emplace(token, facts_);
}

std::stop_token watched_lease::listen() {
  std::stop_token stop = facts_->handle->stop_token();
  const quiet_lock lock(wire_mutex);
  facts_->stop = stop;
  return stop;
}

void watched_lease::on_detached() {
  const quiet_lock lock(wire_mutex);
  facts_->is_detached = true;
  check_detachment(*facts_);
}

void watched_lease::before_destruction() {
  const quiet_lock lock(wire_mutex);
  facts_->handle = nullptr;
}

void forget_the_wire() {
  const quiet_lock lock(wire_mutex);
  leases_by_token.clear();
  releases_by_socket.clear();
}

std::uint64_t count_checked_releases() {
  const quiet_lock lock(wire_mutex);
  return releases_checked;
}

}  // namespace redlock::threads

// The linker's --wrap sends the library's calls of send() here.
// NOLINTBEGIN(*-reserved-*identifier, readability-identifier-naming)
extern "C" ssize_t __real_send(int socket, const void* bytes, std::size_t size, int flags);
extern "C" ssize_t __wrap_send(int socket, const void* bytes, std::size_t size, int flags) {
  redlock::threads::on_write(socket, {static_cast<const char*>(bytes), size});
  return __real_send(socket, bytes, size, flags);
}
// NOLINTEND(*-reserved-*identifier, readability-identifier-naming)
