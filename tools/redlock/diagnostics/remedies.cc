// The library tells the kind of a trouble. Within a kind, a fix may depend on the words of the
// server, of the operating system or of OpenSSL. It is an order only if those single out the cause;
// otherwise it names at most three likely causes, the likeliest first.
//
// No fix may give a lock a second holder if its guess is wrong. So none promotes a server, lets a
// cut-off one write again, or names another server in one client's list.

#include "diagnostics/remedies.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr std::string_view name_fix =
    "likely causes: a certificate for another name of this server (--tls-name), an address that "
    "leads to another server";

// In `fix`, {0} is the redis-cli command, and {1} the user. The first match counts.
struct known_error {
  node_trouble kind;
  std::string_view part;
  std::string_view fix;
};

constexpr auto known_errors = [] {
  using enum node_trouble;
  return std::to_array<known_error>({
      {protected_mode, "",
       "give the server a password or a user, and put it into the URI; its other clients then need "
       "a login too. Protected mode admits only "
       "local clients"},
      {max_clients, "",
       "raise maxclients and the limit of open files, or close idle connections; doctor itself "
       "takes several"},
      {loading, "",
       "wait until it has loaded its data, and do not restart it: {0} INFO persistence"},
      {busy_script, "FUNCTION KILL",
       "wait for the function; if its owner agrees and it has not written, end it with {0} "
       "FUNCTION KILL"},
      {busy_script, "",
       "wait for the script; if its owner agrees and it has not written, end it with {0} SCRIPT "
       "KILL"},
      {memory, "", "free memory or raise maxmemory, but neither flush it nor let it evict"},
      {persistence, "", "repair its persistence; its log has the failed write"},
      {replicas, "", "restore its replicas"},
      {cluster_down, "",
       "likely causes: a slot without a running master, a partition; see {0} CLUSTER NODES"},
      {slot_moves, "non local key",
       "likely causes: an open migration, a fault of Valkey 9.1.0 that a restart ends"},
      {slot_moves, "", "likely causes: an open migration, a failover; see {0} CLUSTER NODES"},
      {paused, "", "likely causes: a failover, a forgotten CLIENT PAUSE, the network"},
      {permission, "'ping' command", "{0} ACL SETUSER {1} +ping  # save it too"},
      {permission, "'select' command", "{0} ACL SETUSER {1} +select  # save it too"},
      {permission, "", "allow user {1} what this shows as denied: {0} ACL LOG"},
      {wrong_uri, "DB index",
       "likely causes: a wrong database in the URI, a wrong address; see {0} CONFIG GET databases"},
      {wrong_uri, "not allowed in cluster mode", stray_cluster_node_causes},
      {missing_command, "SENTINEL",
       "it is no Sentinel; likely causes: a wrong port, a wrong scheme"},
      {missing_command, "PROXY", "turn off the PROXY protocol (send-proxy) in the proxy before it"},
      {missing_command, "", "likely causes: rename-command, a proxy, another kind of server"},
      {not_redis, "", "likely causes: another service's port, a proxy in HTTP mode"},
      {no_descriptor, "", "raise this process's limit of open files: ulimit -n"},
      {too_old, "", "upgrade it to Redis 6.2, Valkey 7.2, or later"},
      {login, "",
       "check the user name in the URI, as in redis://USER@HOST, and that user's password, in the "
       "URI or --password-file; leave both out for a server without a login"},
      {no_credentials, "", "make the password file readable, with the password in line 1"},
      {slow_files, "", "likely causes: an overloaded machine, a slow file system"},
      {host_name, "", "likely causes: a wrong host name, a DNS outage"},
      {certificate, " alert ",
       "give a certificate that its CA has signed, with --tls-cert and --tls-key"},
      {certificate, "certificate has expired", "renew the server's certificate"},
      {certificate, "name mismatch", name_fix},
      {certificate, "address mismatch", name_fix},
      {certificate, "",
       "give the CA of its certificate with --tls-ca, and check the other --tls options"},
      {tls, " alert ", "compare its tls-protocols and tls-ciphers with those of this machine"},
      {tls, "", "write redis, not rediss, or name the server's tls-port"},
      {unknown, "MASTERDOWN ",
       "it is a replica that has lost its master; likely causes: a failover, a wrong address"},
      {unknown, "cluster support disabled",
       "likely causes: redis+cluster:// in place of redis://, a wrong address"},
      {unknown, "No such master",
       "likely causes: a wrong master= in the URI, a lost SENTINEL MONITOR; see {0} SENTINEL "
       "MASTERS"},
      {unknown, "Connection refused",
       "likely causes: a stopped server or proxy, another port or bind address, a firewall"},
      {unknown, "No such file", "likely causes: a stopped server, another unixsocket"},
      {unknown, "Permission denied",
       "likely causes: the socket's mode (unixsocketperm), a firewall"},
      {unknown, "No route to host", "likely causes: a stopped machine, a firewall"},
      {unknown, "Network is unreachable", "likely causes: this machine's network, a wrong address"},
  });
}();

}  // namespace

bool is_refusal(node_trouble kind) noexcept {
  using enum node_trouble;
  return kind == login || kind == certificate || kind == protected_mode || kind == too_old;
}

std::string redis_cli_for(const endpoint& e) {
  const std::string where = e.unix_path.empty()
                                ? fmt::format("-h {} -p {}", shell_word(e.host), e.port)
                                : "-s " + shell_word(e.unix_path);
  const bool has_password = e.username.empty() && !e.password.empty();
  return fmt::format("redis-cli {}{}{}", where, e.tls ? " --tls" : "",
                     has_password ? " --askpass" : "");
}

std::string config_fix(const std::string& client, const std::string& setting) {
  return client + " CONFIG SET " + setting + "  # save it in the configuration file too";
}

std::string acl_fix(const std::string& client, const std::string& user, const std::string& rules,
                    bool is_sentinel) {
  return fmt::format("{} ACL SETUSER {}{}  # save it too: {}", client, shell_word(user), rules,
                     is_sentinel ? "SENTINEL FLUSHCONFIG" : "ACL SAVE or CONFIG REWRITE");
}

// A server that has evicted keys is full, so the command would make its writes fail at once.
std::string eviction_fix(const std::string& client, bool has_evicted) {
  std::string fix =
      "give the locks a server of their own, since noeviction makes a full cache or queue refuse "
      "its writes; see docs/your-redis.md";
  if (!has_evicted) {
    fix += ". Only if this server has nothing but locks: " +
           config_fix(client, "maxmemory-policy noeviction");
  }
  return fix;
}

std::string fix_for(node_trouble kind, std::string_view error, const contact& to) {
  if (kind == node_trouble::login && to.is_sentinel) {
    return "check sentinel_username and sentinel_password in the URI, or --sentinel-password-file";
  }
  // A port without TLS waits in silence for the rest of a command, and one with TLS just hangs up.
  if (kind == node_trouble::silent) {
    return fmt::format("likely causes: a frozen or busy server, a proxy or the network, {}",
                       to.has_tls ? "a port without TLS" : "too short a --connect-timeout");
  }
  if (kind == node_trouble::closed) {
    return fmt::format("likely causes: a proxy without a backend, {}",
                       to.has_tls ? "a missing --tls-cert" : "a port that needs TLS (rediss)");
  }
  const auto* const known = std::ranges::find_if(
      known_errors, [&](const known_error& k) { return k.kind == kind && error.contains(k.part); });
  if (known == known_errors.end())
    return "the cause is not known; compare with " + to.client + " PING";
  return fmt::format(fmt::runtime(known->fix), to.client,
                     to.user.empty() ? "default" : shell_word(to.user));
}

}  // namespace redlock::tool
