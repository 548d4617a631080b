// write_check: knows whether a connected server refuses the writes of all locks, as a full one
// does. Only reports depend on it. The server is asked like any other, whatever the result.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H

#include <cstdint>
#include <string>
#include <string_view>

#include "client/topology/node_queries.h"

namespace redlock::client {

// A refusal begins with an error of the server, or with INFO. It ends with a granted acquire, or
// with a probe, so that an idle client notices the end too. A client that may not probe ends it
// after one health check without an error, unless INFO still shows it.
//
// A denied acquire is not yet a refusal, since an ACL may limit a user to some resources. It causes
// a probe in a script, which writes a key that every user may write, and names one that has worked.
//
// Thread safety: the loop thread.
class write_check final : private query {
 public:
  write_check(loop_context& loop, command_pipeline& pipeline, query_listener& l,
              const protocol::server_info& server, const settings& config) noexcept
      : loop_(loop), pipeline_(pipeline), listener_(l), server_(server), settings_(config) {}

  // Takes over what the handshake has shown, without a call of the listener.
  void on_set_up();
  // Call this with each health check. `tag` is the hash tag of a slot that the server owns.
  void check(std::string_view tag);
  // The server has replied to any command with this error.
  void on_error(std::string_view text);
  // The server has denied an acquire.
  void on_denied() noexcept { has_denied_ = true; }
  // True if the next granted acquire must be passed to on_granted(). Most need not be.
  [[nodiscard]] bool awaits_grant() const noexcept { return !has_sample_ || !refusal_.empty(); }
  // The server has said yes to an acquire of this key.
  void on_granted(std::string_view key);

  // The reason why the server refuses writes; empty if it is not known to.
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }
  // True if that reason is the user's ACL.
  [[nodiscard]] bool lacks_rights() const noexcept;

 private:
  enum step : std::uint8_t { plain_probe, script_probe };

  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void set_refusal(std::string_view text);

  loop_context& loop_;
  command_pipeline& pipeline_;
  query_listener& listener_;
  const protocol::server_info& server_;
  const settings& settings_;
  std::string_view tag_;
  std::string refusal_;
  // The random part of the probe's key. It is drawn once, so that the ACL log gets one entry.
  std::string probe_name_;
  std::string granted_key_;  // A sample of the keys that the server has granted; empty if none.
  // True once this connection was denied the probe or PING. Asking again would fill the ACL log.
  bool is_denied_ = false;
  // These describe the time since the last health check.
  bool has_sample_ = false;
  bool has_denied_ = false;
  bool has_refused_ = false;
  bool has_recovered_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_WRITE_CHECK_H
