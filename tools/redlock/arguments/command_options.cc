// How each option is read. Through callbacks, because CLI11 itself gives a meaning to values like
// [a,b] and {}.

#include "arguments/command_options.h"

#include <fmt/format.h>

#include <charconv>
#include <stdexcept>
#include <utility>

#include "arguments/duration.h"
#include "arguments/node_list.h"

namespace redlock::tool {

using std::chrono::nanoseconds;

namespace {

void add_limit(CLI::App& app, const char* name, nanoseconds& to, const char* about) {
  add_value(
      app, name,
      [&to](const std::string& s) { to = s == "forever" ? wait_forever : parse_duration(s); },
      fmt::format("{}, or 'forever' (default 0)", about))
      ->type_name("DURATION");
}

}  // namespace

CLI::Option* add_value(CLI::App& app, const std::string& name, take_value take,
                       const std::string& about) {
  auto* option = app.add_option(
      name,
      [name, take](const CLI::results_t& values) {
        try {
          for (const auto& value : values) take(value);
        } catch (const std::invalid_argument& e) {
          throw CLI::ValidationError(name, e.what());
        }
        return true;
      },
      about);
  return option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
}

CLI::Option* add_values(CLI::App& app, const std::string& name, take_value take,
                        const std::string& about) {
  return add_value(app, name, std::move(take), about)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->expected(-1)
      ->allow_extra_args(false);
}

void add_duration(CLI::App& app, const std::string& name, nanoseconds& to, const char* about) {
  add_value(
      app, name, [&to](const std::string& s) { to = parse_duration(s); },
      fmt::format("{} (default {})", about, to_text(to)))
      ->type_name("DURATION");
}

unsigned parse_number(const std::string& s, unsigned most) {
  unsigned n = 0;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), n);
  if (error != std::errc{} || end != s.data() + s.size() || n < 1 || n > most) {
    throw std::invalid_argument(fmt::format("'{}' is not a number from 1 to {}", s, most));
  }
  return n;
}

void add_ttl(CLI::App& app, nanoseconds& ttl) {
  add_duration(app, "--ttl", ttl, "Expiry of the lock unless renewed, at most --max-ttl");
}

void add_max_ttl(CLI::App& app, options& o) {
  add_duration(app, "--max-ttl", o.max_ttl,
               "Longest allowed TTL; a value above 1m must be set on every client");
}

void add_guards(CLI::App& app, options& o) {
  app.add_flag_callback(
      "--no-restart-guard", [&o] { o.restart_guard = false; },
      "Let a node vote right after a restart or failover (unsafe)");
  app.add_flag_callback(
      "--no-clock-guard", [&o] { o.clock_guard = false; },
      "Let a node vote right after its clock jumped forward (unsafe)");
}

void add_wait(CLI::App& app, nanoseconds& to, const char* about) {
  add_limit(app, "--wait", to, about);
}

void add_wait_for_quorum(CLI::App& app, nanoseconds& to) {
  add_limit(app, "--wait-for-quorum", to, "Time to wait out guards and outages, but no holder");
}

void add_policy(CLI::App& app, retry_policy& to) {
  add_value(
      app, "--policy",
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
      "Retry policy: fixed, exponential, hybrid or spin (default hybrid)")
      ->type_name("NAME");
}

void add_client_options(CLI::App& app, options& o) {
  // Enough for nodes 300 ms away. An acquire may take three round trips (a fence that is raised,
  // permits that are taken), and a connection six (TCP, TLS, the set-up).
  o.node_timeout = std::chrono::seconds{1};
  o.connect_timeout = std::chrono::seconds{3};
  add_duration(app, "--node-timeout", o.node_timeout, "Reply timeout, capped at half the TTL");
  add_duration(app, "--connect-timeout", o.connect_timeout, "Connection timeout, including TLS");
  add_value(
      app, "--key-prefix", [&o](const std::string& s) { o.key_prefix = s; },
      fmt::format("Prefix of lock keys; must match on all clients (default {})", o.key_prefix))
      ->type_name("TEXT");
  add_value(
      app, "--client-name", [&o](const std::string& s) { o.client_name = s; },
      "Name shown as the holder and in CLIENT LIST (default host:pid)")
      ->type_name("NAME");
  app.add_flag_callback(
      "--no-batching", [&o] { o.batching = false; },
      "Send one script call for each lock; for proxies that route keys by prefix");
}

void add_quorum(CLI::App& app, options& o) {
  add_value(
      app, "--quorum", [&o](const std::string& s) { o.quorum = parse_number(s, nodes_max); },
      "Votes needed (default and minimum: a majority)")
      ->type_name("N");
}

void add_node_options(CLI::App& app, node_words& to) {
  add_values(
      app, "--node", [&to](const std::string& s) { to.uris.push_back(s); },
      fmt::format("Node as redis[s]://[user:password@]host[:port][/db][?durable=1], "
                  "redis[s]+sentinel://..., redis[s]+cluster://..., or a list; "
                  "repeatable (default: {})",
                  nodes_variable))
      ->type_name("URI");
  const auto add_text = [&app](const char* name, std::string& text, const char* about) {
    return add_value(
        app, name, [&text](const std::string& s) { text = s; }, about);
  };
  add_text("--password-file", to.password_file,
           "Read the password from the first line of FILE, unless the URI has one")
      ->type_name("FILE");
  add_text("--tls-ca", to.tls.ca_file,
           "Trusted CA or server certificates (default: the system trust store)")
      ->type_name("FILE");
  add_text("--tls-cert", to.tls.certificate_file, "Client certificate")->type_name("FILE");
  add_text("--tls-key", to.tls.key_file, "Client private key (default: read from --tls-cert)")
      ->type_name("FILE");
  add_text("--tls-name", to.tls.server_name,
           "Expected name in server certificates (default: a host in the URI)")
      ->type_name("NAME");
  app.add_flag("--tls-accept-announced-ip", to.tls.accept_announced_ip,
               "Also accept a certificate for the IP address that Sentinels or a cluster announce");
  add_text("--sentinel-password-file", to.sentinel_password_file,
           "Like --password-file, for Sentinels, which never get the masters' password")
      ->type_name("FILE");
  add_text("--sentinel-tls-ca", to.sentinel_tls.ca_file, "Replaces --tls-ca for Sentinels")
      ->type_name("FILE");
  add_text("--sentinel-tls-cert", to.sentinel_tls.certificate_file,
           "Replaces --tls-cert for Sentinels")
      ->type_name("FILE");
  add_text("--sentinel-tls-key", to.sentinel_tls.key_file, "The key of --sentinel-tls-cert")
      ->type_name("FILE");
  add_text("--sentinel-tls-name", to.sentinel_tls.server_name, "Replaces --tls-name for Sentinels")
      ->type_name("NAME");
}

}  // namespace redlock::tool
