// testimony: how a client writes down, in its page of the ledger, what it believes and what it
// waits for.

#ifndef REDLOCK_FAULT_TESTIMONY_H
#define REDLOCK_FAULT_TESTIMONY_H

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "ledger.h"
#include "redlock/redlock.h"

namespace redlock::fault {

// What one lease was seen to be. Looks at it again and again, and writes down an interval in which
// it was certainly held, never more than that, however slow, stopped or dead the process is:
//
//     before ── held()? yes ── after                     before ── held()? yes ── after
//            ·····x·····                                        ·····y·····
//                             [from ───────────── until]
//
// held() reads the clock at some instant x between the two readings around it, and says true of
// that instant only. A lease that is no longer held is never held again (rule N4). So of two looks
// that both saw it held, it was held all the time from x of the first to y of the later one, and
// that covers the first's `after` to the later one's `before`. A single look proves no interval,
// and nothing is added after the last. A process that is stopped between two looks adds the time
// in between only if it then finds the lease still held: it believed in it all along.
//
// It also writes down the last expires_at() that it saw. That claim outlasts the loss of the lease
// and the death of the process, and ends early only with this object. So destroy it before the
// lease is released, destroyed or detached, or its manager is closed.
//
// Thread safety: one thread at a time.
class testimony {
 public:
  // `most` and `owner`: as in belief.
  testimony(page& where, std::uint32_t resource, std::uint32_t most = 1, std::uint32_t owner = 0)
      : page_(where), resource_(resource), most_(most), owner_(owner) {}
  testimony(const testimony&) = delete;
  testimony& operator=(const testimony&) = delete;
  ~testimony() {
    if (mine_ != nullptr) mine_->valid_until = std::min(mine_->valid_until.load(), ticks());
  }

  // Whether the lease is held; written down.
  bool look(const lease& l) {
    const std::int64_t before = ticks();
    if (!l.held()) return false;
    if (mine_ == nullptr) {
      open(ticks());
    } else {
      mine_->until = before;
    }
    if (const clock::time_point end = l.expires_at(); end != clock::time_point{}) {
      mine_->valid_until = end.time_since_epoch().count();
    }
    return true;
  }

  // The last expires_at() that a look saw, or the clock's epoch.
  [[nodiscard]] clock::time_point valid_until() const {
    return clock::time_point(nanoseconds(mine_ != nullptr ? mine_->valid_until.load() : 0));
  }

 private:
  void open(std::int64_t from) {
    const std::uint64_t count = page_.beliefs_count++;
    if (count >= beliefs_max) detail::broken("the ledger is full");
    mine_ = &page_.beliefs[count];
    mine_->resource = resource_;
    mine_->most = most_;
    mine_->owner = owner_;
    mine_->from = from;
    mine_->until = from;
  }

  page& page_;
  const std::uint32_t resource_;
  const std::uint32_t most_;
  const std::uint32_t owner_;
  belief* mine_ = nullptr;
};

// Makes a call that must end within `limit`, in view of those who watch: they see one that never
// ends. One during which the process was stopped does not count for the worst wait.
template <class F>
auto watched(page& where, call which, nanoseconds limit, F&& f) {
  const std::uint32_t stops = where.stops;
  const std::int64_t latest = ticks() + limit.count();
  where.limit = latest;
  where.under_way = static_cast<std::uint32_t>(which);
  auto outcome = std::forward<F>(f)();
  const std::int64_t late = ticks() - latest;
  where.under_way = static_cast<std::uint32_t>(call::none);
  if (where.stops == stops && late > where.worst_wait) {
    where.worst_wait = late;
    where.worst_call = static_cast<std::uint32_t>(which);
  }
  ++where.operations;
  if (!outcome) ++where.failures;
  if constexpr (requires { outcome.error(); }) {
    if (!outcome.has_value())
      ++where.failures_by_code[static_cast<std::size_t>(outcome.error().code())];
  }
  return outcome;
}

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_TESTIMONY_H
