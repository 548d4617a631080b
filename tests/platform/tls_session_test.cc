// tls_session: a name that OpenSSL would not check fails the handshake, and nothing else.

#include <gtest/gtest.h>

#include <string>

#include "platform/uv/tls.h"

namespace redlock::platform::uv {
namespace {

// The socket is not connected, so every handshake fails, at the latest at its first write.
stream_error handshake_error(const std::string& name, const tls_options& o) {
  stream_socket unconnected;
  tls_session session({read_certificates(o), {name}}, unconnected);
  EXPECT_EQ(session.shake_hands(), tls_session::handshake::failed);
  return session.error();
}

TEST(a_tls_session, does_not_start_with_a_name_that_cannot_be_checked) {
  if (!has_tls()) GTEST_SKIP();
  for (const std::string& name : {std::string(), std::string("db\0.example", 11)}) {
    const stream_error refused = handshake_error(name, {});
    EXPECT_TRUE(refused.message.starts_with("TLS: OpenSSL cannot check")) << refused.message;
    EXPECT_TRUE(refused.is_misconfigured);
    EXPECT_FALSE(handshake_error(name, {.verify = false}).is_misconfigured);
  }
}

}  // namespace
}  // namespace redlock::platform::uv
