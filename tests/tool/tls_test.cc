// What the tool makes of --tls-ca, --tls-cert, --tls-key and --tls-name: a server that wants to see
// a certificate, and has another name than the one by which it is reached.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "support/authority.h"
#include "support/eventually.h"
#include "support/locations.h"
#include "support/process.h"
#include "support/redis_server.h"

namespace redlock::live {
namespace {

constexpr int misconfigured = 78;

TEST(the_tool, needs_each_of_its_options_for_tls) {
  const authority a;
  redis_server server({.arguments = {"--tls-auth-clients", "yes"},
                       .certificate = a.issue("server", "DNS:db.example"),
                       .authority = a.file()});
  const std::string own = a.issue("client", "DNS:client");
  const std::vector<std::string> options{"--tls-ca=" + a.file(), "--tls-cert=" + own,
                                         "--tls-name=db.example"};
  // A machine that is busy may need several tries: one gives up after a second.
  const auto ends = [&](int code, const std::string& resource,
                        const std::vector<std::string>& with) {
    std::vector<std::string> words{program_path("redlock"), "acquire", "--no-restart-guard",
                                   "--node", server.tls_uri()};
    words.insert(words.end(), with.begin(), with.end());
    words.push_back(resource);
    return eventually([&] { return process(words).wait() == code; });
  };
  EXPECT_TRUE(ends(0, "r", options));
  for (std::size_t left_out = 0; left_out < options.size(); ++left_out) {
    std::vector<std::string> some = options;
    some.erase(some.begin() + static_cast<std::ptrdiff_t>(left_out));
    EXPECT_TRUE(ends(misconfigured, "r", some)) << "without " << options[left_out];
  }
  std::vector<std::string> with_key = options;
  with_key.push_back("--tls-key=" + own);
  EXPECT_TRUE(ends(0, "other", with_key));
  with_key.back() = "--tls-key=/no/such.pem";
  EXPECT_TRUE(ends(misconfigured, "other", with_key));
}

}  // namespace
}  // namespace redlock::live
