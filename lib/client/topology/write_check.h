// write_check: enters the errors of a connected server in its trouble_record, and finds out when
// they have ended. The server is asked like any other, whatever the result.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H

#include <set>
#include <string>
#include <string_view>

#include "client/topology/node_queries.h"
#include "client/topology/trouble_record.h"

namespace redlock::client {

// A refusal of all locks begins with an error such as OOM, or with INFO. It ends with a granted
// acquire, or with a probe, so that an idle client notices the end too. A client that may not probe
// ends it after one health check without an error, unless INFO still shows it.
//
// Any other error concerns only its kind of call, since an ACL may limit a user to some resources.
// It ends with the next such call that works, or after one health check without an error. A probe
// in a script shows whether all acquires fail, and whether a denied command is still denied. A
// denied key takes the votes only if the server has granted that key before.
//
// Thread safety: the loop thread.
class write_check final : private query {
 public:
  write_check(loop_context& loop, command_pipeline& pipeline, query_listener& l,
              const protocol::server_info& server, const settings& config,
              trouble_record& record) noexcept
      : loop_(loop),
        pipeline_(pipeline),
        listener_(l),
        server_(server),
        settings_(config),
        record_(record) {}

  // Takes over what the handshake has shown, without a call of the listener.
  void on_set_up();
  // Call this with each health check. `tag` is the hash tag of a slot that the server owns.
  void check(std::string_view tag);
  // The server has replied to any command with this error.
  void on_error(std::string_view text);
  // A script has failed with this error.
  void on_failed(const core::command& c, std::string_view text);
  // True if a yes to this command must be passed to on_yes(). Most need not be.
  [[nodiscard]] bool awaits_yes(const core::command& c) const noexcept {
    return !record_.empty() || (!has_sample_ && c.what == core::verb::acquire);
  }
  void on_yes(const core::command& c, std::string_view key);

 private:
  void probe(trouble_scope s);
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void set(trouble_scope s, std::string_view error);

  loop_context& loop_;
  command_pipeline& pipeline_;
  query_listener& listener_;
  const protocol::server_info& server_;
  const settings& settings_;
  trouble_record& record_;
  std::string_view tag_;
  // The random part of the probe's key. It is drawn once, so that the ACL log gets one entry.
  std::string probe_name_;
  std::string granted_key_;  // A sample of the keys that the server has granted; empty if none.
  // True once this connection was denied the probe or PING. Asking again would fill the ACL log.
  bool is_denied_ = false;
  // These describe the time since the last health check.
  bool has_sample_ = false;
  bool has_recovered_ = false;
  std::set<trouble_scope> failed_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H
