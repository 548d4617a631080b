// Other clients' connection strings: the message shows the equivalent URI, and never the password.

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>

#include "redlock/failure.h"
#include "redlock/options.h"

namespace redlock {
namespace {

// The message for `text` as a list, and as one URI. Empty if it is accepted.
std::pair<std::string, std::string> refusals_of(const std::string& text) {
  const auto refusal = [](auto parse) -> std::string {
    try {
      static_cast<void>(parse());
      return {};
    } catch (const lock_error& e) {
      return e.why().message() + " ";
    }
  };
  return {refusal([&] { return parse_nodes(text); }), refusal([&] { return endpoint(text); })};
}

void expect_refusal_with(const std::string& text, const std::string& part) {
  const auto [as_list, as_uri] = refusals_of(text);
  for (const std::string& message : {as_list, as_uri}) {
    EXPECT_NE(message.find(part), message.npos) << text << " gives " << message;
    EXPECT_EQ(message.find("Zq"), message.npos) << text << " gives " << message;
  }
}

TEST(a_connection_string, is_refused_with_the_equivalent_uri) {
  const std::pair<const char*, const char*> table[] = {
      {"c.redis.cache.windows.net:6380,password=Zq+/Zq=,ssl=True,abortConnect=False",
       "rediss://:PASSWORD@c.redis.cache.windows.net:6380"},
      {"\"h, user=u, password=Zq@Zq, defaultDatabase=2\"", "redis://u:PASSWORD@h:6379/2"},
      {"ssl=false,password=Zq,h:1", "redis://:PASSWORD@h:1"},
      {"h:1,ssl=true", "rediss://h:1"},
      {"redis://h:1,password=Zq", "redis://:PASSWORD@h:1"},
      {"redis-cli -h h -p 1 -a Zq@Zq --tls", "rediss://:PASSWORD@h:1"},
      {"$ valkey-cli --user u --pass 'Zq -h Zq' \\\n -n 3", "redis://u:PASSWORD@127.0.0.1:6379/3"},
      {"redis-cli --tls -u redis://default:Zq@h:1", "rediss://default:PASSWORD@h:1"},
      {"redis-cli -u redis://Zq@h:1", "redis://:PASSWORD@h:1"},
      {"REDISCLI_AUTH=Zq /usr/bin/redis-cli -h ::1", "redis://:PASSWORD@[::1]:6379"},
      {"redis-cli -s /run/r.sock -n 1", "unix:///run/r.sock?db=1"},
      {"-h h -p 1", "redis://h:1"},
      {"REDIS_URL=rediss://:Zq@h:1", "rediss://:PASSWORD@h:1"},
      {"export REDIS_URL=\"redis://u:Zq@h:1/2?durable=1\"", "redis://u:PASSWORD@h:1/2?durable=1"},
      {"REDIS_TLS_URL: rediss://:Zq@h:1", "rediss://:PASSWORD@h:1"},
      {"spring.data.redis.url=redis://Zq@h", "redis://:PASSWORD@h:6379"},
      {"new Redis('rediss://default:Zq@h:1')", "rediss://default:PASSWORD@h:1"},
      {"jdbc:redis://h:1/2?user=u&password=Zq", "redis://u:PASSWORD@h:1/2"},
      {"jdbc:redis:Server=h;Port=1;Password=Zq,Zq;UseSSL=true", "rediss://:PASSWORD@h:1"},
      {"jdbc:redis://h:1;user=u;password=Zq", "redis://u:PASSWORD@h:1"},
      {"ConnectionStrings__Redis=h:1,password=Zq,ssl=true", "rediss://:PASSWORD@h:1"},
      {"REDIS_CONNECTION_STRING=h,password=Zq", "redis://:PASSWORD@h:6379"},
      {"REDIS_SECRET=Zq,password=Zq", "redis://:PASSWORD@HOST:6379"},
      {"REDIS_HOST=h\nREDIS_PORT=1\nREDIS_PASSWORD=Zq@Zq\n", "redis://:PASSWORD@h:1"},
      {"spring.redis.host=h\nspring.redis.ssl.enabled=true", "rediss://h:6379"},
      {"redis.Redis(host='h', port=1, password='Zq,host=Zq', ssl=True)", "rediss://:PASSWORD@h:1"},
      {"rediss://:Zq@h:1/2?ssl_cert_reqs=none", "rediss://:PASSWORD@h:1/2"},
      {"tls://h:1?ssl[cafile]=/ca&auth=Zq", "rediss://:PASSWORD@h:1"}};
  for (const auto& [text, uri] : table)
    expect_refusal_with(text, "write " + std::string(uri) + " ");
}

TEST(a_connection_string, of_a_deployment_is_refused_with_all_its_addresses) {
  const std::string group = "redis+sentinel://:PASSWORD@a:1?addr=b:2&addr=c:3&master=";
  const std::string cluster = "redis+cluster://:PASSWORD@a:1?addr=b:2&addr=c:3&votes=3";
  const std::pair<const char*, std::string> table[] = {
      {"sentinel://:Zq@a:1;sentinel://:Zq@b:2;sentinel://:Zq@c:3", group + "GROUP"},
      {"redis://a:1?master_name=g&addr=b:2&addr=c:3&password=Zq", group + "g"},
      {"redis://:Zq1@a:1?master_name=g&addr=b:2,c:3&password=Zq2",
       group + "g&sentinel_password=PASSWORD"},
      {"redis://Zq@a:1,b:2,c:3?master_name=g", group + "g"},
      {"redis://:Zq@a:1?sentinel=g&sentinel_fallback=b:2&sentinel_fallback=c:3", group + "g"},
      {"a:1,b:2,c:3,serviceName=g,password=Zq", group + "g"},
      {"spring.data.redis.sentinel.master=g\nspring.data.redis.sentinel.nodes=a:1,b:2,c:3\n"
       "spring.data.redis.password=Zq\nspring.data.redis.sentinel.password=Zq",
       group + "g&sentinel_password=PASSWORD"},
      {"REDIS_HOST=h\nREDIS_SENTINELS=a:1,b:2,c:3\nREDIS_SENTINEL_MASTER=g\nREDIS_PASSWORD=Zq",
       group + "g"},
      {"REDIS_URL=redis+sentinel://:Zq@a:1,b:2,c:3/g", group + "g"},
      {"redis://:Zq@a:1?addr=b:2&addr=c:3", cluster},
      {"redis+cluster://:Zq@a:1,b:2,c:3/0", cluster},
      {"spring.redis.cluster.nodes=a:1,b:2,c:3\nspring.redis.password=Zq", cluster},
      {"a:1,b:2,c:3,password=Zq", cluster}};
  for (const auto& [text, uri] : table) {
    expect_refusal_with(text, "write " + uri + " ");
    EXPECT_EQ(refusals_of(uri).first, "") << uri;
  }
}

TEST(a_connection_string, loses_no_setting_silently) {
  const std::pair<const char*, const char*> table[] = {
      {"h,password=Zq,serviceName=main", "master=main"},
      {"a:1,b:2,password=Zq", "no replicas or shards"},
      {"h,password=Zq,ssl=true,sslHost=other", "--tls-name"},
      {"h,password=Zq,checkCertificateRevocation=true", "other settings"},
      {"redis-cli -h h -a Zq --tls --insecure", "cannot weaken"},
      {"redis-cli -h h -a Zq --tls --cacert ca.pem", "--tls-ca"},
      {"redis-cli -c -h h -a Zq", "redis+cluster://"},
      {"redis-cli -h h --Zq", "other settings"},
      {"REDIS_URL=redis://:Zq@a,redis://:Zq@b", "remove the name"}};
  for (const auto& [text, advice] : table) expect_refusal_with(text, advice);
}

TEST(a_connection_string, is_refused_inside_a_list) {
  for (const char* list : {"redis://a,b,password=Zq@Zq", R"(["a:1", "b,password=Zq@Zq"])"}) {
    const std::string message = refusals_of(list).first;
    EXPECT_NE(message.find("another client"), message.npos) << message;
    EXPECT_EQ(message.find("Zq"), message.npos) << message;
  }
}

TEST(any_password_in_a_connection_string, is_neither_shown_nor_taken_for_a_node) {
  const std::pair<const char*, const char*> forms[] = {{"h:1,password=", ",ssl=True"},
                                                       {"h,password=", ""},
                                                       {"password=", ",h:1"},
                                                       {"Server=h;Password=", ";Port=1"},
                                                       {"redis-cli -a ", " -h h"},
                                                       {"redis-cli -u redis://u:", "@h"},
                                                       {"REDIS_URL=redis://u:", "@h:1"},
                                                       {"REDIS_HOST=h\nREDIS_PASSWORD=", ""},
                                                       {"a:1,b:2,serviceName=g,password=", ""},
                                                       {"sentinel://:", "@a:1;sentinel://b:2"},
                                                       {"redis://:", "@a:1,b:2?master_name=g"},
                                                       {"redis+cluster://:", "@a:1,b:2"}};
  const char* pieces[] = {"Zq", "Zq", "88", ",", ";", " ", "/", "@", ":", "?", "#", "'", "\"", "="};
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    const auto& [before, after] = forms[seed % std::size(forms)];
    std::string text = before;
    for (auto n = 1 + random() % 6; n > 0; --n) text += pieces[random() % std::size(pieces)];
    const auto [as_list, as_uri] = refusals_of(text += after);
    for (const std::string& message : {as_list, as_uri}) {
      ASSERT_NE(message, "") << text;
      ASSERT_EQ(message.find_first_of("Z8"), message.npos) << text << " gives " << message;
    }
  }
}

}  // namespace
}  // namespace redlock
