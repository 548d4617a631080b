// Most errors of Redis have no code of their own, so they are recognised by their text.

#include "protocol/errors.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <array>
#include <initializer_list>

#include "protocol/reader.h"
#include "util/user_input.h"

namespace redlock::protocol {
namespace {

bool contains(std::string_view text, std::string_view part) noexcept {
  return text.find(part) != std::string_view::npos;
}

// The first word, if it consists of capital letters; otherwise empty.
std::string_view leading_code(std::string_view text) noexcept {
  const std::string_view word = text.substr(0, text.find(' '));
  return std::ranges::all_of(word, [](char c) { return c >= 'A' && c <= 'Z'; }) ? word : "";
}

bool has_code(const redisReply& reply, std::initializer_list<std::string_view> codes) noexcept {
  return reply.type == REDIS_REPLY_ERROR &&
         std::ranges::find(codes, code_of_error(text_of(reply))) != codes.end();
}

}  // namespace

answer classify_error(std::string_view error) noexcept {
  // These errors show a wrong or missing password, a missing right, or a server that can never be a
  // node. A script reports a missing right in different words before and since Redis 7.2.
  static constexpr std::array<std::string_view, 15> denied{"NOPERM",
                                                           "without any password configured",
                                                           "no password is set",
                                                           "in protected mode",
                                                           "The user executing the script",
                                                           "ACL failure in script",
                                                           "MOVED ",
                                                           "CROSSSLOT",
                                                           "CLUSTERDOWN",
                                                           "not allowed in cluster mode",
                                                           "non local key in a cluster node",
                                                           "unknown command",
                                                           "Unknown Redis command",
                                                           "Unknown command called from script",
                                                           "DB index is out of range"};
  if (contains(error, "READONLY")) return answer::replica;
  if (rejects_credentials(error)) return answer::denied;
  for (const std::string_view part : denied) {
    if (contains(error, part)) return answer::denied;
  }
  return answer::error;
}

bool rejects_credentials(std::string_view error) noexcept {
  return contains(error, "WRONGPASS") || contains(error, "NOAUTH") ||
         contains(error, "invalid password");
}

std::string_view code_of_error(std::string_view error) noexcept {
  // Redis 6.2: "ERR Error running script (call to f_…): @user_script:4: @user_script: 4: -OOM …"
  constexpr std::string_view location = "@user_script:";
  const bool is_wrapped =
      error.starts_with("ERR Error running script") || error.starts_with(location);
  const std::size_t at = error.rfind(location);
  if (!is_wrapped || at == std::string_view::npos) return leading_code(error);
  const std::size_t inner = error.find_first_not_of("0123456789: -", at + location.size());
  const std::string_view code = leading_code(error.substr(std::min(inner, error.size())));
  return code.empty() ? "ERR" : code;
}

bool is_wrong_type(std::string_view error) noexcept { return contains(error, "WRONGTYPE"); }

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
  if (password.find('\0') != password.npos) return "the password may be UTF-16: save it as UTF-8";
  return {};
}

std::string explain_auth(std::string_view error, std::string_view hint) {
  std::string why = "refused";
  if (contains(error, "WRONGPASS") || contains(error, "invalid password")) {
    why = "the user name or the password is wrong";
  } else if (contains(error, "protected mode")) {  // its text also says "no password is set"
    why = "the server is in protected mode, and takes no client from another machine";
  } else if (contains(error, "without any password") || contains(error, "no password is set")) {
    why = "a password is given, and the server has none";
  } else if (contains(error, "unknown command")) {
    why = "the server does not know AUTH";
  } else if (contains(error, "max number of clients")) {
    why = "the server has its max number of clients";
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
  if (said.starts_with("NOPERM")) return contains(said, "to run the 'evalsha' command");
  return contains(said, "unknown command") && contains(said.substr(0, said.find(',')), "EVALSHA");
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
         contains(text_of(reply), "non local key in a cluster node") ||
         contains(text_of(reply), "while the cluster is down") ||
         contains(text_of(reply), "during rehashing of slot");
}

bool is_denied(const redisReply& reply) noexcept {
  return reply.type == REDIS_REPLY_ERROR && classify_error(text_of(reply)) == answer::denied;
}

}  // namespace redlock::protocol
