// The query of a node URI: our own parameters, and those of other Redis clients. A parameter is
// skipped only if it cannot change the server, the keys, the user or the trusted certificates.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "api/config/uri.h"
#include "util/typed_text.h"

namespace redlock::detail {
namespace {

enum class parameter : std::uint8_t {
  database,
  durable,
  username,
  password,
  tls,
  verify,
  skip_verify,
  tls_setting,
  key_prefix,
  topology,
  tuning,
  unknown
};

// In lower case and without '_' or '-', since clients differ in just that.
constexpr std::pair<parameter, std::string_view> parameter_names[] = {
    {parameter::database, "db database"},
    {parameter::durable, "durable"},
    {parameter::username, "username user"},
    {parameter::password, "password pass"},
    {parameter::tls, "ssl tls"},
    {parameter::verify, "sslcertreqs sslcheckhostname verifypeer"},
    {parameter::skip_verify, "skipverify insecure"},
    {parameter::tls_setting, "sslcacerts sslcapath sslcadata sslcertfile sslkeyfile sni"},
    {parameter::key_prefix, "keyprefix prefix"},
    {parameter::topology, "addr mastername masterset sentinelmasterid"},
    {parameter::tuning,
     "protocol family clientname connectionname libname libversion libraryname libraryversion "
     "timeout sockettimeout socketconnecttimeout connecttimeout commandtimeout dialtimeout "
     "readtimeout writetimeout socketkeepalive keepalive nodelay healthcheckinterval "
     "retryontimeout retryonerror maxretries maxretriesperrequest minretrybackoff maxretrybackoff "
     "maxconnections poolfifo poolsize pooltimeout minidleconns maxidleconns maxactiveconns "
     "maxconcurrentdials connmaxidletime connmaxlifetime idletimeout maxconnage "
     "decoderesponses clientcache lazyconnect enablereadycheck enableofflinequeue"}};

bool is_one_of(const std::string& word, std::string_view words) {
  return word.find(' ') == word.npos &&
         (std::string(" ").append(words) + " ").find(" " + word + " ") != word.npos;
}

parameter parameter_named(std::string_view name) {
  std::string plain = util::lower_case(name);
  std::erase_if(plain, [](char c) { return c == '_' || c == '-'; });
  for (const auto& [kind, names] : parameter_names) {
    if (is_one_of(plain, names)) return kind;
  }
  return parameter::unknown;
}

struct assignment {
  parameter kind;
  std::string_view value;
};

std::vector<assignment> split_query(std::string_view query) {
  std::vector<assignment> all;
  while (!query.empty()) {
    const std::string_view one = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(one.size() + 1, query.size()));
    if (const std::size_t equals = one.find('='); equals != one.npos) {
      all.push_back({parameter_named(one.substr(0, equals)), one.substr(equals + 1)});
    } else if (!one.empty()) {
      all.push_back({parameter::unknown, {}});
    }
  }
  return all;
}

std::vector<assignment> assignments_in(std::string_view text) {
  const std::size_t mark = text.find('?');
  return split_query(mark == text.npos ? "" : text.substr(mark + 1));
}

bool boolean_value(std::string_view value, const std::string& name) {
  if (is_one_of(util::lower_case(value), "1 true yes on")) return true;
  if (is_one_of(util::lower_case(value), "0 false no off")) return false;
  reject_uri("the parameter " + name + " must be 1, 0, true or false");
}

void set_credential(std::string& field, std::string_view value, const std::string& what) {
  const std::string plain = percent_decode(value, what);
  if (!field.empty() && field != plain) reject_uri("it gives two different " + what + "s");
  field = plain;
}

void require_verification(bool verifies) {
  if (verifies) return;
  reject_uri(
      "a parameter cannot weaken TLS verification: trust the server's certificate with --tls-ca or "
      "tls_options::ca_file");
}

}  // namespace

void apply_parameters(endpoint& e, std::string_view query, std::optional<int> database) {
  bool expects_tls = false;
  for (const auto& [kind, value] : split_query(query)) {
    switch (kind) {
      case parameter::database:
        if (database && *database != database_number(value)) {
          reject_uri("it gives two different databases");
        }
        database = database_number(value);
        break;
      case parameter::durable:
        e.durable = boolean_value(value, "durable");
        break;
      case parameter::username:
        set_credential(e.username, value, "user name");
        break;
      case parameter::password:
        set_credential(e.password, value, "password");
        break;
      case parameter::tls:
        if (boolean_value(value, "ssl or tls")) {
          e.tls = true;
        } else if (e.tls) {
          reject_uri("it turns TLS both on and off");
        }
        break;
      case parameter::verify:
        require_verification(
            is_one_of(util::lower_case(value), "true yes required cert_required full"));
        expects_tls = true;
        break;
      case parameter::skip_verify:
        require_verification(!boolean_value(value, "skip_verify"));
        break;
      case parameter::tls_setting:
        reject_uri(
            "TLS files and names are not parameters: use --tls-ca, --tls-cert, --tls-key and "
            "--tls-name, or options::tls");
      case parameter::key_prefix:
        reject_uri("the key prefix is not a parameter: use --key-prefix or options::key_prefix");
      case parameter::topology:
        reject_uri("Sentinel and Cluster parameters are not supported: list independent masters");
      case parameter::tuning:
        break;
      case parameter::unknown:  // its name may be the rest of a password
        reject_uri(
            "unknown parameter: use db=N, durable=1, username=, password= or tls=1, and "
            "percent-encode '&' in a value as %26");
    }
  }
  if (expects_tls && !e.tls) reject_uri("a parameter asks for TLS verification: use rediss://");
  e.database = database.value_or(0);
}

bool has_known_parameter(std::string_view text) {
  return std::ranges::any_of(assignments_in(text),
                             [](const assignment& a) { return a.kind != parameter::unknown; });
}

bool has_password_parameter(std::string_view text) {
  return std::ranges::any_of(assignments_in(text),
                             [](const assignment& a) { return a.kind == parameter::password; });
}

}  // namespace redlock::detail
