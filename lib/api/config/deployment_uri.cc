// The foreign URIs are not accepted, because clients differ in whose credentials they state.

#include "api/config/deployment_uri.h"

#include <algorithm>
#include <utility>

#include "api/config/uri.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock::detail {
namespace {

void add_addresses(endpoint& to, const endpoint& from) {
  std::vector<server_address> all{{from.host, from.port}};
  all.insert(all.end(), from.more_addresses.begin(), from.more_addresses.end());
  for (const server_address& at : all) {
    if (at != server_address{to.host, to.port} && std::ranges::count(to.more_addresses, at) == 0) {
      to.more_addresses.push_back(at);
    }
  }
}

// Translates the query's parameters to ours. Sets `kind` if a parameter shows the topology.
std::string translate_query(std::string_view query, topology& kind) {
  std::string ours;
  while (!query.empty()) {
    std::string_view value = util::take_word(query, '&');
    const std::string name = util::lower_case(util::take_word(value, '='));
    parameter meaning = parameter_named(name);
    if (meaning == parameter::topology && name.ends_with("sentinel") && !boolean_in(value)) {
      meaning = parameter::master;
    }
    const bool is_about_servers = meaning == parameter::address || meaning == parameter::topology;
    if (meaning == parameter::master || (is_about_servers && name.contains("sentinel"))) {
      kind = topology::sentinel;
    } else if (kind == topology::standalone &&
               (meaning == parameter::address || meaning == parameter::votes ||
                (meaning == parameter::topology && name.ends_with("cluster")))) {
      kind = topology::cluster;
    }
    if (meaning == parameter::address || name == "sentinels") {
      while (!value.empty()) ours.append("&addr=").append(util::take_word(value, ','));
    } else if (meaning != parameter::topology) {
      ours.append("&").append(meaning == parameter::master ? "master" : name);
      ours.append("=").append(value);
    }
  }
  return ours;
}

// Returns the equivalent endpoint. Throws lock_error if the text is not a URI of another client.
endpoint translate(std::string_view uri) {
  const std::string scheme = util::lower_case(scheme_prefix(uri));
  if (!is_one_of(scheme, "redis:// rediss:// valkey:// valkeys:// sentinel:// sentinels://")) {
    reject_uri("unknown scheme");
  }
  uri.remove_prefix(scheme.size());
  topology kind = scheme.starts_with("sentinel") ? topology::sentinel : topology::standalone;
  const bool has_two_logins = has_password_parameter(uri) && uri.find('@') < uri.find('?');
  std::string_view address = util::take_word(uri, '?');
  const std::string query = translate_query(uri, kind);
  if (kind == topology::standalone) reject_uri("no deployment");
  std::string ours = scheme.ends_with("s://") && scheme != "redis://" ? "rediss" : "redis";
  ours += kind == topology::sentinel ? "+sentinel://" : "+cluster://";
  // With a password parameter, go-redis takes the login before the '@' for that of the Sentinels.
  const bool has_sentinel_login =
      has_two_logins && kind == topology::sentinel && !query.contains("sentinel_password=");
  if (has_sentinel_login) address.remove_prefix(address.rfind('@') + 1);
  endpoint e = parse_incomplete_uri(ours.append(address).append("?").append(query));
  if (has_sentinel_login) e.sentinel_password = "set";
  return e;
}

}  // namespace

std::string joined_uri(const std::vector<endpoint>& nodes, topology kind) {
  const auto fits = [&](const endpoint& e) {
    return e.unix_path.empty() && (e.topology == topology::standalone || e.topology == kind);
  };
  if (nodes.size() < 2 || !std::ranges::all_of(nodes, fits)) return {};
  endpoint all = nodes.front();
  all.topology = kind;
  all.votes = 0;
  all.durable = false;
  for (const endpoint& e : nodes) {
    if (!e.master_name.empty() && e.master_name != all.master_name) return {};
    add_addresses(all, e);
  }
  return masked_uri(all);
}

void reject_foreign_deployment(std::string_view text) {
  endpoint all;
  try {
    const bool is_list = util::lower_case(scheme_prefix(text)).starts_with("sentinel");
    all = translate(is_list ? util::take_word(text, ';') : std::exchange(text, {}));
    while (!text.empty() && all.more_addresses.size() < nodes_max) {
      add_addresses(all, translate(util::trim_blanks(util::take_word(text, ';'))));
    }
  } catch (const lock_error&) {
    return;
  }
  if (all.password.empty()) all.password = std::exchange(all.username, {});  // as Lettuce reads it
  reject_uri(std::string("this is another client's URI of a ") +
             (all.topology == topology::sentinel ? "Sentinel group" : "Cluster") + ": write " +
             masked_uri(all));
}

}  // namespace redlock::detail
