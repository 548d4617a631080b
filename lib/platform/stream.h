// Byte streams to a node, and the lookup that precedes a connection.

#ifndef REDLOCK_LIB_PLATFORM_STREAM_H
#define REDLOCK_LIB_PLATFORM_STREAM_H

#include <any>
#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/last_read.h"
#include "redlock/clock.h"
#include "redlock/detail/answer_cause.h"
#include "redlock/options.h"

namespace redlock::platform {

using time_point = clock::time_point;

namespace uv {
struct tls_files;
}  // namespace uv

// A lookup reports `thread` only if the system gives it none.
enum class lookup_step : std::uint8_t { thread, credentials, certificates, name };

// Returns the trouble of a lookup that has failed at this step.
[[nodiscard]] inline detail::node_trouble trouble_in(lookup_step step) noexcept {
  using enum detail::node_trouble;
  if (step == lookup_step::thread) return no_thread;
  if (step == lookup_step::credentials) return no_credentials;
  return step == lookup_step::name ? host_name : certificate;
}

// Returns the trouble and the message for a lookup that has timed out at this step.
[[nodiscard]] inline std::pair<detail::node_trouble, const char*> why_slow(
    lookup_step step) noexcept {
  if (step == lookup_step::certificates)
    return {detail::node_trouble::slow_files, "the TLS certificates were not read in time"};
  return {trouble_in(step), step == lookup_step::thread ? "cannot start a thread"
                            : step == lookup_step::credentials
                                ? "the credentials did not come in time"
                                : "the name was not resolved in time"};
}

// Returns " (at A; not tried: B, C)" for a failure at the last of the first `tried` addresses, or
// an empty text if no other remains.
[[nodiscard]] inline std::string name_untried(const std::vector<std::string>& hosts,
                                              std::size_t tried) {
  if (tried == 0 || tried >= hosts.size()) return {};
  std::string text = " (at " + hosts[tried - 1] + "; not tried: " + hosts[tried];
  while (++tried < hosts.size()) text += ", " + hosts[tried];
  return text + ')';
}

struct login {
  login(redlock::credentials given = {}, std::string fault = {})  // NOLINT: a callback's result
      : who(std::move(given)), file_fault(std::move(fault)) {}

  redlock::credentials who;
  std::string file_fault;  // Why the password is its file's earlier content; empty if it is not.
};
using login_source = std::function<login(const endpoint&)>;  // may block, and throw

struct route_request {
  endpoint to;
  login_source credentials = {};
  tls_options tls = {};
  // If set, the lookup uses and updates it.
  std::shared_ptr<last_read<uv::tls_files>> last_tls = {};
  // Without tls.server_name, the certificate must have one of these. Default: the host.
  std::vector<std::string> server_names = {};
  bool needs_addresses = true;
  std::shared_ptr<std::atomic<lookup_step>> progress = {};  // if set, the lookup reports to it
};

// Everything needed to connect. Only the platform that made the std::any values can read them.
struct route {
  std::vector<std::any> addresses = {};
  std::any tls = {};
  platform::login login = {};
  std::string tls_file_fault = {};      // like login::file_fault
  std::string error = {};               // not empty: the lookup failed
  bool is_misconfigured = false;        // the error lasts until an operator acts
  std::vector<std::string> hosts = {};  // `addresses` as numeric text, if a name was looked up
};

struct stream_error {
  std::string message;
  bool is_misconfigured = false;
  bool is_about_certificate = false;

  [[nodiscard]] detail::node_trouble trouble() const noexcept {
    using enum detail::node_trouble;
    return is_about_certificate ? certificate : is_misconfigured ? tls : unknown;
  }
};

// An ordered connection that can be closed and opened again. Thread safety: the loop thread.
class stream {
 public:
  // Each function may close the stream and open it again.
  class handler {
   public:
    virtual void on_connected(time_point now) noexcept = 0;
    // `now` was read after the bytes arrived (D4).
    virtual void on_data(std::string_view bytes, time_point now) noexcept = 0;
    virtual void on_writable(time_point now) noexcept = 0;
    // The stream is closed by now.
    virtual void on_broken(stream_error error, time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  virtual ~stream() = default;

  // Starts to connect to an address of a route. Returns an error text if it fails at once.
  // REQUIRES: closed.
  [[nodiscard]] virtual std::string open(const std::any& address, const std::any& tls) noexcept = 0;
  virtual void close() noexcept = 0;
  [[nodiscard]] virtual bool is_in_tls_handshake() const noexcept { return false; }

  // Returns the number of bytes taken. If some are left, on_writable() follows. If the write fails,
  // on_broken() is called before this returns. REQUIRES: the stream is connected.
  [[nodiscard]] virtual std::size_t write(std::string_view bytes, time_point now) noexcept = 0;
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_STREAM_H
