#include "client/operations/reentrant_session.h"

#include <algorithm>

#include "client/operations/session_table.h"
#include "client/option_name.h"
#include "util/text.h"

namespace redlock::client {

// ---- shared_acquire ----

shared_acquire::shared_acquire(owned_lock& lock, const core::lock_config& config,
                               std::string_view label)
    : lock_(lock),
      config_(config),
      label_(std::string(label)),
      arrived_at_(lock.loop_.now()),
      arrival_(++lock.arrivals_),
      list_(&lock.waiting_like(config)),
      position_(list_->insert(list_->end(), this)) {}

template <class F>
void shared_acquire::for_idle_followers(F f) {
  // Save the end now, since f may move this acquire to another list.
  const auto end = list_->end();
  auto next = end;
  while ((*std::prev(next))->role_ == role::idle) --next;
  while (next != end) f(**next++);
}

bool shared_acquire::covers(core::lock_mode mode) const noexcept {
  return is_granted_ && is_open() && !members_.empty() &&
         (config_.mode != core::lock_mode::shared || mode == core::lock_mode::shared);
}

std::optional<failure> shared_acquire::objection(const core::lock_config& config) const {
  constexpr const char* because = "this owner holds the lock already, ";
  if (config.fenced && !config_.fenced) {
    return failure(errc::invalid_argument,
                   std::string(because) + "without " + detail::lock_option("fenced").text());
  }
  if (config.stop_margin > config_.stop_margin) {
    return failure(errc::invalid_argument,
                   std::string(because) + "so " + detail::lock_option("stop_margin").text() +
                       " must be at most " +
                       util::in_ms(std::chrono::floor<core::milliseconds>(config_.stop_margin)) +
                       ", but is " + util::in_ms(config.stop_margin));
  }
  if (is_expiring_ || grant_.valid_until - lock_.loop_.now() <= config.least_validity()) {
    return failure(errc::too_slow, std::string(because) + "but not for long enough");
  }
  return {};
}

reentrant_session& shared_acquire::add(std::unique_ptr<reentrant_session> member) {
  member->acquire_ = this;
  members_.push_back(std::move(member));
  members_.back()->position_ = std::prev(members_.end());
  update_capacity();
  return *members_.back();
}

std::unique_ptr<reentrant_session> shared_acquire::take_out(
    const reentrant_session& member) noexcept {
  const auto its = member.position_;
  std::unique_ptr<reentrant_session> out = std::move(*its);
  members_.erase(its);
  update_capacity();
  return out;
}

bool shared_acquire::is_open() const noexcept {
  return session_ != nullptr && !session_->is_over();
}

void shared_acquire::move_to(std::list<shared_acquire*>& list) noexcept {
  std::list<shared_acquire*>& from = *std::exchange(list_, &list);
  const bool has_led = &from == &lock_.waiting_like(config_) && from.front() == this;
  list.splice(list.end(), from, position_);
  if (has_led && !from.empty()) from.front()->later(&shared_acquire::proceed);
}

void shared_acquire::later(void (shared_acquire::*f)(core::time_point)) {
  lock_.loop_.post([self = shared_from_this(), f] {
    if (self->is_open() && self->list_ == &self->lock_.waiting_like(self->config_))
      ((*self).*f)(self->lock_.loop_.now());
  });
}

void shared_acquire::proceed(core::time_point now) {
  const shared_acquire& leader = *list_->front();
  const bool has_own_pace = !config_.fair && config_.retry != leader.config_.retry;
  if (role_ < role::trying && (&leader == this || has_own_pace)) {
    // Move this acquire to the place right behind the leader, since the idle acquires must stay at
    // the tail of the list.
    if (&leader != this) list_->splice(std::next(list_->begin()), *list_, position_);
    role_ = role::trying;
    last_arrival_served_ = lock_.arrivals_;
    session_->acquire(now);
  } else {
    // This acquire follows the leader. Start all idle acquires at once, because idle acquires must
    // stay at the tail of the list.
    start_followers(now);
  }
}

void shared_acquire::start_followers(core::time_point now) {
  if (list_->front()->role_ != role::waiting) return;
  for_idle_followers([now](shared_acquire& one) {
    one.role_ = role::following;
    one.session_->follow(now);
  });
}

void shared_acquire::on_waiting() noexcept {
  if (role_ != role::trying) return;
  role_ = role::waiting;
  if (list_->size() > 1) later(&shared_acquire::start_followers);
}

void shared_acquire::share_failure(const failure& why) {
  if (why.code() == errc::cancelled || why.code() == errc::shut_down) return;
  const core::time_point now = lock_.loop_.now();
  for_idle_followers([&](shared_acquire& one) {
    const bool is_over = now - one.arrived_at_ >= one.config_.wait || one.config_.max_attempts == 1;
    const bool may_be_in_time =
        why.code() == errc::too_slow &&
        one.config_.ttl - one.config_.least_validity() > config_.ttl - config_.least_validity();
    if (one.arrival_ > last_arrival_served_ || !is_over || may_be_in_time) return;
    one.refuse(*one.members_.front(), why);
    one.end_later();
  });
}

void shared_acquire::update_capacity() noexcept {
  const std::size_t wanted = is_open() && !members_.empty() ? members_.size() - 1 : 0;
  for (; reserved_capacity_ < wanted; ++reserved_capacity_) lock_.sessions_.reserve_capacity();
  for (; reserved_capacity_ > wanted; --reserved_capacity_) lock_.sessions_.return_capacity();
}

void shared_acquire::notify_granted(reentrant_session& member) const noexcept {
  member.observer_->on_nodes_held(nodes_held_);
  member.observer_->on_acquired(grant_);
}

void shared_acquire::refuse(reentrant_session& member, failure why) noexcept {
  const std::unique_ptr<reentrant_session> gone = take_out(member);
  gone->observer_->on_gave_up(std::move(why));
  gone->observer_->on_destroyed();
}

void shared_acquire::end_later() {
  move_to(lock_.abandoned_);
  lock_.loop_.post([self = shared_from_this()] {
    if (self->session_ == nullptr) return;
    const core::time_point now = self->lock_.loop_.now();
    if (self->session_->is_held()) {
      self->session_->release(now);
    } else {
      self->session_->cancel(now);
    }
  });
}

void shared_acquire::on_acquired(const grant& g) noexcept {
  grant_ = g;
  grant_.capped_from =
      config_.max_hold.count() == 0 ? core::never : g.valid_until + room_to_renew(config_);
  is_granted_ = true;
  // This acquire's only member has meanwhile joined another grant of the same owner, so the new
  // grant is not needed.
  if (members_.empty()) return end_later();
  // Before the grant, there is only one member.
  reentrant_session& first = *members_.front();
  if (lock_.has_lost()) {
    refuse(first, owned_lock::lost_before());
    return end_later();
  }
  move_to(lock_.granted_);
  notify_granted(first);
  for (const std::list<shared_acquire*>& waiting : lock_.waiting_) {
    for (auto next = waiting.begin(); next != waiting.end();) join_grant(**next++);
  }
}

void shared_acquire::join_grant(shared_acquire& other) {
  const bool waits = other.is_open() && !other.members_.empty();
  if (!waits || !covers(other.config_.mode)) return;
  reentrant_session& member = *other.members_.front();
  if (auto why = objection(other.config_)) {
    other.refuse(member, *std::move(why));
  } else {
    notify_granted(add(other.take_out(member)));
  }
  other.end_later();
}

void shared_acquire::on_gave_up(failure why) noexcept {
  const bool has_waited = list_ == &lock_.waiting_like(config_);
  if (has_waited && role_ == role::trying) share_failure(why);
  // A follower has made no attempt, so its failure has no details about the nodes. Use the leader's
  // failure instead, if it has the same error code.
  if (has_waited && session_->attempts() == 0 && list_->front()->role_ == role::waiting) {
    failure its = list_->front()->session_->why_waiting();
    if (its.code() == why.code()) why = std::move(its);
  }
  fail(why);
}

// The limit is this acquire's own, so its followers go on. A follower has waited for whatever its
// leader waits for.
void shared_acquire::on_out_of_time(failure why) noexcept {
  const bool has_followed = list_ == &lock_.waiting_like(config_) && role_ < role::trying;
  if (has_followed && list_->front()->role_ >= role::trying)
    why = list_->front()->session_->why_out_of_time(limit());
  fail(why);
}

void shared_acquire::fail(const failure& why) noexcept {
  move_to(lock_.abandoned_);
  for (const auto& member : members_) member->observer_->on_gave_up(why);
}

bool shared_acquire::on_renewed(core::time_point valid_until, renewed how) noexcept {
  grant_.valid_until = valid_until;
  bool stands = true;
  for (const auto& member : members_)
    stands = member->observer_->on_renewed(valid_until, how) && stands;
  return stands;
}

void shared_acquire::on_nodes_held(std::size_t count) noexcept {
  nodes_held_ = count;
  for (const auto& member : members_) member->observer_->on_nodes_held(count);
}

void shared_acquire::on_expiring() noexcept {
  is_expiring_ = true;
  for (const auto& member : members_) member->observer_->on_expiring();
}

void shared_acquire::on_overdue() noexcept {
  for (const auto& member : members_) member->observer_->on_overdue();
}

void shared_acquire::on_lost(failure why) noexcept {
  for (const auto& member : members_) {
    lock_.lost_.push_back(member->observer_);
    member->observer_->on_lost(why);
  }
  update_capacity();
}

bool shared_acquire::on_closing() noexcept {
  bool may_release = true;
  for (const auto& member : members_) may_release = member->observer_->on_closing() && may_release;
  return may_release;
}

void shared_acquire::on_destroyed() noexcept {
  session_ = nullptr;
  list_->erase(position_);
  while (!members_.empty()) take_out(*members_.back())->observer_->on_destroyed();
}

// ---- reentrant_session ----

void reentrant_session::acquire(core::time_point now) noexcept {
  if (acquire_->is_granted_) {
    acquire_->notify_granted(*this);
  } else {
    acquire_->session_->set_start(now);
    acquire_->proceed(now);
  }
}

void reentrant_session::cancel(core::time_point now) noexcept {
  if (acquire_->session_ != nullptr) acquire_->session_->cancel(now);
}

void reentrant_session::give_up(core::time_point now) noexcept {
  if (acquire_->session_ != nullptr) acquire_->session_->give_up(now);
}

void reentrant_session::renew(core::time_point now) noexcept { acquire_->session_->renew(now); }

// Only the last member's release goes to the nodes. That holds after a loss too, since the work of
// the other members may still be stopping (R5).
void reentrant_session::release(core::time_point now) noexcept {
  if (acquire_->members_.size() == 1) {
    acquire_->session_->release(now);
  } else {
    shared_acquire& from = *acquire_;
    const std::unique_ptr<reentrant_session> self = from.take_out(*this);
    observer_->on_released({}, {});
    observer_->on_destroyed();
    // After a loss or shutdown, the session waits until every member's stop signal has fired. The
    // member that has just left may have been the last one without a signal.
    from.session_->stop_signalled(now);
  }
}

void reentrant_session::stop_signalled(core::time_point now) noexcept {
  if (acquire_->session_ != nullptr) acquire_->session_->stop_signalled(now);
}

failure reentrant_session::why_waiting() const { return acquire_->session_->why_waiting(); }
bool reentrant_session::is_held() const noexcept {
  return acquire_->session_ != nullptr && acquire_->session_->is_held();
}
bool reentrant_session::is_lost() const noexcept {
  return acquire_->session_ != nullptr && acquire_->session_->is_lost();
}
bool reentrant_session::is_ended() const noexcept {
  return acquire_->session_ == nullptr || acquire_->session_->is_ended();
}

// ---- owned_lock ----

bool owned_lock::has_lost() const noexcept {
  return std::ranges::any_of(lost_, [](const std::weak_ptr<lock_observer>& one) {
    const auto who = one.lock();
    return who != nullptr && !who->is_abandoned();
  });
}

failure owned_lock::lost_before() {
  return {errc::lost,
          "this owner held the lock already, and has lost it: release or destroy those "
          "leases first"};
}

result<reentrant_session*> owned_lock::enter(const core::lock_config& config,
                                             std::shared_ptr<lock_observer> observer) {
  if (has_lost()) return lost_before();
  lost_.clear();
  const std::string_view label = observer->label();
  auto made = std::make_unique<reentrant_session>(std::move(observer));
  // Prefer a held lock that satisfies the new settings. For a fenced acquire, prefer the highest
  // fence (E4).
  const auto is_better = [&config](const shared_acquire& a, const shared_acquire& b) {
    const bool suits = !a.objection(config);
    return suits != !b.objection(config) ? suits : config.fenced && a.grant_.fence > b.grant_.fence;
  };
  shared_acquire* held = nullptr;
  for (shared_acquire* const one : granted_) {
    if (one->covers(config.mode) && (held == nullptr || is_better(*one, *held))) held = one;
  }
  if (held != nullptr) {
    if (auto why = held->objection(config)) return *std::move(why);
    if (!sessions_.has_capacity()) return session_table::too_many();
    return &held->add(std::move(made));
  }
  const auto acquire = std::make_shared<shared_acquire>(*this, config, label);
  acquire->session_ = sessions_.open(config, loop_.draw_base(), key_, {}, acquire, owner_name_);
  if (acquire->session_ == nullptr) {
    acquire->list_->erase(acquire->position_);
    return session_table::too_many();
  }
  return &acquire->add(std::move(made));
}

owned_lock& owned_locks::of(const std::string& key, const std::string& name) {
  if (all_.size() >= sweep_at_) {
    std::erase_if(all_, [](const auto& one) { return one.second->is_empty(); });
    sweep_at_ = std::max<std::size_t>(64, 2 * all_.size());
  }
  std::unique_ptr<owned_lock>& its = all_[std::to_string(key.size()) + ' ' + key + name];
  if (its == nullptr) its = std::make_unique<owned_lock>(loop_, sessions_, key, name);
  return *its;
}

}  // namespace redlock::client
