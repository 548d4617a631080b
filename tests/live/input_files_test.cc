// Password files, certificate files and server names as people provide them.

#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <sstream>
#include <string>

#include "api/node_connection.h"
#include "support/authority.h"
#include "support/live.h"

namespace redlock::live {
namespace {

class input_files : public testing::Test {
 protected:
  // As the shell's <(…).
  std::string piped(const std::string& text) {
    int ends[2] = {};
    checked(::pipe2(ends, O_CLOEXEC), "pipe2");
    pipes_.emplace_back(ends[0]);
    const descriptor writer(ends[1]);
    EXPECT_EQ(::write(writer.get(), text.data(), text.size()), std::ssize(text));
    return "/dev/fd/" + std::to_string(ends[0]);
  }

  static std::string contents(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }

  server_options serving(const std::string& certificate) const {
    return {.certificate = certificate, .authority = ca_.file()};
  }

  // "PONG", or why the first node does not answer.
  static std::string ping(const options& o) {
    try {
      return detail::node_connection(o, 0).ask({{"PING"}})[0].text;
    } catch (const std::runtime_error& e) {
      return e.what();
    }
  }

  static std::string ping(const redis_server& server, const tls_options& tls) {
    return ping({.nodes = {server.tls_uri()}, .connect_timeout = 10s, .tls = tls});
  }

  static void expect_in(const std::string& text, const char* part) {
    EXPECT_NE(text.find(part), text.npos) << text;
  }

  static options with_password_file(masters& nodes, const std::string& path) {
    for (redis_server& node : nodes) {
      node.command({"ACL", "SETUSER", "app", "on", ">s3cret", "~*", "&*", "+@all"});
    }
    options o = nodes.options();
    for (endpoint& e : o.nodes) e.username = "app";
    o.password_file = path;
    return o;
  }

  const authority ca_;
  std::vector<descriptor> pipes_;
};

TEST_F(input_files, a_piped_password_serves_every_connection_of_the_process) {
  masters nodes(3);
  const options o = with_password_file(nodes, piped("s3cret\n"));
  lock_manager holder(o);
  lock_manager waiter(o);
  lease held = must(holder.acquire("r"));
  ASSERT_TRUE(all_up(holder));
  EXPECT_EQ(ping(o), "PONG");

  pending<lease> waits(waiter.acquire_async("r", {.wait = patience}));
  detail::node_connection admin(nodes.options(), 0);
  EXPECT_TRUE(eventually([&] {
    return !admin.ask({detail::words{"PUBSUB", "CHANNELS"}})[0].items.empty();
  }));
  EXPECT_TRUE(succeeded(held.release()));
  EXPECT_TRUE(succeeded(waits.take()));

  nodes[0].command({"CLIENT", "KILL", "USER", "app"});
  EXPECT_TRUE(eventually([&] { return holder.nodes()[0].connects >= 2; }));
  EXPECT_TRUE(all_up(holder));
}

TEST_F(input_files, a_rejected_password_is_explained_and_not_shown) {
  masters nodes(1);
  for (const auto& [text, hint] : {std::pair{"s3cret \n", "ends with a space"},
                                   {"\u00A0s3cret", "begins with a space"},
                                   {"“s3cret”", "quotes"}}) {
    const options o = with_password_file(nodes, piped(text));
    lock_manager locks(o);
    const result<lease> refused = locks.acquire("r");
    ASSERT_FALSE(refused);
    for (const std::string& message : {refused.error().message(), ping(o)}) {
      expect_in(message, hint);
      EXPECT_EQ(message.find("s3cret"), message.npos);
    }
  }
}

TEST_F(input_files, a_pinned_certificate_is_trusted_and_still_verified) {
  const std::string pinned = ca_.issue("server", "IP:127.0.0.1");
  const redis_server server(serving(pinned));
  EXPECT_EQ(ping(server, {.ca_file = pinned}), "PONG");
  expect_in(ping(server, {.ca_file = pinned, .server_name = "other"}), "mismatch");
  expect_in(ping(server, {.ca_file = ca_.issue("sibling", "IP:127.0.0.1")}), "is refused");

  const std::string expired = ca_.issue("127.0.0.1", "email:a@example.org", -1h);
  expect_in(ping(redis_server(serving(expired)), {.ca_file = expired}), "expired");
}

TEST_F(input_files, server_names_match_as_in_curl) {
  const redis_server server(serving(
      ca_.issue("127.0.0.1",
                "DNS:db.example,DNS:dot.example.,DNS:*.a.example,DNS:*.test,IP:::1,DNS:*.0.0.1")));
  for (const char* name : {"DB.example.", "dot.example", "redis_1.a.example", "[::1]", "::1%lo"}) {
    EXPECT_EQ(ping(server, {.ca_file = ca_.file(), .server_name = name}), "PONG") << name;
  }
  for (const char* name : {".", " ", "[]", "a.example", "x.y.a.example", "x.test", "127.0.0.1"}) {
    expect_in(ping(server, {.ca_file = ca_.file(), .server_name = name}), "mismatch");
  }
  const redis_server common_name(serving(ca_.issue("127.0.0.1", "email:a@example.org")));
  EXPECT_EQ(ping(common_name, {.ca_file = ca_.file()}), "PONG");
  expect_in(ping(common_name, {.ca_file = ca_.file(), .server_name = "127.0.0.2"}), "mismatch");
  expect_in(ping(common_name, {.ca_file = authority().file()}), "is refused");
}

TEST_F(input_files, a_faulty_extension_does_not_affect_the_rest_of_a_bundle) {
  const redis_server server(serving(ca_.issue("server", "IP:127.0.0.1")));
  const std::string client = ca_.issue("client", "DNS:client");
  const std::string faulty = contents(ca_.issue("faulty", "DER:00"));
  for (const std::string& bundle : {faulty + contents(ca_.file()), contents(ca_.file()) + faulty}) {
    EXPECT_EQ(ping(server, {.ca_file = piped(bundle), .certificate_file = client}), "PONG");
  }
  expect_in(ping(server, {.ca_file = piped(faulty), .certificate_file = client}), "is refused");
}

TEST_F(input_files, tls_files_may_be_pipes_and_their_faults_are_named) {
  const redis_server server(serving(ca_.issue("server", "IP:127.0.0.1")));
  const std::string both = contents(ca_.issue("client", "DNS:client"));
  const std::size_t key = both.find("-----BEGIN PRIVATE");
  tls_options tls{.ca_file = piped("# bundle\r\n\uFEFF" + contents(ca_.file())),
                  .certificate_file = piped(both.substr(0, key))};
  expect_in(ping(server, tls), "private key is missing");
  tls.key_file = ca_.file();
  expect_in(ping(server, tls), "no valid private key");
  tls.key_file = ca_.issue("other", "DNS:other");
  expect_in(ping(server, tls), "does not match");
  tls.key_file = piped(both.substr(key));
  EXPECT_EQ(ping(server, tls), "PONG");
  expect_in(ping(server, {.ca_file = tls.key_file}), "no certificate");
}

}  // namespace
}  // namespace redlock::live
