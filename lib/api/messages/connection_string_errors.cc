// These strings are translated but never accepted. Their separators also separate our nodes, and
// several addresses in one of them are replicas or shards, not independent masters.

#include "api/messages/connection_string_errors.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/config/uri.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock::detail {
namespace {

using word_list = std::vector<std::string_view>;

constexpr std::string_view blank_characters = " \t\r\n";

// What a connection string says, in our terms.
struct translation {
  std::optional<endpoint> address;
  std::optional<std::uint16_t> port;
  std::optional<int> database;
  std::string username;
  bool has_password = false;
  bool has_list = false;  // of Sentinels or cluster nodes
  bool tls = false;
  endpoint deployment;      // only its topology, further addresses, group and Sentinel login
  std::string_view advice;  // Advice on the first setting that a URI cannot express.

  void advise(std::string_view text) {
    if (advice.empty()) advice = text;
  }

  void add_address(std::string_view text) {
    const bool is_bare_ipv6 = text.contains("::") && text.find_first_of("[/@") == text.npos;
    auto found = try_uri(is_bare_ipv6 ? std::string("[").append(text) + "]" : std::string(text));
    if (!address) {
      address = std::move(found);
    } else if (found && found->unix_path.empty()) {
      deployment.more_addresses.push_back({found->host, found->port});
    }
  }

  // `name`: the setting's, with its qualifiers, in lower case.
  void add_named(const std::string& name, parameter kind, std::string_view value) {
    const bool is_sentinel = name.contains("sentinel");
    if (kind == parameter::master) {
      deployment.topology = topology::sentinel;
      deployment.master_name = value;
    } else if (kind == parameter::address) {
      if (deployment.topology != topology::sentinel) {
        deployment.topology = is_sentinel ? topology::sentinel : topology::cluster;
      }
      if (!std::exchange(has_list, true)) address.reset();  // Spring then ignores `host`
      while (!value.empty()) add_address(util::trim_blanks(util::take_word(value, ',')));
    } else if (is_sentinel && is_password(kind)) {
      deployment.sentinel_password = "set";
    } else if (is_sentinel &&
               (kind == parameter::username || kind == parameter::sentinel_username)) {
      deployment.sentinel_username = value;
    } else if (!has_list || (kind != parameter::host && kind != parameter::port)) {
      add(kind, value);
    }
  }

  void add(parameter kind, std::string_view value) {
    if (kind == parameter::host) {
      add_address(value);
    } else if (kind == parameter::port) {
      port = util::number_in<std::uint16_t>(value);
    } else if (kind == parameter::database) {
      database = util::number_in<int>(value);
    } else if (kind == parameter::username) {
      username = value;
    } else if (is_password(kind)) {
      has_password = true;
    } else if (kind == parameter::tls) {
      tls = boolean_in(value).value_or(true);
    } else if (kind == parameter::unknown || kind == parameter::durable) {
      advise("it has other settings, which are left out here");
    } else {
      advise(objection_to(kind, value));
    }
  }

  [[noreturn]] void reject(std::string_view form) const {
    endpoint e = address.value_or(endpoint());
    if (!address) e.host = "HOST";
    if (!has_list) e.port = port.value_or(e.port);
    e.database = database.value_or(e.database);
    e.tls = e.tls || tls;
    // Lettuce and redis-cli take a lone name before the '@' for the password.
    if (e.password.empty()) e.password = std::exchange(e.username, {});
    if (!username.empty()) e.username = username;
    if (has_password) e.password = "set";
    std::string text(form);
    if (e.topology == topology::standalone && e.unix_path.empty()) {
      e.topology = deployment.topology;
      e.more_addresses = deployment.more_addresses;
      e.master_name = deployment.master_name;
      e.sentinel_username = deployment.sentinel_username;
      e.sentinel_password = deployment.sentinel_password;
    }
    if (e.topology == topology::standalone && !e.more_addresses.empty()) {
      text += ": list each independent master as a URI, and no replicas or shards; for a Cluster";
      e.topology = topology::cluster;
    }
    text += ": write " + masked_uri(e);
    if (!e.password.empty()) text += " (percent-encode the password)";
    if (!advice.empty()) text.append("; ").append(advice);
    reject_uri(text);
  }
};

std::string_view unquoted(std::string_view text) {
  text = util::trim_blanks(text);
  const std::size_t quote = util::leading_quote(text);
  if (quote == 0) return text;
  text.remove_prefix(quote);
  const std::size_t last = text.size() - std::min(quote, text.size());
  return util::leading_quote(text.substr(last)) == quote ? text.substr(0, last) : text;
}

// Separators do not count within quotes that open a word or a value, or after a backslash.
word_list split_words(std::string_view text, std::string_view separators) {
  word_list words;
  std::size_t begin = 0;
  char quote = 0;
  for (std::size_t i = 0; i <= text.size(); ++i) {
    if (i == text.size() || (quote == 0 && separators.contains(text[i]))) {
      const std::string_view word = util::trim_blanks(text.substr(begin, i - begin));
      if (!word.empty()) words.push_back(word);
      begin = i + 1;
    } else if (text[i] == '\\' && i + 1 < text.size() && text[i + 1] != '\n') {
      ++i;
    } else if (text[i] == quote) {
      quote = 0;
    } else if (quote == 0 && (text[i] == '\'' || text[i] == '"')) {
      if (i == begin || text[i - 1] == '=' || text[i - 1] == ' ') quote = text[i];
    }
  }
  return words;
}

// The meaning of NAME in NAME=value. It may be qualified, as in "REDIS_HOST", "spring.redis.host",
// "jdbc:redis:Server" and "Redis(host". Nothing for a word without a name, such as a URI.
std::optional<parameter> setting_in(std::string_view word) {
  if (word.starts_with("export ")) word.remove_prefix(word.find(' '));
  const std::size_t equals = word.find('=');
  std::string name = util::lower_case(util::trim_blanks(word.substr(0, equals)));
  if (equals == word.npos || name.find_first_of("/?@,; \t") != name.npos) return {};
  if (name.ends_with(".enabled")) name.resize(name.rfind('.'));
  if (name.contains(':') && !name.starts_with("jdbc:")) return {};
  std::string bare = name;
  std::erase_if(bare, [](char c) { return c == '.' || c == '_' || c == '-'; });
  for (const char* const list : {"sentinelnodes", "sentinelhosts", "sentinels", "clusternodes"}) {
    if (bare.ends_with(list)) return parameter::address;
  }
  if (bare.ends_with("sentinelmaster")) return parameter::master;
  if (bare.ends_with("sentinelpassword")) return parameter::password;
  name.erase(0, name.find_last_of(".:(") + 1);
  if (const parameter kind = parameter_named(name); kind != parameter::unknown) return kind;
  if (name.ends_with("password")) return parameter::password;
  for (const std::string_view product : {"rediscli", "redis", "valkey"}) {
    if (name.starts_with(product)) return parameter_named(name.substr(product.size()));
  }
  return parameter::unknown;
}

std::string_view value_in(std::string_view word) {
  word.remove_prefix(word.find('=') + 1);
  if (word.ends_with(')')) word.remove_suffix(1);
  return unquoted(word);
}

bool is_known_setting(std::string_view word) {
  return setting_in(word).value_or(parameter::unknown) != parameter::unknown;
}

bool is_password_setting(std::string_view word) {
  return is_password(setting_in(word).value_or(parameter::unknown));
}

// A password may contain the separators that its format does not use. This picks the separator
// that sets the password apart, and among several the one that yields the most settings.
word_list split_settings(std::string_view text, bool has_password) {
  word_list best;
  std::ptrdiff_t most = 0;
  for (const std::string_view separators : {"\n", ",\n", ";\n", " \t\n"}) {
    word_list words = split_words(text, separators);
    const auto count = std::ranges::count_if(words, is_known_setting);
    if (count <= most || has_password != std::ranges::any_of(words, is_password_setting)) continue;
    most = count;
    best = std::move(words);
  }
  return best;
}

// The first word without what names the whole string: "jdbc:" or "ConnectionStrings__Redis=".
std::string_view without_label(std::string_view word) {
  if (word.starts_with("jdbc:") && word.contains("://")) return word.substr(5);
  if (setting_in(word) != parameter::unknown) return word;
  const std::string name = util::lower_case(word.substr(0, word.find('=')));
  const bool is_label =
      std::ranges::any_of(word_list{"redis", "valkey", "connectionstring", "connection_string"},
                          [&name](std::string_view end) { return name.ends_with(end); });
  return is_label ? value_in(word) : word;
}

[[noreturn]] void reject_settings(word_list words) {
  translation t;
  if (!words.empty()) words.front() = without_label(words.front());
  for (const std::string_view word : words) {
    if (const auto kind = setting_in(word)) {
      t.add_named(util::lower_case(word.substr(0, word.find('='))), *kind, value_in(word));
    } else if (word != "export") {
      // After the password, a word without a port could be the rest of it.
      const auto node = try_uri(word);
      const bool follows_password = t.has_password || !t.deployment.sentinel_password.empty();
      if (!follows_password || (node && word == node->name())) t.add_address(word);
    }
  }
  t.reject("these are another client's settings");
}

bool is_cli_name(std::string_view word) {
  word.remove_prefix(word.rfind('/') + 1);
  return is_one_of(word, "redis-cli valkey-cli keydb-cli redis-cli.exe redli iredis");
}

// The arguments of a redis-cli command in `text`, which may also come without the program's name.
word_list cli_arguments(std::string_view text) {
  word_list words = split_words(text, blank_characters);
  const auto name = std::ranges::find_if(words, is_cli_name);
  if (name != words.end()) words.erase(words.begin(), name + 1);
  std::erase(words, "\\");
  if (words.size() < 2 || !words.front().starts_with('-')) return {};
  // A YAML list and a key in PEM start with dashes too.
  return words.front() == "-" || words.front().starts_with("---") ? word_list{} : words;
}

// The meaning of a flag of redis-cli, if it takes a value.
std::optional<parameter> cli_value_of(std::string_view flag) {
  if (is_one_of(flag, "-h -s -u --host --uri --url")) return parameter::host;
  if (is_one_of(flag, "-p --port")) return parameter::port;
  if (is_one_of(flag, "-n")) return parameter::database;
  if (is_one_of(flag, "--user")) return parameter::username;
  if (is_one_of(flag, "-a --pass --auth --password")) return parameter::password;
  if (is_one_of(flag, "--cacert --cacertdir --cert --key --sni --tls-ciphers --tls-ciphersuites")) {
    return parameter::tls_setting;
  }
  return {};
}

[[noreturn]] void reject_cli(const word_list& words, bool has_password) {
  translation t;
  t.has_password = has_password;
  bool has_host = false;
  bool is_cut =
      false;  // by white space in the password of a URI, whose start then looks like a host
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view flag = words[i];
    if (const auto kind = cli_value_of(flag); kind && i + 1 < words.size()) {
      has_host = has_host || kind == parameter::host;
      t.add(*kind, unquoted(words[++i]));
    } else if (flag.contains('@')) {
      is_cut = true;
    } else if (flag == "--tls") {
      t.tls = true;
    } else if (flag == "--askpass") {
      t.has_password = true;
    } else if (flag == "--insecure") {
      t.add(parameter::skip_verify, "true");
    } else if (flag == "-c") {
      t.deployment.topology = topology::cluster;
    } else if (flag.starts_with('-') && !is_one_of(flag, "-2 -3 --raw --no-auth-warning")) {
      t.add(parameter::unknown, {});
    }
  }
  if (!has_host) t.add_address("127.0.0.1");
  if (is_cut) t.address.reset();
  t.reject("this is a redis-cli command");
}

// For "NAME=URI", "NAME: URI", "jdbc:URI" and "function('URI')".
void reject_wrapped_uri(std::string_view text) {
  const std::size_t mark = std::min(text.find("://"), text.find("unix:/"));
  if (mark == text.npos) return;
  const std::size_t begin = text.find_last_of("=:( \t'\"", mark - 1) + 1;
  const std::string before = util::lower_case(text.substr(0, std::min(begin, mark)));
  const std::size_t last = before.find_last_not_of(" \t'\"");
  if (mark == 0 || last == before.npos || before.find_first_of("@,;/") != before.npos ||
      !std::string_view("=:(").contains(before[last])) {
    return;
  }
  std::string_view uri = util::trim_blanks(text.substr(begin));
  if (before.ends_with('\'') || before.ends_with('"'))
    uri = uri.substr(0, uri.rfind(before.back()));
  translation t;
  t.add_address(uri);
  constexpr std::string_view form = "remove the name in front of the URI";
  if (!t.address) reject_uri(form);
  t.reject(form);
}

}  // namespace

void reject_foreign_login(std::string_view text) {
  text = unquoted(text);
  const word_list parts = split_words(text, ",; \t\n");
  const bool has_password = std::ranges::any_of(parts, is_password_setting);
  if (const word_list arguments = cli_arguments(text); !arguments.empty()) {
    reject_cli(arguments, has_password);
  }
  if (has_password) reject_settings(split_settings(text, true));
}

void reject_foreign_address(std::string_view text) {
  text = unquoted(text);
  reject_wrapped_uri(text);
  // With credentials, what looks like a setting may be a part of the password.
  if (text.contains('@') || has_password_parameter(text)) return;
  if (const word_list parts = split_settings(text, false); !parts.empty()) reject_settings(parts);
}

}  // namespace redlock::detail
