// Sends any commands to one node, and blocks for the replies.

#include "redlock/detail/node_connection.h"

#include <optional>
#include <stdexcept>
#include <utility>

#include "api/config/settings.h"
#include "platform/uv/blocking_stream.h"
#include "platform/uv/resolver.h"
#include "protocol/errors.h"
#include "protocol/handshake.h"
#include "protocol/reader.h"
#include "protocol/wire.h"

namespace redlock::detail {

node_trouble cause_of(const std::runtime_error& error) noexcept {
  const auto* const refused = dynamic_cast<const connect_failure*>(&error);
  return protocol::local_trouble(error.what(),
                                 refused != nullptr ? refused->cause : node_trouble::unknown);
}

node_trouble trouble_of(std::string_view error) noexcept { return protocol::trouble_of(error); }

std::string plain_error(std::string_view error) {
  return std::string(protocol::plain_error(error));
}

struct node_connection::parts {
  parts(const client::settings& all, platform::route_request to)
      : request(std::move(to)), stream(all.connect_timeout) {
    protocol::check_hiredis();
  }

  void connect() {
    const credentials who = stream.connect(request);
    reader.emplace();
    std::string out;
    protocol::append_auth(out, who);
    const bool selects = request.to.database != 0;
    if (selects) protocol::append_command(out, {"SELECT", std::to_string(request.to.database)});
    const std::vector<reply> said = exchange(out, selects ? 2 : 1);
    if (said[0].is == reply::type::error && !who.password.empty()) {
      const node_trouble kind = trouble_of(said[0].text);
      throw connect_failure(
          kind == node_trouble::unknown ? node_trouble::login : kind,
          "authentication: " +
              protocol::explain_auth(said[0].text, protocol::password_hint(who.password)));
    }
    for (const reply& r : said) {
      if (r.is == reply::type::error) throw connect_failure(trouble_of(r.text), r.text);
    }
  }

  std::vector<reply> exchange(std::string_view out, std::size_t count) {
    std::vector<reply> got;
    while (got.size() < count) reader->feed(stream.transfer(out), got);
    got.resize(count);  // drops messages of a subscription
    return got;
  }

  const platform::route_request request;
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

std::vector<reply> node_connection::ask(const std::vector<words>& commands) {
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

tls_dates node_connection::certificates() const { return parts_->stream.dates(); }

std::string node_connection::address() const { return parts_->stream.peer(); }

std::vector<std::string> node_connection::look_up() const {
  platform::route_request name{.to = parts_->request.to};
  name.to.tls = false;
  return platform::uv::look_up(name).hosts;
}

}  // namespace redlock::detail
