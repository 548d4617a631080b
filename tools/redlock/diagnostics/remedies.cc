// Most errors have no code of their own, so they are recognised by their text.

#include "diagnostics/remedies.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "output/text.h"

namespace redlock::tool {
namespace {

// In `remedy`, {0} is the redis-cli command, and {1} the user. The first match of a table counts.
struct known_error {
  std::string_view part;
  std::string_view remedy;
};

constexpr std::array server_errors{
    known_error{"protected mode",
                "give the server a password or a user, and put it into the URI; protected mode "
                "admits only local clients"},
    known_error{"max number of clients",
                "raise maxclients and the limit of open files, or stop the program that holds the "
                "connections"},
    known_error{"LOADING ",
                "wait until it has loaded its data, and do not restart it: {0} INFO persistence"},
    known_error{"FUNCTION KILL",
                "end the function with {0} FUNCTION KILL; if it has written, wait for its end"},
    known_error{"BUSY ",
                "end the script with {0} SCRIPT KILL; if it has written, wait for its end"},
    known_error{"OOM ", "free memory or raise maxmemory, but keep noeviction"},
    known_error{"MISCONF ", "repair its disk; its log has the failed write"},
    known_error{"NOREPLICAS ", "restore its replicas, or lower min-replicas-to-write"},
    known_error{"MASTERDOWN ",
                "it is a replica that has lost its master: restore that, or in a plain URI name an "
                "independent master"},
    known_error{"CLUSTERDOWN ", "give every slot a running master: {0} CLUSTER NODES"},
    known_error{"'ping' command", "{0} ACL SETUSER {1} +ping  # save it too"},
    known_error{"'select' command", "{0} ACL SETUSER {1} +select  # save it too"},
    known_error{"DB index is out of range",
                "name a database that exists: {0} CONFIG GET databases"},
    known_error{"not allowed in cluster mode",
                "name the cluster as redis+cluster://HOST:PORT?votes=3, without a database"},
    known_error{"cluster support disabled",
                "write redis:// for a standalone server, or list a node of the cluster"},
    known_error{"No such master", "check master= in the URI: {0} SENTINEL MASTERS"},
    known_error{"unknown command 'SENTINEL'", "it is no Sentinel: list the Sentinels' ports"},
    known_error{"unknown command `SENTINEL`", "it is no Sentinel: list the Sentinels' ports"},
    known_error{"unknown command",
                "remove its rename-command, or use Redis or Valkey without a proxy"},
    known_error{"Unknown Redis command",
                "remove its rename-command, or use Redis 6.2 or later without a proxy"},
    known_error{"CLIENT PAUSE",
                "wait for the failover or the tool that has paused it, or run {0} CLIENT UNPAUSE"}};

constexpr std::array login_errors{
    known_error{"older than Redis 6", "upgrade it to Redis 6.2, Valkey 7.2, or later"},
    known_error{"NOAUTH", "give the password, in the URI or with --password-file"},
    known_error{"the server has none",
                "restore the server's requirepass, or remove the password from the URI"},
    known_error{"WRONGPASS",
                "correct the password, or create and enable the user if this shows it missing or "
                "off: {0} ACL GETUSER {1}"}};

constexpr std::array network_errors{
    known_error{"cannot resolve", "correct the host name, or repair its DNS record"},
    known_error{"Connection refused",
                "start the server; if it runs, compare its port and bind address with the URI"},
    known_error{"cannot connect: No such file",
                "start the server; if it runs, compare its unixsocket with the URI"},
    known_error{"cannot connect: Permission denied",
                "give this account access to the socket (unixsocketperm), or open the firewall"},
    known_error{"No route to host", "start its machine, or repair the route and the firewall"},
    known_error{"Network is unreachable", "repair this machine's network or routes"},
    known_error{"no credentials", "make the password file readable, with the password in line 1"},
    known_error{"wants another client certificate",
                "give a certificate that its CA has signed, with --tls-cert and --tls-key"},
    known_error{"certificate has expired", "renew the server's certificate"},
    known_error{"mismatch, expected",
                "give --tls-name, or name the server as its certificate does, if that name leads "
                "to no other server"},
    known_error{"certificate is refused", "give the CA of its certificate with --tls-ca"},
    known_error{"does not speak it", "write redis, not rediss, or name the server's tls-port"}};

bool mentions(std::string_view error, std::string_view part) {
  return error.find(part) != error.npos;
}

std::string look_up(std::span<const known_error> table, std::string_view error, const contact& to) {
  const auto known =
      std::ranges::find_if(table, [&](const known_error& k) { return mentions(error, k.part); });
  if (known == table.end()) return {};
  return fmt::format(fmt::runtime(known->remedy), to.client,
                     to.user.empty() ? "default" : shell_word(to.user));
}

std::string remedy_for_login(std::string_view error, const contact& to) {
  if (to.is_sentinel) {
    return "check sentinel_username and sentinel_password in the URI, or --sentinel-password-file";
  }
  const std::string known = look_up(login_errors, error, to);
  return known.empty() ? "check the user name and the password" : known;
}

// A port without TLS waits in silence for the rest of a command, and one with TLS just hangs up.
std::string remedy_for_silence(std::string_view error, const contact& to) {
  if (mentions(error, "in time")) {
    return fmt::format(
        "{}look for a stopped machine or process, a long command, or a firewall; for a distant "
        "server, raise --connect-timeout",
        to.has_tls ? "if this is not its tls-port, write redis, not rediss; otherwise " : "");
  }
  if (mentions(error, "closed the connection") || mentions(error, "reset by") ||
      mentions(error, "Broken pipe")) {
    return fmt::format("{}; otherwise see its log, and any proxy",
                       to.has_tls ? "if it requires a client certificate, give --tls-cert"
                                  : "if this is its tls-port, write rediss, not redis");
  }
  return "see whether it runs, and can be reached from here: " + to.client + " PING";
}

}  // namespace

std::string remedy_for_reply(std::string_view error, const contact& to) {
  return look_up(server_errors, error, to);
}

std::string remedy_for_connection(std::string_view error, detail::connect_cause cause,
                                  const contact& to) {
  // These come first, since they also answer a login.
  if (std::string known = remedy_for_reply(error, to); !known.empty()) return known;
  if (cause == detail::connect_cause::login) return remedy_for_login(error, to);
  if (std::string known = look_up(network_errors, error, to); !known.empty()) return known;
  if (cause == detail::connect_cause::certificate) {
    return "check its certificate, and the --tls options";
  }
  return remedy_for_silence(error, to);
}

}  // namespace redlock::tool
