#include "core/safety/role_check.h"

namespace redlock::core {

void role_check::on_set_up(bool is_verified, time_point written) noexcept {
  is_verified_ = is_verified;
  awaits_record_ = false;
  written_ = answered_ = written;
}

// A check that is still unanswered counts here, so a slow server gets at most one more per second.
bool role_check::is_due(const command& c, time_point now) const noexcept {
  return applies_to(c) && now - written_ > role_check_lasts;
}

bool role_check::covers(const command& c, time_point written) const noexcept {
  return !applies_to(c) || (!awaits_record_ && written - answered_ <= role_check_lasts);
}

}  // namespace redlock::core
