// Advice is an order only if the evidence singles out the cause. Otherwise it names at most three
// likely causes, the likeliest first.
//
// No advice may give a lock a second holder if its guess is wrong. So none promotes a server, lets
// a cut-off one write again, or names another server in one client's list.

#include "api/messages/trouble_table.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace redlock::detail {
namespace {

enum class contact_kind : std::uint8_t { any, with_tls, sentinel };

// A row with an `error` or a `contact` is a special case, and has only full advice. It precedes the
// general row of its kind.
struct trouble_row {
  node_trouble kind;
  std::string_view error = {};  // A part of the evidence.
  contact_kind contact = contact_kind::any;
  std::string_view brief = {};
  bool needs_doctor = false;
  std::string_view full = {};  // Empty if it is the same as `brief`.

  [[nodiscard]] bool fits(const trouble_evidence& seen) const noexcept {
    return seen.error.contains(error) && (contact != contact_kind::with_tls || seen.has_tls) &&
           (contact != contact_kind::sentinel || seen.is_sentinel);
  }
};

constexpr std::string_view other_name_causes =
    "likely causes: a certificate for another name of this server (--tls-name), an address that "
    "leads to another server";

constexpr auto trouble_rows = [] {
  using enum node_trouble;
  using enum contact_kind;
  return std::to_array<trouble_row>({
      // A port without TLS waits in silence for the rest of a command, and one with TLS hangs up.
      {.kind = silent,
       .contact = with_tls,
       .full =
           "likely causes: a frozen or busy server, a proxy or the network, a port without TLS"},
      {.kind = silent,
       .brief = "likely causes: a frozen or busy server, the network, a proxy",
       .full = "likely causes: a frozen or busy server, a proxy or the network, too short a "
               "--connect-timeout"},
      {.kind = closed,
       .contact = with_tls,
       .full = "likely causes: a proxy without a backend, a missing --tls-cert"},
      {.kind = closed,
       .brief = "likely causes: a restart, a proxy, CLIENT KILL",
       .full = "likely causes: a proxy without a backend, a port that needs TLS (rediss)"},
      {.kind = hangs_up,
       .brief = "likely causes: a proxy without a backend, a port that needs TLS (rediss)"},
      {.kind = not_redis, .brief = "likely causes: another service's port, a proxy in HTTP mode"},
      {.kind = no_descriptor,
       .brief = "close files in this process, or raise its `ulimit -n`",
       .full = "raise this process's limit of open files: ulimit -n"},
      {.kind = no_thread, .brief = "end threads in this process, or raise its limit of threads"},
      {.kind = slow_files,
       .brief = "likely causes: an overloaded client, a slow file system",
       .full = "likely causes: an overloaded machine, a slow file system"},
      {.kind = host_name, .brief = "likely causes: a wrong host name, a DNS outage"},

      {.kind = tls,
       .error = " alert ",
       .full = "compare its tls-protocols and tls-ciphers with those of this machine"},
      {.kind = tls,
       .brief = "correct the URI's scheme or the TLS settings",
       .full = "write redis, not rediss, or name the server's tls-port"},
      {.kind = certificate,
       .error = " alert ",
       .full = "give a certificate that its CA has signed, with --tls-cert and --tls-key"},
      {.kind = certificate,
       .error = "certificate has expired",
       .full = "renew the server's certificate"},
      {.kind = certificate, .error = "name mismatch", .full = other_name_causes},
      {.kind = certificate, .error = "address mismatch", .full = other_name_causes},
      {.kind = certificate,
       .brief = "correct the certificates or TLS options",
       .full = "give the CA of its certificate with --tls-ca, and check the other --tls options"},

      {.kind = no_credentials,
       .brief = "repair this client's password file or callback",
       .full = "make the password file readable, with the password in line 1"},
      {.kind = login,
       .contact = sentinel,
       .full =
           "check sentinel_username and sentinel_password in the URI, or --sentinel-password-file"},
      {.kind = login,
       .brief = "correct the login",
       .full = "check the user name in the URI, as in redis://USER@HOST, and that user's password, "
               "in the URI or --password-file; leave both out for a server without a login"},
      {.kind = permission,
       .error = "'ping' command",
       .full = "{0} ACL SETUSER {1} +ping  # save it too"},
      {.kind = permission,
       .error = "'select' command",
       .full = "{0} ACL SETUSER {1} +select  # save it too"},
      {.kind = permission,
       .brief = "complete the user's ACL",
       .needs_doctor = true,
       .full = "allow user {1} what this shows as denied: {0} ACL LOG"},
      {.kind = protected_mode,
       .brief = "set a password on the server and in all its clients",
       .full = "give the server a password or a user, and put it into the URI; its other clients "
               "then need a login too. Protected mode admits only local clients"},

      {.kind = wrong_uri,
       .error = "DB index",
       .full = "likely causes: a wrong database in the URI, a wrong address; see {0} CONFIG GET "
               "databases"},
      {.kind = wrong_uri,
       .error = "not allowed in cluster mode",
       .full = stray_cluster_node_causes},
      {.kind = wrong_uri, .brief = "likely cause: a wrong URI"},
      {.kind = too_old,
       .brief = "upgrade the server",
       .full = "upgrade it to Redis 6.2, Valkey 7.2, or later"},
      {.kind = missing_command,
       .error = "SENTINEL",
       .full = "it is no Sentinel; likely causes: a wrong port, a wrong scheme"},
      {.kind = missing_command,
       .error = "PROXY",
       .full = "turn off the PROXY protocol (send-proxy) in the proxy before it"},
      {.kind = missing_command,
       .brief = "likely causes: rename-command, a proxy",
       .needs_doctor = true,
       .full = "likely causes: rename-command, a proxy, another kind of server"},
      {.kind = evicts, .brief = "give the locks a server of their own, with noeviction"},

      {.kind = max_clients,
       .brief = "close idle connections or raise maxclients",
       .full = "raise maxclients and the limit of open files, or close idle connections; doctor "
               "itself takes several"},
      {.kind = loading,
       .brief = "wait",
       .full = "wait until it has loaded its data, and do not restart it: {0} INFO persistence"},
      {.kind = busy_script,
       .error = "FUNCTION KILL",
       .full = "wait for the function; if its owner agrees and it has not written, end it with {0} "
               "FUNCTION KILL"},
      {.kind = busy_script,
       .brief = "wait for the script, or have its owner end it",
       .full = "wait for the script; if its owner agrees and it has not written, end it with {0} "
               "SCRIPT KILL"},
      {.kind = memory,
       .brief = "free memory or raise maxmemory",
       .full = "free memory or raise maxmemory, but neither flush it nor let it evict"},
      {.kind = persistence,
       .brief = "repair the server's persistence",
       .full = "repair its persistence; its log has the failed write"},
      {.kind = replicas, .brief = "restore the replicas", .full = "restore its replicas"},
      {.kind = fence_counter, .brief = "set that key to the highest fence in use"},

      {.kind = cluster_down,
       .brief = "likely causes: a slot without a running master, a partition",
       .full =
           "likely causes: a slot without a running master, a partition; see {0} CLUSTER NODES"},
      {.kind = slot_moves,
       .error = "non local key",
       .full = "likely causes: an open migration, a fault of Valkey 9.1.0 that a restart ends"},
      {.kind = slot_moves,
       .brief = "likely causes: a slot migration, a failover",
       .full = "likely causes: an open migration, a failover; see {0} CLUSTER NODES"},
      {.kind = paused,
       .brief = "likely causes: a failover, CLIENT PAUSE WRITE",
       .full = "likely causes: a failover, a forgotten CLIENT PAUSE, the network"},
      {.kind = failover, .brief = "likely cause: a failover or restart", .needs_doctor = true},
      {.kind = unseen_master,
       .brief = "likely causes: Sentinels that cannot log in (auth-pass), the network"},

      {.kind = unknown,
       .error = "MASTERDOWN ",
       .full =
           "it is a replica that has lost its master; likely causes: a failover, a wrong address"},
      {.kind = unknown,
       .error = "cluster support disabled",
       .full = "likely causes: redis+cluster:// in place of redis://, a wrong address"},
      {.kind = unknown,
       .error = "No such master",
       .full = "likely causes: a wrong master= in the URI, a lost SENTINEL MONITOR; see {0} "
               "SENTINEL MASTERS"},
      {.kind = unknown,
       .error = "Connection refused",
       .full =
           "likely causes: a stopped server or proxy, another port or bind address, a firewall"},
      {.kind = unknown,
       .error = "No such file",
       .full = "likely causes: a stopped server, another unixsocket"},
      {.kind = unknown,
       .error = "Permission denied",
       .full = "likely causes: the socket's mode (unixsocketperm), a firewall"},
      {.kind = unknown,
       .error = "No route to host",
       .full = "likely causes: a stopped machine, a firewall"},
      {.kind = unknown,
       .error = "Network is unreachable",
       .full = "likely causes: this machine's network, a wrong address"},
  });
}();

trouble_row find_row(node_trouble kind, const trouble_evidence& seen) {
  const auto* const found = std::ranges::find_if(
      trouble_rows, [&](const trouble_row& row) { return row.kind == kind && row.fits(seen); });
  return found != trouble_rows.end() ? *found : trouble_row{.kind = kind, .needs_doctor = true};
}

}  // namespace

advice brief_advice(node_trouble kind) {
  const trouble_row row = find_row(kind, {});
  const bool is_order = !row.brief.empty() && !row.brief.starts_with("likely cause");
  return {std::string(row.brief), is_order, row.needs_doctor};
}

std::string_view full_advice(node_trouble kind, const trouble_evidence& seen) {
  const trouble_row row = find_row(kind, seen);
  return row.full.empty() ? row.brief : row.full;
}

}  // namespace redlock::detail
