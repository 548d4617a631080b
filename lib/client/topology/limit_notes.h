// limit_notes: finds out whether the clients of one server disagree on its ttl_limit (D11). Two
// expiring keys hold the shortest guard and the longest TTL among them. They only cause a warning.
//
// A client without a limit writes nothing, unless it finds a guard that is too short for it.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_LIMIT_NOTES_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_LIMIT_NOTES_H

#include <optional>
#include <string>
#include <string_view>

#include "client/transport/command_pipeline.h"

namespace redlock::client {

// Thread safety: the loop thread.
class limit_notes final : private query {
 public:
  class handler {
   public:
    virtual void on_warnings_changed() noexcept = 0;

   protected:
    ~handler() = default;
  };

  limit_notes(command_pipeline& pipeline, handler& h, const settings& config, std::size_t entry);

  // Reads the notes, and then writes those that are due. `tag` is of a slot that the server owns.
  void check(std::string_view tag);
  void on_disconnected() noexcept { is_denied_ = false; }

  [[nodiscard]] std::optional<node_warning> warning() const;

 private:
  enum step : std::uint8_t { read_guard, read_ttl, write_guard, write_ttl };
  struct note {
    core::milliseconds own;
    std::optional<core::milliseconds> stored = {};
    core::time_point refresh_at{};
  };

  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void write_if_due(note& n, step with, core::time_point now);
  [[nodiscard]] bool is_guard_too_short() const noexcept {
    return guard_.stored && *guard_.stored < ttl_.own;
  }

  command_pipeline& pipeline_;
  handler& handler_;
  const bool has_limit_;
  const bool may_write_;
  std::string_view tag_;
  note guard_;
  note ttl_;
  bool is_denied_ = false;  // on this connection; asking again would fill the ACL log
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_LIMIT_NOTES_H
