#include "arguments/command_options.h"

#include <fmt/format.h>

#include <cstdlib>
#include <stdexcept>

#include "arguments/duration.h"
#include "arguments/node_list.h"
#include "util/text.h"

namespace redlock::tool {

using std::chrono::nanoseconds;

namespace {

void add_text(subcommand& app, const char* name, const char* type, std::string& to,
              const char* about) {
  app.add_value(
      name, type, [&to](const std::string& s) { to = s; }, about);
}

void add_limit(subcommand& app, const char* name, nanoseconds& to, const char* about,
               const char* trap) {
  app.add_value(
      name, "DURATION",
      [&to](const std::string& s) { to = s == "forever" ? wait_forever : parse_duration(s); },
      fmt::format("{}, or 'forever'{}{} (default 0)", about, *trap != '\0' ? "; " : "", trap));
}

double parse_drift_factor(const std::string& s) {
  char* end = nullptr;
  const double factor = std::strtod(s.c_str(), &end);
  if (!s.empty() && *end == '\0' && factor >= 0 && factor <= 0.5) return factor;
  throw std::invalid_argument(fmt::format("'{}' is not a number from 0 to 0.5, such as 0.2", s));
}

void add_client_options(subcommand& app, options& o) {
  // Enough for nodes 300 ms away. An acquire may take three round trips (a fence that is raised,
  // permits that are taken), and a connection six (TCP, TLS, the set-up).
  o.node_timeout = std::chrono::seconds{1};
  o.connect_timeout = std::chrono::seconds{3};
  add_duration(
      app, "--node-timeout", o.node_timeout,
      "Reply timeout, capped at half the TTL; too short a one loses the quorum under load");
  add_duration(app, "--connect-timeout", o.connect_timeout, "Connection timeout, including TLS");
  app.add_value(
      "--drift-factor", "FACTOR",
      [&o](const std::string& s) { o.drift_factor = parse_drift_factor(s); },
      fmt::format(
          "How much faster any clock may run than another; set it on all clients (default {})",
          o.drift_factor));
  app.add_value(
      "--key-prefix", "TEXT", [&o](const std::string& s) { o.key_prefix = s; },
      fmt::format("Prefix of lock keys; must match on all clients (default {})", o.key_prefix));
  app.add_value(
      "--client-name", "NAME", [&o](const std::string& s) { o.client_name = s; },
      "Name shown as the holder and in CLIENT LIST (default host:pid)");
  app.add_flag_callback(
      "--no-batching", [&o] { o.batching = false; },
      "Send one script call for each lock; for proxies that route keys by prefix");
}

void add_quorum(subcommand& app, options& o) {
  app.add_value(
      "--quorum", "N", [&o](const std::string& s) { o.quorum = parse_number(s, nodes_max); },
      "Votes needed (default and minimum: a majority)");
}

void add_node_options(subcommand& app, options& o) {
  app.add_list("--node", "URI",
               fmt::format("Node as redis[s]://[user:password@]host[:port][/db], "
                           "redis[s]+sentinel://..., redis[s]+cluster://..., or a list; "
                           "repeatable. All clients must list the same nodes (default: {})",
                           nodes_variable));
  add_text(app, "--password-file", "FILE", o.password_file,
           "Read the password from the first line of FILE, unless the URI has one");
}

void add_tls_options(subcommand& app, options& o) {
  app.heading("TLS options");
  add_text(app, "--tls-ca", "FILE", o.tls.ca_file,
           "Trusted CA or server certificates (default: the system trust store)");
  add_text(app, "--tls-cert", "FILE", o.tls.certificate_file, "Client certificate");
  add_text(app, "--tls-key", "FILE", o.tls.key_file,
           "Client private key (default: read from --tls-cert)");
  add_text(app, "--tls-name", "NAME", o.tls.server_name,
           "Expected name in server certificates (default: a host in the URI)");
  app.add_flag("--tls-accept-announced-ip", o.tls.accept_announced_ip,
               "Also accept a certificate for the IP address that Sentinels or a cluster announce; "
               "a service that inherits that address gets the password");
  app.heading("Sentinel options");
  add_text(app, "--sentinel-password-file", "FILE", o.sentinel_password_file,
           "Like --password-file, for Sentinels, which never get the masters' password");
  add_text(app, "--sentinel-tls-ca", "FILE", o.sentinel_tls.ca_file,
           "Replaces --tls-ca for Sentinels");
  add_text(app, "--sentinel-tls-cert", "FILE", o.sentinel_tls.certificate_file,
           "Replaces --tls-cert for Sentinels");
  add_text(app, "--sentinel-tls-key", "FILE", o.sentinel_tls.key_file,
           "The key of --sentinel-tls-cert");
  add_text(app, "--sentinel-tls-name", "NAME", o.sentinel_tls.server_name,
           "Replaces --tls-name for Sentinels");
}

}  // namespace

void add_duration(subcommand& app, const std::string& name, nanoseconds& to, const char* about) {
  app.add_value(
      name, "DURATION", [&to](const std::string& s) { to = parse_duration(s); },
      fmt::format("{} (default {})", about, to_text(to)));
}

unsigned parse_number(const std::string& s, unsigned most) {
  const unsigned n = util::number_in<unsigned>(s).value_or(0);
  if (n < 1 || n > most) {
    throw std::invalid_argument(fmt::format("'{}' is not a number from 1 to {}", s, most));
  }
  return n;
}

void add_ttl(subcommand& app, nanoseconds& ttl) {
  add_duration(app, "--ttl", ttl, "Expiry of the lock unless renewed, at most --max-ttl");
}

void add_max_ttl(subcommand& app, options& o) {
  add_duration(app, "--max-ttl", o.max_ttl,
               "Longest allowed TTL; a value above 1m lengthens the guards, and must be set on "
               "every client");
}

void add_guards(subcommand& app, options& o) {
  app.add_flag_callback(
      "--no-restart-guard", [&o] { o.restart_guard = false; },
      "Let a node vote right after a restart or failover, which can give a lock two holders");
  app.add_flag_callback(
      "--no-clock-guard", [&o] { o.clock_guard = false; },
      "Let a node vote right after its clock jumped forward, which can give a lock two holders");
}

void add_wait(subcommand& app, nanoseconds& to, const char* about, const char* trap) {
  add_limit(app, "--wait", to, about, trap);
}

void add_wait_for_quorum(subcommand& app, nanoseconds& to, const char* trap) {
  add_limit(app, "--wait-for-quorum", to, "Time to wait out guards and outages, but no holder",
            trap);
}

void add_policy(subcommand& app, retry_policy& to) {
  app.add_value(
      "--policy", "NAME",
      [&to](const std::string& s) {
        if (s == "fixed") {
          to = retry_policy::fixed;
        } else if (s == "exponential") {
          to = retry_policy::exponential;
        } else if (s == "hybrid") {
          to = retry_policy::hybrid;
        } else if (s == "spin") {
          to = retry_policy::spin;
        } else {
          throw std::invalid_argument(
              fmt::format("'{}' is not fixed, exponential, hybrid or spin", s));
        }
      },
      "Retry policy: fixed, exponential, hybrid, or spin, which gives up after 200ms whatever "
      "--wait says (default hybrid)");
}

void add_label(subcommand& app, std::string& to) {
  add_text(app, "--label", "TEXT", to,
           "Show TEXT as the holder or waiter instead of host:pid, so include those in it");
}

void add_json(subcommand& app, bool& to) { app.add_flag("--json", to, "Print JSON"); }

void add_resources(subcommand& app, const char* about) {
  app.add_list("--resource", "NAME", about);
}

void add_connection_options(subcommand& app, options& o, quorum_option quorum) {
  app.heading("Connection options");
  add_node_options(app, o);
  add_client_options(app, o);
  if (quorum == quorum_option::present) add_quorum(app, o);
  add_tls_options(app, o);
  app.heading(subcommand::own_options);
}

}  // namespace redlock::tool
