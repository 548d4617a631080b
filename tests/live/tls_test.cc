// rediss:// nodes: real servers with good certificates and with bad ones, and what is no TLS
// server.

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "api/messages/remedies.h"
#include "client/node_votes.h"
#include "support/authority.h"
#include "support/fake_server.h"
#include "support/live.h"
#include "user_loop.h"

namespace redlock::live {
namespace {

constexpr const char* here = "IP:127.0.0.1,DNS:localhost";

server_options with(const authority& a, const std::string& certificate) {
  return {.certificate = certificate, .authority = a.file()};
}

// Which wants to see a certificate of each client.
server_options suspicious(const authority& a) {
  server_options o = with(a, a.issue("server", here));
  o.arguments = {"--tls-auth-clients", "yes"};
  return o;
}

options to(const std::vector<std::string>& uris, tls_options tls) {
  options o;
  o.nodes.assign(uris.begin(), uris.end());
  o.restart_guard = false;
  o.node_timeout = 5s;
  o.connect_timeout = 10s;
  o.tls = std::move(tls);
  return o;
}

// Why no lock is to be had from this one node.
std::string refusal_of(const std::string& uri, tls_options tls) {
  lock_manager locks(to({uri}, std::move(tls)));
  const result<lease> none = locks.acquire("r");
  EXPECT_TRUE(failed_with(errc::bad_configuration, none));
  return none ? "" : none.error().message();
}

TEST(nodes_with_tls, give_locks_and_call_those_who_wait) {
  const authority a;
  masters nodes(3, with(a, a.issue("server", here)));
  const std::vector uris{nodes[0].tls_uri("localhost"), nodes[1].tls_uri(), nodes[2].tls_uri()};
  lock_manager one(to(uris, {.ca_file = a.file()}));
  lock_manager other(to(uris, {.ca_file = a.file()}));
  for (int i = 0; i < 20; ++i) {
    lease first = must(one.acquire("r", {.wait = 30s}));
    pending<lease> waits(other.acquire_async("r", {.wait = 30s}));
    EXPECT_TRUE(succeeded(first.renew()));
    EXPECT_TRUE(succeeded(first.release()));
    EXPECT_TRUE(succeeded(waits.take()));
  }
  for (const node_status& n : other.nodes()) EXPECT_EQ(n.last_error, "") << n.node;
}

// The late end of an abandoned TLS handshake is the only sign that this server is alive (A8).
TEST(nodes_with_tls, are_reached_although_each_handshake_outlasts_connect_timeout) {
  const authority a;
  redis_server server(with(a, a.issue("server", here)));
  proxy slow(server.tls_port());
  slow.delay(direction::replies, 300ms);
  options o = to({"rediss://" + slow.name()}, {.ca_file = a.file()});
  o.connect_timeout = 200ms;
  lock_manager locks(o);
  EXPECT_TRUE(succeeded(locks.acquire("r", {.wait = 60s})));
}

// More than a socket takes at once, in many records.
TEST(nodes_with_tls, take_many_commands_at_once) {
  const authority a;
  redis_server server(with(a, a.issue("server", here)));
  lock_manager locks(to({server.tls_uri()}, {.ca_file = a.file()}));
  std::vector<pending<lease>> all;
  const std::string tail(2000, 'x');
  for (int i = 0; i < 3000; ++i) {
    all.emplace_back(locks.acquire_async(std::to_string(i) + tail, {.wait = 60s}));
  }
  for (pending<lease>& each : all) ASSERT_TRUE(succeeded(each.take()));
}

TEST(a_server, is_trusted_if_the_machine_trusts_its_authority) {
  const authority a;
  redis_server server(with(a, a.issue("server", here)));
  ::setenv("SSL_CERT_FILE", a.file().c_str(), 1);  // which OpenSSL takes for the machine's
  {
    lock_manager locks(to({server.tls_uri()}, {}));
    EXPECT_TRUE(succeeded(locks.acquire("r")));
  }
  ::unsetenv("SSL_CERT_FILE");
}

TEST(a_server, is_refused_without_a_certificate_that_is_good_for_it) {
  const authority a;
  const authority stranger;
  redis_server server(with(a, a.issue("server", here)));
  redis_server expired(with(a, a.issue("expired", here, -1h)));
  redis_server elsewhere(with(a, a.issue("elsewhere", "DNS:db.example,IP:10.1.2.3")));

  const auto contains = [](const std::string& text, const char* part) {
    EXPECT_NE(text.find(part), text.npos) << text;
  };
  contains(refusal_of(server.tls_uri(), {.ca_file = stranger.file()}), "certificate is refused");
  contains(refusal_of(server.tls_uri(), {}), "certificate is refused");
  contains(refusal_of(expired.tls_uri(), {.ca_file = a.file()}), "expired");
  contains(refusal_of(elsewhere.tls_uri(), {.ca_file = a.file()}), "mismatch");
  contains(refusal_of(elsewhere.tls_uri("localhost"), {.ca_file = a.file()}), "mismatch");
  for (const char* name : {"db.example", "10.1.2.3"}) {
    lock_manager by_name(to({elsewhere.tls_uri()}, {.ca_file = a.file(), .server_name = name}));
    EXPECT_TRUE(succeeded(by_name.acquire("r")));
  }
  lock_manager blind(to({expired.tls_uri()}, {.verify = false}));
  EXPECT_TRUE(succeeded(blind.acquire("r")));
}

TEST(a_server, that_asks_for_a_certificate_is_shown_one) {
  const authority a;
  const authority stranger;
  redis_server server(suspicious(a));
  const std::string own = a.issue("client", "DNS:client");
  {
    lock_manager locks(to({server.tls_uri()}, {.ca_file = a.file(), .certificate_file = own}));
    EXPECT_TRUE(succeeded(locks.acquire("r")));
  }
  const std::string none = refusal_of(server.tls_uri(), {.ca_file = a.file()});
  EXPECT_NE(none.find("client certificate"), none.npos) << none;
  const std::string wrong =
      refusal_of(server.tls_uri(),
                 {.ca_file = a.file(), .certificate_file = stranger.issue("client", "DNS:client")});
  EXPECT_NE(wrong.find("client certificate"), wrong.npos) << wrong;
  const std::string missing =
      refusal_of(server.tls_uri(), {.ca_file = a.file(), .certificate_file = "/no/such.pem"});
  EXPECT_NE(missing.find("/no/such.pem"), missing.npos) << missing;
}

TEST(certificates, are_read_again_for_every_connection) {
  const authority a;
  redis_server server(suspicious(a));
  const std::string own = a.issue("client", "DNS:client");
  lock_manager locks(to({server.tls_uri()}, {.ca_file = a.file(), .certificate_file = own}));
  ASSERT_TRUE(succeeded(locks.acquire("r")));
  a.issue("client", "DNS:client", -1h);
  server.command({"CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"});
  EXPECT_TRUE(eventually([&] { return locks.nodes()[0].state == node_state::denied; }));
  EXPECT_TRUE(failed_with(errc::bad_configuration, locks.acquire("r")));
  a.issue("client", "DNS:client");
  EXPECT_TRUE(eventually([&] { return succeeded(locks.acquire("r")); }));
}

TEST(a_server, without_tls_is_found_out_by_the_connect_deadline) {
  const authority a;
  redis_server plain;
  const fake_server silent(fake_server::nothing);
  const fake_server talks([](std::string_view) { return "-ERR what?\r\n"; });
  const auto why = [&](const std::string& uri) {
    options o = to({"rediss" + uri.substr(uri.find("://"))}, {.ca_file = a.file()});
    o.connect_timeout = 300ms;
    lock_manager locks(o);
    EXPECT_FALSE(succeeded(locks.acquire("r")));
    const node_status node = locks.nodes()[0];
    return node.last_error + detail::advice_for(node).suffix();
  };
  for (const std::string& uri : {plain.uri(), silent.uri(), talks.uri()}) {
    const std::string text = why(uri);
    EXPECT_NE(text.find("port"), text.npos) << text;
  }
}

// The other way round.
TEST(a_server, with_tls_says_so_to_those_without) {
  const authority a;
  redis_server server(with(a, a.issue("server", here)));
  lock_manager locks(to({"redis" + server.tls_uri().substr(6)}, {}));
  const std::string text = must_fail(errc::no_quorum, locks.acquire("r")).message();
  EXPECT_NE(text.find("needs TLS (rediss)"), text.npos) << text;
}

// A waiting acquire, of two attempts, on a server that answers every handshake with a fatal alert.
result<lease> acquire_after_alert(int alert) {
  const fake_server server([alert](std::string_view) {
    return std::string{SSL3_RT_ALERT, 3, 3, 0, 2, SSL3_AL_FATAL, static_cast<char>(alert)};
  });
  lock_manager locks(to({"rediss" + server.uri().substr(5)}, {.verify = false}));
  return locks.acquire("r", {.wait = patience, .max_attempts = 2});
}

TEST(a_failed_handshake, leaves_no_error_for_the_programs_own_calls_of_openssl) {
  const fake_server server([](std::string_view) { return std::string("-ERR no TLS here\r\n"); });
  user_loop loop;
  options o = to({"rediss" + server.uri().substr(5)}, {.verify = false});
  o.loop = loop.get();
  lock_manager locks(o);
  ERR_clear_error();
  EXPECT_TRUE(failed_with(errc::bad_configuration, loop.end_of(locks.acquire_async("r"))));
  EXPECT_EQ(ERR_peek_error(), 0U);
  EXPECT_TRUE(succeeded(loop.end_of(locks.close())));
}

TEST(a_tls_alert, that_says_nothing_about_configuration_is_temporary) {
  for (const int alert :
       {SSL_AD_INTERNAL_ERROR, SSL_AD_USER_CANCELLED, SSL_AD_BAD_RECORD_MAC, SSL_AD_DECODE_ERROR,
        SSL_AD_DECRYPT_ERROR, SSL_AD_UNEXPECTED_MESSAGE, SSL_AD_RECORD_OVERFLOW, 200}) {
    EXPECT_TRUE(failed_with(errc::no_quorum, acquire_after_alert(alert))) << alert;
  }
}

TEST(a_tls_alert, about_configuration_ends_a_wait) {
  for (const int alert : {SSL_AD_HANDSHAKE_FAILURE, SSL_AD_PROTOCOL_VERSION,
                          SSL_AD_UNRECOGNIZED_NAME, SSL_AD_UNKNOWN_CA}) {
    EXPECT_TRUE(failed_with(errc::bad_configuration, acquire_after_alert(alert))) << alert;
  }
}

}  // namespace
}  // namespace redlock::live
