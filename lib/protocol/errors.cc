// Most errors of Redis have no code of their own, so they are recognised by their text.

#include "protocol/errors.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <initializer_list>
#include <system_error>

#include "protocol/reader.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock::protocol {
namespace {

// The first word, if it consists of capital letters; otherwise empty.
std::string_view leading_code(std::string_view text) noexcept {
  const std::string_view word = text.substr(0, text.find(' '));
  return std::ranges::all_of(word, [](char c) { return c >= 'A' && c <= 'Z'; }) ? word : "";
}

bool has_code(const redisReply& reply, std::initializer_list<std::string_view> codes) noexcept {
  return reply.type == REDIS_REPLY_ERROR &&
         std::ranges::find(codes, code_of_error(text_of(reply))) != codes.end();
}

struct known_error {
  std::string_view part;
  node_trouble kind;
};

// These errors last until an operator acts. The first match counts. A script reports a missing
// right in different words before and since Redis 7.2.
constexpr std::array<known_error, 18> denials{{
    {"in protected mode", node_trouble::protected_mode},  // its text also says "no password is set"
    {"WRONGPASS", node_trouble::login},
    {"NOAUTH", node_trouble::login},
    {"invalid password", node_trouble::login},
    {"without any password configured", node_trouble::login},
    {"no password is set", node_trouble::login},
    {"NOPERM", node_trouble::permission},
    {"The user executing the script", node_trouble::permission},
    {"ACL failure in script", node_trouble::permission},
    {"MOVED ", node_trouble::slot_moves},
    {"non local key in a cluster node", node_trouble::slot_moves},
    {"CLUSTERDOWN", node_trouble::cluster_down},
    {"CROSSSLOT", node_trouble::wrong_uri},
    {"not allowed in cluster mode", node_trouble::wrong_uri},
    {"DB index is out of range", node_trouble::wrong_uri},
    {"unknown command", node_trouble::missing_command},
    {"Unknown Redis command", node_trouble::missing_command},
    {"Unknown command called from script", node_trouble::missing_command},
}};

node_trouble denial_in(std::string_view error) noexcept {
  const auto is_in_error = [error](const known_error& e) { return error.contains(e.part); };
  const auto* const found = std::ranges::find_if(denials, is_in_error);
  return found != denials.end() ? found->kind : node_trouble::unknown;
}

constexpr std::string_view script_location = "@user_script:";

// Redis 6.2: "ERR Error running script (call to f_…): @user_script:4: @user_script: 4: -OOM …"
bool is_wrapped(std::string_view error) noexcept {
  return (error.starts_with("ERR Error running script") && error.contains(script_location)) ||
         error.starts_with(script_location);
}

std::string_view unwrapped(std::string_view error) noexcept {
  if (!is_wrapped(error)) return error;
  const std::size_t line = error.rfind(script_location) + script_location.size();
  return error.substr(std::min(error.find_first_not_of("0123456789: -", line), error.size()));
}

}  // namespace

answer classify_error(std::string_view error) noexcept {
  if (error.contains("READONLY")) return answer::replica;
  return denial_in(error) != node_trouble::unknown ? answer::denied : answer::error;
}

node_trouble trouble_of(std::string_view error) noexcept {
  const std::string_view code = code_of_error(error);
  if (error.ends_with(" is no counter")) return node_trouble::fence_counter;
  if (code == "OOM") return node_trouble::memory;
  if (code == "MISCONF") return node_trouble::persistence;
  if (code == "NOREPLICAS") return node_trouble::replicas;
  if (code == "BUSY") return node_trouble::busy_script;
  if (code == "LOADING") return node_trouble::loading;
  if (code == "ASK" || code == "TRYAGAIN") return node_trouble::slot_moves;
  if (error.contains("during rehashing of slot")) return node_trouble::slot_moves;
  if (error.contains("while the cluster is down")) return node_trouble::cluster_down;
  if (error.contains("max number of clients")) return node_trouble::max_clients;
  if (error.contains("number of arguments for 'auth'")) return node_trouble::too_old;
  return denial_in(error);
}

node_trouble local_trouble(std::string_view error, node_trouble otherwise) {
  const auto says = [error](int code) {
    return error.contains(std::generic_category().message(code));
  };
  return says(EMFILE) && !says(ENFILE) ? node_trouble::no_descriptor : otherwise;
}

bool refuses_writes(std::string_view error) noexcept {
  const node_trouble t = trouble_of(error);
  // CLUSTERDOWN can also say that one slot has no master.
  if (t == node_trouble::cluster_down) return error.contains("cluster is down");
  return t == node_trouble::memory || t == node_trouble::persistence ||
         t == node_trouble::replicas || t == node_trouble::busy_script ||
         t == node_trouble::loading;
}

std::string_view plain_error(std::string_view error) noexcept {
  if (trouble_of(error) == node_trouble::unknown && !error.contains("READONLY")) return error;
  error = unwrapped(error.substr(0, error.find_last_not_of("\r\n ") + 1));
  // Redis 7: "OOM … script: DIGEST, on @user_script:4." Valkey 9.1 has no digest.
  if (error.contains(" on @user_script:")) error = error.substr(0, error.rfind(" script: "));
  error = error.substr(0, error.find(", with args beginning with"));
  const std::string_view code = leading_code(error);
  return code == "MISCONF" || code == "DENIED" ? error.substr(0, error.find(". ")) : error;
}

std::string name_command(std::string_view error, std::string_view script) {
  std::string named(error);
  const bool lacks_name =
      error.contains("this command or subcommand") || error.contains("command called from");
  if (!lacks_name || !error.contains(script_location)) return named;
  const std::string_view place = error.substr(error.find(script_location) + script_location.size());
  int line = util::number_in<int>(place.substr(0, place.find_first_of(":."))).value_or(0);
  for (; line > 1 && script.contains("\n"); --line) script.remove_prefix(script.find('\n') + 1);
  script = script.substr(0, script.find('\n'));
  constexpr std::string_view call = "redis.call('";
  const std::size_t at = script.find(call);
  if (line != 1 || at == script.npos || at != script.rfind(call)) return named;
  script.remove_prefix(at + call.size());
  const std::string_view plain = plain_error(error);
  return named.insert(error.find(plain) + plain.size(),
                      ": " + std::string(script.substr(0, script.find('\''))));
}

bool denies_key(std::string_view error) noexcept {
  return denial_in(error) == node_trouble::permission && error.contains(" access ") &&
         error.contains(" key");
}

bool rejects_credentials(std::string_view error) noexcept {
  return error.contains("WRONGPASS") || error.contains("NOAUTH") ||
         error.contains("invalid password");
}

std::string_view code_of_error(std::string_view error) noexcept {
  const std::string_view code = leading_code(unwrapped(error));
  return code.empty() && is_wrapped(error) ? "ERR" : code;
}

bool is_wrong_type(std::string_view error) noexcept { return error.contains("WRONGTYPE"); }

std::string_view password_hint(std::string_view password) noexcept {
  if (util::trailing_blank(password) != 0)
    return "the password ends with a space or other white space";
  if (util::leading_blank(password) != 0)
    return "the password begins with a space or other white space";
  if (const std::size_t n = util::leading_quote(password);
      n != 0 && password.size() > n &&
      util::leading_quote(password.substr(password.size() - n)) == n) {
    return "quotes around a password count as part of it";
  }
  if (password.contains('\0')) return "the password may be UTF-16: save it as UTF-8";
  return {};
}

std::string explain_auth(std::string_view error, std::string_view hint) {
  std::string why = "refused";
  if (error.contains("WRONGPASS") || error.contains("invalid password")) {
    why = "wrong user name or password, or a disabled user";
  } else if (error.contains("protected mode")) {  // its text also says "no password is set"
    why = "the server is in protected mode, and takes no client from another machine";
  } else if (error.contains("without any password") || error.contains("no password is set")) {
    why = "a password is given, and the server has none";
  } else if (error.contains("unknown command")) {
    const bool has_header = error.substr(0, error.find(',')).contains("PROXY");
    why = has_header ? "the server got a PROXY header" : "the server does not know AUTH";
  } else if (error.contains("max number of clients")) {
    why = "the server has its max number of clients";
  } else if (error.contains("wrong number of arguments")) {
    why = "the server knows no user names, and so is older than Redis 6";
  }
  const std::string_view code = leading_code(error);
  if (!code.empty()) why.append(" (").append(code).append(")");
  if (!hint.empty() && rejects_credentials(error)) why.append("; ").append(hint);
  return why;
}

bool is_unknown_script(const redisReply& reply) noexcept {
  return reply.type == REDIS_REPLY_ERROR && text_of(reply).starts_with("NOSCRIPT");
}

bool lacks_evalsha(const redisReply& reply) noexcept {
  const std::string_view said = text_of(reply);
  if (reply.type != REDIS_REPLY_ERROR) return false;
  if (said.starts_with("NOPERM")) return said.contains("to run the 'evalsha' command");
  return said.contains("unknown command") && said.substr(0, said.find(',')).contains("EVALSHA");
}

bool rejects_keys(const redisReply& reply) noexcept {
  const std::string_view code = leading_code(text_of(reply));
  return reply.type == REDIS_REPLY_ERROR && (code == "NOPERM" || code == "CROSSSLOT");
}

bool is_not_ready(const redisReply& reply) noexcept {
  return has_code(reply, {"LOADING", "BUSY", "TRYAGAIN", "MASTERDOWN"});
}

bool is_transient(const redisReply& reply) noexcept {
  return is_not_ready(reply) || has_code(reply, {"OOM", "MISCONF", "NOREPLICAS"});
}

bool is_redirection(const redisReply& reply) noexcept {
  if (reply.type != REDIS_REPLY_ERROR) return false;
  return has_code(reply, {"MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN"}) ||
         text_of(reply).contains("non local key in a cluster node") ||
         text_of(reply).contains("while the cluster is down") ||
         text_of(reply).contains("during rehashing of slot");
}

bool is_denied(const redisReply& reply) noexcept {
  return reply.type == REDIS_REPLY_ERROR && classify_error(text_of(reply)) == answer::denied;
}

}  // namespace redlock::protocol
