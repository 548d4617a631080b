// role_check: decides whether the votes on one connection rest on a recent check of the server's
// role (D2). A server can be demoted, resynchronised and promoted again on an open connection, and
// only such a check shows that.
//
// A server answers a connection's commands in order. So every check that was written before a vote
// has had its result by the time the vote arrives.

#ifndef REDLOCK_LIB_CORE_SAFETY_ROLE_CHECK_H
#define REDLOCK_LIB_CORE_SAFETY_ROLE_CHECK_H

#include "core/safety/messages.h"

namespace redlock::core {

// How long after its write a check of the role covers votes. This exceeds sample_every, so the
// regular checks of a healthy client cover all its votes.
inline constexpr nanoseconds role_check_lasts = std::chrono::seconds{1};

class role_check {
 public:
  // A handshake that was written at `written` has succeeded. If the server has not identified
  // itself in it, its role cannot be checked, and its votes need no check (D3).
  void on_set_up(bool is_verified, time_point written) noexcept;

  // True if a check must be written ahead of `c`, which is about to be written.
  [[nodiscard]] bool is_due(const command& c, time_point now) const noexcept;
  void on_written(time_point now) noexcept { written_ = now; }
  // The check that was written at `written` has shown a master.
  void on_answered(time_point written) noexcept { answered_ = written; }
  // A check has ended with an error, which is no answer.
  void on_failed() noexcept { written_ = answered_; }

  // A check has shown a new replication ID, but no promotion. Only the promotion record can tell
  // whether there was one, so no vote on an acquire or adoption counts until on_record_read() (D7).
  void await_record() noexcept { awaits_record_ = true; }
  void on_record_read() noexcept { awaits_record_ = false; }
  [[nodiscard]] bool awaits_record() const noexcept { return awaits_record_; }

  // True if a yes to `c`, which was written at `written`, may count as a vote.
  [[nodiscard]] bool covers(const command& c, time_point written) const noexcept;

 private:
  [[nodiscard]] bool applies_to(const command& c) const noexcept {
    return is_verified_ && (c.what == verb::acquire || c.is_adoption);
  }

  bool is_verified_ = false;
  bool awaits_record_ = false;
  time_point written_{};   // When the latest check that has not failed was written.
  time_point answered_{};  // When the latest answered check was written.
};

}  // namespace redlock::core

#endif  // REDLOCK_LIB_CORE_SAFETY_ROLE_CHECK_H
