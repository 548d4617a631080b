// Sends any commands to one node, and blocks for the replies.

#include "api/node_connection.h"

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <utility>

#include "api/config/settings.h"
#include "platform/uv/blocking_stream.h"
#include "platform/uv/process_gate.h"
#include "platform/uv/resolver.h"
#include "platform/uv/thread.h"
#include "protocol/errors.h"
#include "protocol/handshake.h"
#include "protocol/reader.h"
#include "protocol/wire.h"
#include "redlock/detail/condition.h"
#include "util/connect_failure.h"

namespace redlock::detail {
namespace {

// A password or TLS file may never finish reading, so the lookup runs on a thread that can be left
// behind. A name server needs no limit, since the resolver has its own.
platform::route look_up_within(nanoseconds limit, const platform::route_request& request) {
  if (!request.credentials && !request.to.tls) return platform::uv::look_up(request);
  struct outcome {
    std::mutex mutex;
    condition changed;
    std::optional<platform::route> found;
  };
  const auto shared = std::make_shared<outcome>();
  std::thread reader = platform::uv::quiet_thread([shared, request] {
    platform::route found = platform::uv::look_up(request);
    const std::lock_guard lock(shared->mutex);
    shared->found = std::move(found);
    shared->changed.notify_one();
  });
  std::unique_lock lock(shared->mutex);
  shared->changed.wait(lock, {}, limit, [&] { return shared->found.has_value(); });
  const platform::lookup_step step = *request.progress;
  if (!shared->found && step != platform::lookup_step::name) {
    reader.detach();
    platform::uv::guard_sections_at_exit();
    const auto [trouble, text] = why_slow(step);
    throw connect_failure(trouble, text);
  }
  lock.unlock();
  reader.join();
  return *std::move(shared->found);
}

platform::route find_route(platform::route_request request, nanoseconds connect_timeout) {
  using platform::lookup_step;
  request.progress =
      std::make_shared<std::atomic<lookup_step>>(request.credentials ? lookup_step::credentials
                                                 : request.to.tls    ? lookup_step::certificates
                                                                     : lookup_step::name);
  // Unlike a manager, this cannot use a late result, and a busy machine parses its CAs slowly.
  constexpr nanoseconds least = std::chrono::seconds{5};
  platform::route found = look_up_within(std::max(connect_timeout, least), request);
  if (!found.error.empty()) throw connect_failure(trouble_in(*request.progress), found.error);
  return found;
}

}  // namespace

node_trouble cause_of(const std::runtime_error& error) noexcept {
  const auto* const refused = dynamic_cast<const connect_failure*>(&error);
  return protocol::local_trouble(error.what(),
                                 refused != nullptr ? refused->cause : node_trouble::unknown);
}

struct node_connection::parts {
  parts(const client::settings& all, platform::route_request to)
      : request(std::move(to)), connect_timeout(all.connect_timeout), stream(connect_timeout) {
    protocol::check_hiredis();
  }

  void connect() {
    const platform::route found = find_route(request, connect_timeout);
    const credentials& who = found.login.who;
    stream.connect(found);
    reader.emplace();
    std::string out;
    protocol::append_auth(out, who);
    const bool selects = request.to.database != 0;
    if (selects) protocol::append_command(out, {"SELECT", std::to_string(request.to.database)});
    const std::vector<protocol::reply> said = exchange(out, selects ? 2 : 1);
    if (said[0].is == protocol::reply::type::error && !who.password.empty()) {
      const node_trouble kind = protocol::trouble_of(said[0].text);
      throw connect_failure(
          kind == node_trouble::unknown ? node_trouble::login : kind,
          "authentication: " +
              protocol::explain_auth(said[0].text, protocol::password_hint(who.password)));
    }
    for (const protocol::reply& r : said) {
      if (r.is == protocol::reply::type::error)
        throw connect_failure(protocol::trouble_of(r.text), r.text);
    }
  }

  std::vector<protocol::reply> exchange(std::string_view out, std::size_t count) {
    std::vector<protocol::reply> got;
    while (got.size() < count) reader->feed(stream.transfer(out), got);
    got.resize(count);  // drops messages of a subscription
    return got;
  }

  const platform::route_request request;
  const nanoseconds connect_timeout;
  platform::uv::blocking_stream stream;
  std::optional<protocol::copying_reader> reader;  // none while it is not connected
};

node_connection::node_connection(const options& all, std::size_t node) {
  const client::settings s = settings_of(all).value();
  parts_ = std::make_unique<parts>(s, s.route_to(node));
}

node_connection::node_connection(const options& all, std::size_t node, server_role role,
                                 const server_address& at, const std::string& name) {
  const client::settings s = settings_of(all).value();
  parts_ =
      std::make_unique<parts>(s, role == server_role::master ? s.route_to_master(node, at, name)
                                                             : s.route_to_witness(node, at, name));
}

node_connection::node_connection(node_connection&&) noexcept = default;
node_connection& node_connection::operator=(node_connection&&) noexcept = default;
node_connection::~node_connection() = default;

std::vector<protocol::reply> node_connection::ask(const std::vector<words>& commands) {
  parts_->stream.set_deadline(clock::now() + std::chrono::minutes{1});
  try {
    if (!parts_->reader) parts_->connect();
    std::string out;
    for (const words& one : commands) {
      protocol::append_command(out, std::vector<std::string_view>(one.begin(), one.end()));
    }
    return parts_->exchange(out, commands.size());
  } catch (...) {
    parts_->reader.reset();
    throw;
  }
}

std::string node_connection::name() const { return parts_->request.to.name(); }

platform::tls_dates node_connection::certificates() const { return parts_->stream.dates(); }

std::string node_connection::address() const { return parts_->stream.peer(); }

std::vector<std::string> node_connection::look_up() const {
  platform::route_request name{.to = parts_->request.to};
  name.to.tls = false;
  return platform::uv::look_up(name).hosts;
}

}  // namespace redlock::detail
