// Plants one bug for each check that cannot be made to fail by a server or network fault.

#include "sim/broken_clients.h"

namespace redlock::sim {
namespace {

void break_command(check target, const fault_profile& p, core::command& cmd) {
  using enum core::verb;
  if (target == check::extension && cmd.what == release) cmd.what = refill;
  if (target == check::release && cmd.what == renew) cmd.what = release;
  if (target == check::token && cmd.what == acquire) cmd.attempt = 1;
  if (target == check::ttl && cmd.what == acquire) ++cmd.ttl;
  if (target == check::max_hold && cmd.what == renew) cmd.ttl = core::milliseconds{p.ttl_ms};
}

}  // namespace

void break_output(const fault_profile& p, operation_output& out) {
  using enum core::event;
  const auto target = static_cast<check>(p.only_check - 1);
  for (core::command& cmd : out.commands) break_command(target, p, cmd);
  if (target == check::fence_quorum && out.told == acquired) ++out.fence;
  if (target == check::fence_kept && out.told == renewed) ++out.fence;
  if (target == check::validity) ++out.valid_until;
  if (target == check::grant_in_time) out.valid_until -= p.min_validity_ms * ms;
  if (target == check::renewal_in_time && out.told == expiring) out.told = renewed;
  if ((target == check::final_end || target == check::step_quorum) && out.told == lost) {
    out.is_held = true;
  }
}

}  // namespace redlock::sim
