// errors: what the errors of servers mean.

#ifndef REDLOCK_LIB_PROTOCOL_ERRORS_H
#define REDLOCK_LIB_PROTOCOL_ERRORS_H

#include <string>
#include <string_view>

#include "redlock/failure.h"

struct redisReply;

namespace redlock::protocol {

using detail::node_trouble;
using detail::trouble_scope;

// What is wrong with a node.
struct trouble {
  trouble_scope scope = trouble_scope::none;
  node_trouble kind = node_trouble::unknown;
  std::string evidence = {};  // An error of the server, or what the client has seen.
};

// What an error of the server means. Known errors are found anywhere in the text, since servers
// wrap the errors of commands inside a script.
[[nodiscard]] redlock::answer classify_error(std::string_view error) noexcept;

// The kind of an error of the server, for the choice of a remedy.
[[nodiscard]] node_trouble trouble_of(std::string_view error) noexcept;

// The kind of an error of this machine: `no_descriptor` if it says so, or else `otherwise`.
[[nodiscard]] node_trouble local_trouble(std::string_view error, node_trouble otherwise);

// True if a node's trouble says more than a timeout of that node does.
[[nodiscard]] inline bool explains_timeout(trouble_scope s, node_trouble t) noexcept {
  return s == trouble_scope::connection && t != node_trouble::silent && t != node_trouble::unknown;
}

// True if the user lacks a permission, or the server a command.
[[nodiscard]] inline bool is_lack(node_trouble t) noexcept {
  return t == node_trouble::permission || t == node_trouble::missing_command;
}

// True for an error with which the server refuses every lock for now, whatever its key.
[[nodiscard]] bool refuses_writes(std::string_view error) noexcept;

// The part of an error that helps an operator: without a script's digest and line, and without
// the paragraphs that some errors have. An unknown error is returned whole.
[[nodiscard]] std::string_view plain_error(std::string_view error) noexcept;

// Adds the name of a denied or missing command to an error that gives only its line in `script`.
[[nodiscard]] std::string name_command(std::string_view error, std::string_view script);

// True if the user may not access one of a command's keys. Servers do not say which.
[[nodiscard]] bool denies_key(std::string_view error) noexcept;

// Whether the error says that the password or token is wrong, expired or missing.
[[nodiscard]] bool rejects_credentials(std::string_view error) noexcept;

// The error's code, such as "OOM"; empty if it has none. Where Redis 6.2 wraps the error of a
// command inside a script, this is the command's code, which later servers put first.
[[nodiscard]] std::string_view code_of_error(std::string_view error) noexcept;

// Whether the error says that a key is not of the type that the command is for.
[[nodiscard]] bool is_wrong_type(std::string_view error) noexcept;

// Explains why AUTH was refused. The message contains only the error code from the server's text,
// since some servers repeat the password. `hint` is added if the password was wrong.
[[nodiscard]] std::string explain_auth(std::string_view error, std::string_view hint = {});

// A static text that names a likely typing mistake, such as a trailing space; empty if none.
[[nodiscard]] std::string_view password_hint(std::string_view password) noexcept;

// Whether the error says that the script is not in the server's cache.
[[nodiscard]] bool is_unknown_script(const redisReply& reply) noexcept;

// True if the error says that the server, or this user, cannot run scripts by their digest.
[[nodiscard]] bool lacks_evalsha(const redisReply& reply) noexcept;

// True for an error that lasts until an operator acts.
[[nodiscard]] bool is_denied(const redisReply& reply) noexcept;

// True for an error of a server that serves nobody for now, such as LOADING or BUSY.
[[nodiscard]] bool is_not_ready(const redisReply& reply) noexcept;

// True for an error that usually ends by itself: those of is_not_ready(), and refused writes such
// as OOM.
[[nodiscard]] bool is_transient(const redisReply& reply) noexcept;

// True if a cluster node does not serve the command's hash slot at present (V8). A script may have
// run in part.
[[nodiscard]] bool is_redirection(const redisReply& reply) noexcept;

// True if the server has refused a call before starting it, perhaps only because of some of its
// keys.
[[nodiscard]] bool rejects_keys(const redisReply& reply) noexcept;

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_ERRORS_H
