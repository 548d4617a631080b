#include "client/operations/watchers.h"

#include <algorithm>
#include <utility>

#include "client/operations/lock_session.h"

namespace redlock::client {

void watchers::enter(lock_session& t) {
  if (t.watches.list == this) return;
  leave(t);
  t.watches = {this, all_.size()};
  all_.push_back(&t);
}

void watchers::leave(lock_session& t) noexcept {
  const auto [list, index] = std::exchange(t.watches, {});
  if (list == nullptr) return;
  // The last session fills the gap. If the gap is among the untold, that session is told twice.
  lock_session* const last = list->all_.back();
  list->all_.pop_back();
  if (last != &t) {
    list->all_[index] = last;
    last->watches.index = index;
  }
  list->untold_ = std::min(list->untold_, list->all_.size());
}

void watchers::tell_some(core::time_point now) noexcept {
  for (std::size_t i = 0; i < slice_ && untold_ > 0; ++i) all_[--untold_]->on_nodes_changed(now);
}

}  // namespace redlock::client
