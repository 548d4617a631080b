// Node lists and URIs as people type them: examples, and seeded properties.

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>

#include "redlock/failure.h"
#include "redlock/options.h"

namespace redlock {
namespace {

using example = std::pair<const char*, const char*>;

std::string described(const endpoint& e) {
  std::string text = e.tls ? "<tls " : "<";
  if (!e.username.empty() || !e.password.empty()) text += e.username + "|" + e.password + "|";
  text += e.name();
  if (e.database != 0) text += " db" + std::to_string(e.database);
  return text + (e.durable ? " durable>" : ">");
}

// The nodes, or the error message.
std::string parsed(std::string_view list) {
  try {
    std::string text;
    for (const endpoint& e : parse_nodes(list)) text += described(e);
    return text;
  } catch (const lock_error& e) {
    return e.why().message();
  }
}

TEST(a_node_list, may_have_any_usual_separator_quotes_and_encoding) {
  for (const char* list :
       {"a:1 b:2", "a:1;b:2;", "a:1\r\n\r\nb:2\r\n", "a:1,\nb:2,\n", "\uFEFFa:1,b:2",
        "a:1\u00A0b:2\u200B", "'a:1,b:2'", "“a:1, b:2”", "„a:1“ „b:2“", "'a:1',b:2",
        R"(["a:1", "b:2"])", "[a:1, b:2]", R"("'a:1' 'b:2'")", "\xFF\xFEredis://a:1 redis://b:2"}) {
    EXPECT_EQ(parsed(list), "<a:1><b:2>") << list;
  }
  EXPECT_EQ(parsed({"\xFF\xFEx\0,\0y\0", 8}), "<x:6379><y:6379>");
  EXPECT_EQ(parsed("unix:/a unix:/b; c:1"), "<unix:/a><unix:/b><c:1>");
  EXPECT_EQ(parsed("u:p@a:1 u:p@b:2"), "<u|p|a:1><u|p|b:2>");
}

TEST(a_node_list, keeps_the_meaning_that_it_has_in_released_versions) {
  const example table[] = {
      {"redis://u:1;a b'\"@a:1,redis://b:2", "<u|1;a b'\"|a:1><b:2>"},
      {"redis://u:p?db=1@a:1", "<u|p?db=1|a:1>"},
      {"u:1 x@a:1", "<u|1 x|a:1>"},
      {"unix:/my dir/a;b's#,unix://u:p q@/c", "<unix:/my dir/a;b's#><u|p q|unix:/c>"},
      {"redis://u:p@a,u:p@b", "<u|p|a:6379><u|p|b:6379>"},
      {"[::1],[fe80::1%251]", "<[::1]:6379><[fe80::1%251]:6379>"},
      {"redis:1,valkey:2,my_host.", "<redis:1><valkey:2><my_host.:6379>"}};
  for (const auto& [list, nodes] : table) EXPECT_EQ(parsed(list), nodes) << list;
}

TEST(a_node_list, may_end_in_a_comment_after_several_uris) {
  for (const char* comment : {"# lock servers", " # Production", "#  a  b \r\n", " # "}) {
    EXPECT_EQ(parsed(std::string("redis://a:1, REDISS://b:2?durable=1") + comment),
              "<a:1><tls b:2 durable>")
        << comment;
  }
  EXPECT_EQ(parsed("redis://:p# q@a:1,redis://b:2# c"), "<|p# q|a:1><b:2>");
}

void expect_refusal(std::string_view list, std::string_view cause) {
  const std::string result = parsed(list);
  EXPECT_NE(result.find(cause), result.npos) << list << " gives " << result;
  EXPECT_EQ(result.find("Zq"), result.npos) << list << " gives " << result;
}

TEST(an_entry_without_a_scheme, must_not_differ_from_any_other) {
  const example table[] = {{"rediss://a", "TLS"},
                           {"a?tls=1", "TLS"},
                           {"redis://u:Zq@127.0.0.1:1", "login"},
                           {"redis://Zq@127.0.0.1:1", "login"},
                           {"u:Zq@127.0.0.1:1", "login"},
                           {"redis://a/2", "database"},
                           {"a/2", "database"},
                           {"unix:/a?db=2", "database"},
                           {"redis://a?durable=1", "parameters"},
                           {"a?ttl_limit=10s", "parameters"},
                           {"a?fence_retention=1h", "parameters"},
                           {"a?restart_guard=0", "parameters"},
                           {"redis+sentinel://a/g", "a Sentinel group or a cluster"},
                           {"redis+cluster://a?votes=1", "a Sentinel group or a cluster"}};
  for (const auto& [odd, cause] : table) {
    for (const std::string gap : {",", ", ", ";", " ", "\n"}) {
      const auto joined = [&gap](std::string first, const std::string& second) {
        return first.append(gap).append(second);
      };
      for (const std::string& list :
           {joined(joined(odd, "b"), "c"), joined(joined("b", odd), "c"),
            joined(joined("b", "c"), odd), joined("[\"b\"", "'").append(odd).append("']")}) {
        expect_refusal(list, "has no scheme");
        expect_refusal(list, cause);
      }
    }
  }
  for (const char* list : {"u:Zq@a:1 v:Zq@b:2", "redis://u:Zq@a:1,u:Zq2@b:2", "a,b?password=Zq",
                           "redis://a,b,rediss://c", "a/1,b/2", "/run/a.sock,b/2"}) {
    expect_refusal(list, "has no scheme");
  }
}

TEST(an_entry_without_a_scheme, is_refused_with_the_full_form) {
  const example table[] = {
      {"rediss://u:Zq@a,b,c",
       "rediss://u:PASSWORD@a:6379,rediss://u:PASSWORD@b:6379,rediss://u:PASSWORD@c:6379"},
      {"redis://a,b,c/2", "redis://a:6379/2,redis://b:6379/2,redis://c:6379/2"},
      {"a:1,b:2?ttl_limit=10s", "redis://a:1?ttl_limit=10s,redis://b:2?ttl_limit=10s"},
      {"redis+sentinel://a?master=g&addr=b:1,c:2", "addr=c:2"},
      {"redis+cluster://a,b?votes=1,c:2", "redis://c:2"}};
  for (const auto& [list, form] : table) expect_refusal(list, form);
}

TEST(the_entries_of_a_list, may_differ_if_all_have_a_scheme_and_need_none_if_they_agree) {
  const example table[] = {
      {"a,b,c", "<a:6379><b:6379><c:6379>"},
      {"redis://a:1/0?protocol=3,b:2,/s", "<a:1><b:2><unix:/s>"},
      {"a:1/2?durable=1,redis://b:2?db=2&durable=true", "<a:1 db2 durable><b:2 db2 durable>"},
      {"rediss://u:p@a:1,redis://b:2/3,unix:/s", "<tls u|p|a:1><b:2 db3><unix:/s>"}};
  for (const auto& [list, nodes] : table) EXPECT_EQ(parsed(list), nodes) << list;
}

TEST(an_empty_host, is_refused) {
  for (const char* list : {"redis://", "rediss://:6379", "redis://:Zq@:1/2", "redis://u:Zq@",
                           "redis:///2", "valkey://?db=1", "redis://a,redis://,redis://c",
                           "redis+sentinel://:26379/g", "redis+cluster://?votes=3", ":6379"}) {
    expect_refusal(list, "the host is missing");
  }
}

TEST(an_address_with_a_bus_port, is_refused) {
  for (const char* list :
       {"a:7001@17001", "redis://a:7001@17001/0", "[::1]:7001@17001", ":7001@17001",
        "redis://u:Zq@a:7001@17001", "a:7001@17001,name", "a:7001@17001,b:7002@17002",
        "a:7001@17001 b:7002@17002", "a:7001,b:7002@17002", "redis+cluster://a:7001@17001?votes=3",
        "redis+cluster://a:7001,b:7002@17002?votes=3",
        "redis+cluster://a:7001?addr=b:7002@17002&votes=3"}) {
    expect_refusal(list, "bus port");
  }
  EXPECT_EQ(parsed("u:7001@10.0.0.1,u:7001@1a"), "<u|7001|10.0.0.1:6379><u|7001|1a:6379>");
}

TEST(a_fragment, may_end_a_uri_that_another_follows) {
  EXPECT_EQ(parsed("redis://a:1#one,redis://b:2#two\nredis://c:3#"), "<a:1><b:2><c:3>");
  EXPECT_EQ(parsed("redis-sentinel://a:1#g redis://b:2"), "<sentinel:a:1/g><b:2>");
}

TEST(any_other_comment, is_refused_since_it_would_become_a_host) {
  for (const char* list : {"redis://a:1# c",
                           "a:1,b:2# c",
                           "a:1,b:2 # c",
                           "a:1,b:2,#c",
                           "# c\na:1",
                           "redis://a:1,b:2# c",
                           "redis://a:1 redis://b:2# c",
                           "redis://a:1,redis://b:2 d# c",
                           "redis://a:1,valkey://b:2# c",
                           "redis://a:1,redis://b:2#x c",
                           "redis://a:1,redis://b:2# c1",
                           "redis://a:1,redis://b:2# c.d",
                           "redis://a:1,redis://b:2# c,d",
                           "redis://a:1#c,d",
                           "redis://a:1,redis://b:2# \nc",
                           "redis://a:1,redis://b:2# redis://c:3",
                           "redis://a:1,redis://b:2#,redis://c:3",
                           "redis://a:1,redis://b:2,# c",
                           "redis://:Zq@a:1,redis://:Zq@b:2# ask ops@example.com",
                           "unix:/a# one, two",
                           "unix:/a# unix:/b",
                           "redis+sentinel://a/g# redis://b"}) {
    expect_refusal(list, "comment");
  }
  EXPECT_NE(parsed("redis://a:1,redis://b:2?password=p# q").find("ambiguous"), std::string::npos);
  expect_refusal("redis://a:1,,redis://b:2# c", "the host is missing");
}

TEST(a_node_uri, may_be_written_as_for_other_clients) {
  const example table[] = {
      {"valkey://a:1", "<a:1>"},
      {"VALKEYS://a:1", "<tls a:1>"},
      {"redis+ssl://a:1", "<tls a:1>"},
      {"redis://:@a:", "<a:6379>"},
      {"redis://u:@a:1/2/#note", "<u||a:1 db2>"},
      {"//a:1", "<a:1>"},
      {"/run/r.sock", "<unix:/run/r.sock>"},
      {"redis-socket://:p@/s?database=5", "<|p|unix:/s db5>"},
      {"redis://a:1?username=u&password=p%26+/", "<u|p&+/|a:1>"},
      {"redis://a:1/2?db=2&ssl=True&ssl_cert_reqs=required&durable=true", "<tls a:1 db2 durable>"},
      {"redis://a:1?protocol=3&dial_timeout=3s&clientName=x&", "<a:1>"},
      {"tcp://a:1?keep_alive=true&resp=3&pool_wait_timeout=1s", "<a:1>"},
      {"tls://a:1?auth=p&read_write_timeout=0&persistent=1&ssl[verify_peer]=1", "<tls |p|a:1>"},
      {"tcp://a:1?auth[]=u&auth[]=p&weight=1", "<u|p|a:1>"},
      {"ssl://a:1?auth[user]=u&auth[pass]=p&dbindex=2", "<tls u|p|a:1 db2>"},
      {"redis://:p@/run/r.sock?dbindex=2", "<|p|unix:/run/r.sock db2>"},
      {"redis+socket:///s?virtual_host=3", "<unix:/s db3>"},
      {"redis://[fe80::1%25eth0]:1", "<[fe80::1%eth0]:1>"}};
  for (const auto& [uri, node] : table) EXPECT_EQ(parsed(uri), node) << uri;
}

TEST(a_node_list, is_refused_with_the_real_cause) {
  const example table[] = {{"redis://user:123,abc@host:7001", "%2C"},
                           {"user:123,abc@host", "%2C"},
                           {"redis://u:p@s,s@h", "%2C"},
                           {"unix://u:p,q@/s", "%2C"},
                           {"redis://h?password=a,b", "%2C"},
                           {"redis://u:p/ss@h", "%2F"},
                           {"unix://u:p/ss@/s", "%2F"},
                           {"redis://h:1?password=a@b", "%40"},
                           {"redis://h?password=a#b", "%23"},
                           {"a,,b", "node 2: the entry is empty"},
                           {",a", "node 1: the entry is empty"},
                           {"'a,b", "quote"},
                           {"a:1,b:2'", "quote"},
                           {"host 6379", "host:port"},
                           {"redis:// a", "white space"},
                           {"NODES=a", "not valid in a host name"},
                           {"redis:/a", "://"},
                           {"a/1?db=2", "different databases"},
                           {":p@a?password=q", "different passwords"},
                           {"a?durabel=1", "unknown parameter"},
                           {"a?keyPrefix=x", "--key-prefix"},
                           {"redis-sentinel://a", "Sentinel"},
                           {"redis+sentinel://:p@a:1,b:2", "Sentinel"},
                           {"redis+cluster://a:1,b:2", "Cluster"},
                           {"redis://a?redis_sentinel=main", "Sentinel"},
                           {"https://a.upstash.io", "REST"},
                           {"redis://a?auth=b,c", "%2C"},
                           {"redis://a?port=1", "not a parameter"},
                           {"tls://a?ssl[verify_peer]=0", "weaken"},
                           {"tcp://a?stream[verify_peer]=1", "use rediss://"},
                           {"a?addr=b", "Cluster"},
                           {"rediss://a?ssl=false", "on and off"},
                           {"rediss://a?ssl_cert_reqs=none", "weaken"},
                           {"rediss://a?skip_verify=true", "weaken"},
                           {"rediss://a?verifyPeer=CA", "weaken"},
                           {"rediss://a/#insecure", "not supported"},
                           {"rediss://a?ssl_ca_certs=/ca", "--tls-ca"},
                           {"redis://a?ssl_cert_reqs=required", "use rediss://"}};
  for (const auto& [list, cause] : table) {
    EXPECT_NE(parsed(list).find(cause), std::string::npos) << list << " gives " << parsed(list);
  }
}

std::string any_of(std::mt19937& random, std::initializer_list<const char*> choices) {
  return choices.begin()[random() % choices.size()];
}

// Fills `plain` with random bytes, and returns them percent-encoded.
std::string random_encoded(std::mt19937& random, std::string& plain) {
  constexpr std::string_view hex = "0123456789abcDEF";
  std::string encoded;
  for (auto n = 1 + random() % 6; n > 0; --n) {
    const auto byte = 1 + random() % 255;
    plain += static_cast<char>(byte);
    encoded += {'%', hex[byte / 16], hex[byte % 16]};
  }
  return encoded;
}

std::string random_uri(std::mt19937& random, endpoint& e) {
  std::string login;
  std::string query = "?protocol=2";
  if (random() % 2 == 0) {
    login = random_encoded(random, e.username) + ":";
    login += random_encoded(random, e.password) + "@";
  } else if (random() % 2 == 0) {
    query += "&password=" + random_encoded(random, e.password);
  }
  e.database = static_cast<int>(random() % 16);
  const std::string database = std::to_string(e.database);
  if (random() % 4 == 0) {
    e.unix_path = "/";
    const std::string path = "/" + random_encoded(random, e.unix_path);
    return any_of(random, {"unix://", "redis+unix://"}) + login + path + query + "&db=" + database;
  }
  e.host = any_of(random, {"a", "redis", "db-1.example", "127.0.0.1", "::1"});
  e.port = static_cast<std::uint16_t>(1 + random() % 65535);
  e.tls = random() % 2 == 0;
  return any_of(random, {"redis", "Redis", "valkey"}) + (e.tls ? "s://" : "://") + login +
         e.name() + "/" + database + query;
}

TEST(any_endpoint, is_read_back_from_its_uri) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    endpoint e;
    const std::string uri = random_uri(random, e);
    ASSERT_EQ(described(endpoint(uri)), described(e)) << "seed " << seed << ": " << uri;
  }
}

TEST(any_node_list, is_read_back_however_it_is_typed) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    const std::string outer = any_of(random, {"", "\""});
    std::string list = any_of(random, {"", " ", "\uFEFF"}) + outer;
    std::string expected;
    for (auto n = 1 + random() % 5; n > 0; --n) {
      endpoint e;
      const std::string quote = any_of(random, {"", "'", "”"});
      list.append(quote).append(random_uri(random, e)).append(quote);
      if (n > 1 || random() % 2 == 0)
        list += any_of(random, {",", " , ", ";", " ", "\r\n", "\u00A0"});
      expected += described(e);
    }
    ASSERT_EQ(parsed(list + outer), expected) << "seed " << seed << ": " << list;
  }
}

TEST(any_unencoded_password, is_read_exactly_or_refused_without_being_shown) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string password;
    for (auto n = 1 + random() % 6; n > 0; --n) {
      password +=
          any_of(random, {"Zq", "77", ",", ";", " ", "/", "@", ":", "?", "#", "'", "\"", "&"});
    }
    SCOPED_TRACE(password);
    const std::string result = parsed("redis://u:" + password + "@a:1,redis://b:2");
    if (password.find_first_of(",/") == password.npos) {
      ASSERT_EQ(result, "<u|" + password + "|a:1><b:2>");
    } else {
      ASSERT_NE(result.find("%2"), result.npos) << result;
      ASSERT_EQ(result.find_first_of("Z7"), result.npos) << result;
    }
  }
}

// A '/' is a digit of base64, so a key can look like a host with a database or a Sentinel group.
TEST(any_private_key, is_refused_as_a_node_without_being_shown) {
  constexpr std::string_view digits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  // These are the fixed start and the length of an Ed25519 key and of a P-256 key, as PKCS #8.
  const std::pair<std::string, std::size_t> kinds[] = {
      {"MC4CAQAwBQYDK2VwBCIEI", 64}, {"MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg", 184}};
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    auto [key, size] = kinds[seed % 2];
    while (key.size() < size) key += digits[random() % digits.size()];
    const std::string line_end = any_of(random, {"", "/", "/4", "/42", "/4/"});
    for (std::size_t end = 64; end <= size; end += 64) {
      key.replace(end - line_end.size(), line_end.size(), line_end);
    }
    const std::string gap = any_of(random, {"", "\n", " "});
    std::string list = any_of(
        random, {"", "redis://", "rediss://u:p@", "redis+sentinel://", "redis+cluster://", "a:1,"});
    for (std::size_t at = 0; at < size; at += 64) list.append(key, at, 64).append(gap);
    const std::string result = parsed(list);
    for (std::size_t at = 0; at + 8 <= size; at += 8) {
      ASSERT_EQ(result.find(key.substr(at, 8)), result.npos) << list << " gives " << result;
    }
  }
}

TEST(a_pem_key, is_not_taken_for_the_flags_of_redis_cli) {
  for (const char* key : {"-----BEGIN PRIVATE KEY-----\nZq77\n-----END PRIVATE KEY-----\n",
                          "\"-----BEGIN EC PRIVATE KEY----- Zq77 -----END EC PRIVATE KEY-----\""}) {
    EXPECT_EQ(parsed(key), "invalid argument: node 1: node URI: the host looks like a key");
  }
}

TEST(a_long_name, is_not_taken_for_a_key) {
  const std::string label(63, 'A');
  EXPECT_EQ(parsed(label), "<" + label + ":6379>");
  EXPECT_EQ(parsed(label + ":1/4"), "<" + label + ":1 db4>");
  EXPECT_EQ(parsed("a." + label + "/4"), "<a." + label + ":6379 db4>");
  EXPECT_EQ(parsed(std::string(63, 'a') + "/4"), "<" + std::string(63, 'a') + ":6379 db4>");
  EXPECT_EQ(parsed("redis+sentinel://a:1/" + label + label),
            "<sentinel:a:1/" + label + label + ">");
}

}  // namespace
}  // namespace redlock
