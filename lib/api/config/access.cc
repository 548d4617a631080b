#include "api/config/access.h"

#include <algorithm>
#include <system_error>

#include "client/option_name.h"
#include "platform/uv/input_file.h"
#include "platform/uv/resolver.h"
#include "platform/uv/tls.h"
#include "util/key_text.h"

namespace redlock::detail {
namespace {

bool has_tls_sentinels(const endpoint& e) noexcept {
  return e.topology == topology::sentinel && e.sentinel_tls.value_or(e.tls);
}

// The names of one tls_options and of its fields, for messages.
struct tls_names {
  option_name whole, key_file, certificate_file, server_name;
};

constexpr tls_names for_masters{manager_option("tls"), manager_option("tls.key_file"),
                                manager_option("tls.certificate_file"),
                                manager_option("tls.server_name")};
constexpr tls_names for_sentinels{
    manager_option("sentinel_tls"), manager_option("sentinel_tls.key_file"),
    manager_option("sentinel_tls.certificate_file"), manager_option("sentinel_tls.server_name")};

result<void> check_tls(const tls_names& names, const tls_options& tls, bool is_used) {
  if (!is_used) {
    if (tls == tls_options{}) return {};
    return failure(
        errc::invalid_argument,
        names.whole.text() + " is given, but no node is rediss://: nothing would be encrypted");
  }
  if (!platform::uv::has_tls()) {
    return failure(errc::invalid_argument,
                   "a node is rediss://, but this build of the library has no TLS (OpenSSL)");
  }
  if (tls.certificate_file.empty() && !tls.key_file.empty()) {
    return failure(errc::invalid_argument,
                   names.key_file.text() + " needs " + names.certificate_file.text());
  }
  if (tls.server_name.contains('\0')) {
    return failure(errc::invalid_argument, names.server_name.text() + " has a zero byte");
  }
  // The name would be sent to the server in plain text, and shown when it does not match.
  if (util::looks_like_key(tls.server_name)) {
    return failure(errc::invalid_argument,
                   names.server_name.text() + " must be a host name, but looks like a key");
  }
  return {};
}

constexpr std::size_t password_bytes_max = 4096;

class unopened_file final : public platform::uv::misconfigured {
 public:
  using misconfigured::misconfigured;
};

std::string about_file(const std::string& path, const std::string& fault) {
  return "the password file " + util::shown_path(path) + " " + fault;
}

[[noreturn]] void reject_file(const std::string& path, const std::string& fault) {
  throw platform::uv::misconfigured(about_file(path, fault));
}

// `user` and `password` are the members of an endpoint for this kind of server.
platform::login_source login_from_file(const std::string& path, std::string endpoint::*user,
                                       std::string endpoint::*password) {
  const auto last = std::make_shared<platform::last_read<std::string>>();
  return [path, user, password, last](const endpoint& e) -> platform::login {
    if (!(e.*password).empty()) return credentials{e.*user, e.*password};
    try {
      const auto fresh = std::make_shared<const std::string>(read_password(path));
      last->set(fresh);
      return credentials{e.*user, *fresh};
    } catch (const unopened_file& fault) {
      const auto earlier = last->get();
      if (earlier == nullptr) throw;
      return {credentials{e.*user, *earlier}, fault.what()};
    }
  };
}

}  // namespace

result<void> check_access(const options& o) {
  if (o.credentials && !o.password_file.empty()) {
    return failure(errc::invalid_argument, manager_option("credentials").text() + " and " +
                                               manager_option("password_file").text() +
                                               " are both given: set only one");
  }
  if (o.sentinel_credentials && !o.sentinel_password_file.empty()) {
    return failure(errc::invalid_argument, manager_option("sentinel_credentials").text() + " and " +
                                               manager_option("sentinel_password_file").text() +
                                               " are both given: set only one");
  }
  const bool has_sentinel_source = o.sentinel_credentials || !o.sentinel_password_file.empty();
  for (const endpoint& e : o.nodes) {
    if (!e.sentinel_username.empty() && e.sentinel_password.empty() && !has_sentinel_source) {
      return failure(errc::invalid_argument,
                     "sentinel_username needs a sentinel_password, or a file or callback for it");
    }
    if (e.tls && !e.unix_path.empty() && o.tls.verify && o.tls.server_name.empty()) {
      return failure(errc::invalid_argument, "a node speaks TLS on a unix socket, which needs " +
                                                 for_masters.server_name.text());
    }
  }
  const bool to_sentinels = std::ranges::any_of(o.nodes, has_tls_sentinels);
  if (!to_sentinels && o.sentinel_tls != tls_options{}) {
    return failure(errc::invalid_argument,
                   for_sentinels.whole.text() +
                       " is given, but no node is rediss+sentinel:// or has sentinel_tls=1");
  }
  const bool to_any = to_sentinels || std::ranges::any_of(o.nodes, &endpoint::tls);
  if (auto ok = check_tls(for_masters, o.tls, to_any); !ok) return ok;
  return check_tls(for_sentinels, o.sentinel_tls, to_sentinels);
}

client::access_settings access_to_masters(const options& o) {
  client::access_settings a{o.credentials, o.credentials != nullptr, o.tls};
  if (o.password_file.empty()) return a;
  a.credentials = login_from_file(o.password_file, &endpoint::username, &endpoint::password);
  return a;
}

client::access_settings access_to_sentinels(const options& o) {
  client::access_settings a{o.sentinel_credentials, o.sentinel_credentials != nullptr,
                            o.sentinel_tls};
  if (a.tls.ca_file.empty()) a.tls.ca_file = o.tls.ca_file;
  if (a.tls.server_name.empty()) a.tls.server_name = o.tls.server_name;
  if (a.tls.certificate_file.empty()) {
    a.tls.certificate_file = o.tls.certificate_file;
    a.tls.key_file = o.tls.key_file;
  }
  a.tls.verify = a.tls.verify && o.tls.verify;
  a.tls.accept_announced_ip = a.tls.accept_announced_ip || o.tls.accept_announced_ip;
  if (o.sentinel_password_file.empty()) return a;
  a.credentials = login_from_file(o.sentinel_password_file, &endpoint::sentinel_username,
                                  &endpoint::sentinel_password);
  return a;
}

std::string read_password(const std::string& path) {
  std::string line;
  try {
    line = platform::uv::read_input_file(path, platform::uv::file_extent::first_line);
  } catch (const platform::uv::cannot_open& e) {
    throw unopened_file(about_file(path, "cannot be read: " + e.code().message()));
  } catch (const std::system_error& e) {
    reject_file(path, "cannot be read: " + e.code().message());
  }
  if (line.find_first_not_of("\r\n") == line.npos) reject_file(path, "is empty");
  line.resize(std::min(line.find('\n'), line.size()));
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty()) reject_file(path, "has a first line that is empty");
  if (line.size() > password_bytes_max) reject_file(path, "has a line of more than 4,096 bytes");
  return line;
}

}  // namespace redlock::detail
