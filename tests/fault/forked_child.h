// forked_child: the copy that a client makes of itself while it holds a lease.

#ifndef REDLOCK_FAULT_FORKED_CHILD_H
#define REDLOCK_FAULT_FORKED_CHILD_H

#include <cstdint>
#include <memory>
#include <optional>

#include "ledger.h"
#include "redlock/redlock.h"
#include "support/process.h"

namespace redlock::fault {

// The child destroys the lease and the manager that it has inherited, which must not affect the
// parent's lock. It then competes for that lock with a manager of its own, and writes a grant to
// the parent's page. The parent carries on, and aborts if the child fails. One thread.
class forked_child {
 public:
  // Both must outlive this object.
  forked_child(page& where, const options& o) : page_(where), options_(o) {}

  // Forks if the page says so, unless the previous child is still running. `held` is a lease of
  // `locks` on `resource`.
  void fork_if_told(lease& held, std::unique_ptr<lock_manager>& locks, std::uint32_t resource);

  void await_end();

 private:
  void compete_for(std::uint32_t resource);

  page& page_;
  const options& options_;
  std::optional<live::process> process_;
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_FORKED_CHILD_H
