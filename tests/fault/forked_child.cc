#include "forked_child.h"

#include <chrono>

#include "client_plan.h"
#include "testimony.h"

namespace redlock::fault {

void forked_child::fork_if_told(lease& held, std::unique_ptr<lock_manager>& locks,
                                std::uint32_t resource) {
  if (process_ && !process_->ended()) return;
  await_end();
  if (!page_.must_fork.exchange(false)) return;
  process_.emplace(live::forked{[&] {
    if (held.held()) detail::broken("a forked child holds its parent's lease");
    held = lease();
    locks.reset();
    compete_for(resource);
    return 0;
  }});
}

void forked_child::await_end() {
  if (!process_) return;
  if (process_->wait() != 0) detail::broken("a forked child has failed");
  process_.reset();
  ++page_.forks;
}

void forked_child::compete_for(std::uint32_t resource) {
  constexpr std::chrono::milliseconds brief{500};
  lock_manager locks(options_);
  const result<lease> held =
      locks.acquire(resource_name(resource), {.ttl = brief, .wait = brief, .fenced = true});
  if (!held) return;
  testimony seen(page_, resource);
  seen.look(*held);
  seen.look(*held);
}

}  // namespace redlock::fault
