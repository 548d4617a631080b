#include "diagnostics/remedies.h"

#include <fmt/format.h>

#include "api/messages/trouble_table.h"
#include "output/text.h"

namespace redlock::tool {

bool is_refusal(node_trouble kind) noexcept {
  using enum node_trouble;
  return kind == login || kind == certificate || kind == protected_mode || kind == too_old;
}

std::string redis_cli_for(const endpoint& e) {
  const std::string where = e.unix_path.empty()
                                ? fmt::format("-h {} -p {}", shell_word(e.host), e.port)
                                : "-s " + shell_word(e.unix_path);
  const bool has_password = e.username.empty() && !e.password.empty();
  return fmt::format("redis-cli {}{}{}", where, e.tls ? " --tls" : "",
                     has_password ? " --askpass" : "");
}

std::string config_fix(const std::string& client, const std::string& setting) {
  return client + " CONFIG SET " + setting + "  # save it in the configuration file too";
}

std::string acl_fix(const std::string& client, const std::string& user, const std::string& rules,
                    bool is_sentinel) {
  return fmt::format("{} ACL SETUSER {}{}  # save it too: {}", client, shell_word(user), rules,
                     is_sentinel ? "SENTINEL FLUSHCONFIG" : "ACL SAVE or CONFIG REWRITE");
}

// A server that has evicted keys is full, so the command would make its writes fail at once.
std::string eviction_fix(const std::string& client, bool has_evicted) {
  std::string fix =
      "give the locks a server of their own, since noeviction makes a full cache or queue refuse "
      "its writes; see docs/your-redis.md";
  if (!has_evicted) {
    fix += ". Only if this server has nothing but locks: " +
           config_fix(client, "maxmemory-policy noeviction");
  }
  return fix;
}

std::string fix_for(node_trouble kind, std::string_view error, const contact& to) {
  const std::string_view steps = detail::full_advice(kind, {error, to.has_tls, to.is_sentinel});
  if (steps.empty()) return "the cause is not known; compare with " + to.client + " PING";
  return fmt::format(fmt::runtime(steps), to.client,
                     to.user.empty() ? "default" : shell_word(to.user));
}

}  // namespace redlock::tool
