#include "client/operations/reentrant_session.h"

#include <algorithm>

#include "client/operations/session_table.h"

namespace redlock::client {

// One session, and all who wait for it or hold the lock by it. Owned by the session.
class hold final : public lock_observer, public std::enable_shared_from_this<hold> {
 public:
  hold(owned_lock& h, const core::lock_config& t)
      : lock_(h),
        config_(t),
        list_(&h.waiting_like(t)),
        position_(list_->insert(list_->end(), this)) {}

  // True if the current hold satisfies `mode`.
  [[nodiscard]] bool covers(core::lock_mode mode) const noexcept {
    return is_granted_ && is_open() && !members_.empty() &&
           (config_.mode != core::lock_mode::shared || mode == core::lock_mode::shared);
  }
  // Why it cannot be shared by one who asks for this.
  [[nodiscard]] std::optional<failure> objection(const core::lock_config& t) const {
    constexpr const char* because = "this owner holds the lock already, ";
    if (t.fenced && !config_.fenced) {
      return failure(errc::invalid_argument, std::string(because) + "without lock_options::fenced");
    }
    if (t.stop_margin > config_.stop_margin) {
      const auto in_ms = [](core::nanoseconds d) {
        return std::to_string(d / core::milliseconds{1}) + " ms";
      };
      return failure(errc::invalid_argument,
                     std::string(because) + "so lock_options::stop_margin must be at most " +
                         in_ms(config_.stop_margin) + ", but is " +
                         in_ms(std::chrono::ceil<core::milliseconds>(t.stop_margin)));
    }
    if (is_expiring_ || grant_.valid_until - lock_.scheduler_.now() <= t.least_validity()) {
      return failure(errc::too_slow, std::string(because) + "but not for long enough");
    }
    return {};
  }

  reentrant_session& add(std::unique_ptr<reentrant_session> e) {
    e->in_ = this;
    members_.push_back(std::move(e));
    members_.back()->position_ = std::prev(members_.end());
    keep_places();
    return *members_.back();
  }
  [[nodiscard]] std::unique_ptr<reentrant_session> take_out(const reentrant_session& e) noexcept {
    const auto its = e.position_;
    std::unique_ptr<reentrant_session> out = std::move(*its);
    members_.erase(its);
    keep_places();
    return out;
  }

 private:
  friend class reentrant_session;
  friend class owned_lock;

  [[nodiscard]] bool is_open() const noexcept {
    return session_ != nullptr && !session_->is_over();
  }

  void move_to(std::list<hold*>& list) noexcept {
    std::list<hold*>& from = *std::exchange(list_, &list);
    const bool has_led = &from == &lock_.waiting_like(config_) && from.front() == this;
    list.splice(list.end(), from, position_);
    if (has_led && !from.empty()) from.front()->later(&hold::proceed);
  }

  // Calls f outside of the session's input, if it still waits then.
  void later(void (hold::*f)(core::time_point)) {
    lock_.scheduler_.post([self = shared_from_this(), f] {
      if (self->is_open() && self->list_ == &self->lock_.waiting_like(self->config_))
        ((*self).*f)(self->lock_.scheduler_.now());
    });
  }

  // E9: the first of the list acquires. The others start their own timers once it has to wait.
  void proceed(core::time_point now) {
    const hold& leader = *list_->front();
    const bool has_own_pace = !config_.fair && config_.retry != leader.config_.retry;
    if (role_ < role::trying && (&leader == this || has_own_pace)) {
      // The idle ones must stay at the end of the list.
      if (&leader != this) list_->splice(std::next(list_->begin()), *list_, position_);
      role_ = role::trying;
      tries_for_ = lock_.arrivals_;
      session_->acquire(now);
    } else {
      start_followers(now);  // all of them, so that none stays idle before one that follows
    }
  }

  // The idle ones are at the end of the list. A call may take its own hold out.
  template <class F>
  void for_idle_followers(F f) {
    const auto end = list_->end();  // list_ changes if this hold ends
    auto next = end;
    while ((*std::prev(next))->role_ == role::idle) --next;
    while (next != end) f(**next++);
  }
  void start_followers(core::time_point now) {
    if (list_->front()->role_ != role::waiting) return;
    for_idle_followers([now](hold& one) {
      one.role_ = role::following;
      one.session_->follow(now);
    });
  }

  void on_waiting() noexcept override {
    if (role_ != role::trying) return;
    role_ = role::waiting;
    if (list_->size() > 1) later(&hold::start_followers);
  }

  // Its try was also that of the followers that came before it began, and that can make no other.
  void share_failure(const failure& why) {
    if (why.code() == errc::cancelled || why.code() == errc::shut_down) return;
    const core::time_point now = lock_.scheduler_.now();
    for_idle_followers([&](hold& one) {
      const bool is_over =
          now - one.arrived_at_ >= one.config_.wait || one.config_.max_attempts == 1;
      const bool may_be_in_time =
          why.code() == errc::too_slow &&
          one.config_.ttl - one.config_.least_validity() > config_.ttl - config_.least_validity();
      if (one.number_ > tries_for_ || !is_over || may_be_in_time) return;
      one.refuse(*one.members_.front(), why);
      one.end_later();
    });
  }

  // Of max_locks: the session has one as long as it is not over, and stands for one of them.
  void keep_places() noexcept {
    const std::size_t wanted = is_open() && !members_.empty() ? members_.size() - 1 : 0;
    for (; places_ < wanted; ++places_) lock_.sessions_.keep_place();
    for (; places_ > wanted; --places_) lock_.sessions_.give_up_place();
  }

  void tell_granted(reentrant_session& e) const noexcept {
    e.observer_->on_nodes_held(nodes_held_);
    e.observer_->on_acquired(grant_);
  }
  void refuse(reentrant_session& e, failure why) noexcept {
    const std::unique_ptr<reentrant_session> gone = take_out(e);
    gone->observer_->on_gave_up(std::move(why));
    gone->observer_->on_retired();
  }

  // Whether stop was signalled to all members.
  [[nodiscard]] bool is_signalled() const noexcept {
    return std::ranges::all_of(members_, [](const auto& e) { return e->is_signalled_; });
  }

  // Nobody is left who wants it. Not within the session's input.
  void end_later() {
    move_to(lock_.abandoned_);
    lock_.scheduler_.post([self = shared_from_this()] {
      if (self->session_ == nullptr) return;
      const core::time_point now = self->lock_.scheduler_.now();
      self->session_->is_held() ? self->session_->release(now) : self->session_->cancel(now);
    });
  }

  void on_acquired(const grant& g) noexcept override {
    grant_ = g;
    is_granted_ = true;
    if (members_.empty()) return end_later();      // it shares another hold by now
    reentrant_session& first = *members_.front();  // before the grant there is only one
    if (lock_.has_lost()) {
      refuse(first, owned_lock::lost_before());
      return end_later();
    }
    move_to(lock_.granted_);
    tell_granted(first);
    for (const std::list<hold*>& waiting : lock_.waiting_) {
      for (auto next = waiting.begin(); next != waiting.end();) join_grant(**next++);
    }
  }

  // Those of the same owner who wait for it, too, have it now.
  void join_grant(hold& other) {
    const bool waits = other.is_open() && !other.members_.empty();
    if (!waits || !covers(other.config_.mode)) return;
    reentrant_session& e = *other.members_.front();
    if (auto why = objection(other.config_)) {
      other.refuse(e, *std::move(why));
    } else {
      tell_granted(add(other.take_out(e)));
    }
    other.end_later();
  }

  void on_gave_up(failure why) noexcept override {
    const bool has_waited = list_ == &lock_.waiting_like(config_);
    if (has_waited && role_ == role::trying) share_failure(why);
    // A follower has asked no node, but its leader has.
    if (has_waited && session_->attempts() == 0 && list_->front()->role_ == role::waiting) {
      failure its = list_->front()->session_->why_waiting();
      if (its.code() == why.code()) why = std::move(its);
    }
    move_to(lock_.abandoned_);
    for (const auto& e : members_) e->observer_->on_gave_up(why);
  }

  bool is_held() const noexcept override {
    return std::ranges::any_of(members_, [](const auto& e) { return e->observer_->is_held(); });
  }

  // If one has seen the validity end, it has ended for all.
  bool on_renewed(core::time_point valid_until, renewed how) noexcept override {
    grant_.valid_until = valid_until;
    bool stands = true;
    for (const auto& e : members_) stands = e->observer_->on_renewed(valid_until, how) && stands;
    return stands;
  }
  void on_renew_failed(failure why) noexcept override {
    for (const auto& e : members_) e->observer_->on_renew_failed(why);
  }
  void on_nodes_held(std::size_t count) noexcept override {
    nodes_held_ = count;
    for (const auto& e : members_) e->observer_->on_nodes_held(count);
  }
  void on_expiring() noexcept override {
    is_expiring_ = true;
    for (const auto& e : members_) e->observer_->on_expiring();
  }

  bool on_lost(failure why) noexcept override {
    for (const auto& e : members_) {
      lock_.lost_.push_back(e->observer_);
      e->is_signalled_ = e->observer_->on_lost(why);
    }
    keep_places();
    return is_signalled();
  }
  bool on_closing() noexcept override {
    for (const auto& e : members_) e->is_signalled_ = e->observer_->on_closing();
    return is_signalled();
  }

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    for (const auto& e : members_) e->observer_->on_released(confirmed, votes);
  }

  void on_retired() noexcept override {
    session_ = nullptr;
    list_->erase(position_);
    while (!members_.empty()) take_out(*members_.back())->observer_->on_retired();
  }

  enum class role : std::uint8_t { idle, following, trying, waiting };

  owned_lock& lock_;
  const core::lock_config config_;
  const core::time_point arrived_at_ = lock_.scheduler_.now();
  const std::uint64_t number_ = ++lock_.arrivals_;
  std::uint64_t tries_for_ = 0;  // the last number that had arrived when it began to lead
  role role_ = role::idle;
  std::list<hold*>* list_;
  const std::list<hold*>::iterator position_;
  lock_session* session_ = nullptr;
  grant grant_{};
  std::size_t nodes_held_ = 0;
  std::size_t places_ = 0;  // kept, beside the session's own
  bool is_granted_ = false;
  bool is_expiring_ = false;
  std::list<std::unique_ptr<reentrant_session>> members_;
};

// ---- reentrant_session ----

void reentrant_session::acquire(core::time_point now) noexcept {
  if (in_->is_granted_) {
    in_->tell_granted(*this);
  } else {
    in_->session_->set_start(now);
    in_->proceed(now);
  }
}

void reentrant_session::cancel(core::time_point now) noexcept {
  if (in_->session_ != nullptr) in_->session_->cancel(now);
}

void reentrant_session::renew(core::time_point now) noexcept { in_->session_->renew(now); }

// The last one releases the lock.
void reentrant_session::release(core::time_point now) noexcept {
  if (is_lost()) {
    stop_signalled(now);
  } else if (in_->members_.size() == 1) {
    in_->session_->release(now);
  } else {
    hold& from = *in_;
    const std::unique_ptr<reentrant_session> self = from.take_out(*this);
    observer_->on_released(true, {});
    observer_->on_retired();
    // While the manager closes, the others may have waited for this one.
    if (from.is_signalled()) from.session_->stop_signalled(now);
  }
}

void reentrant_session::stop_signalled(core::time_point now) noexcept {
  is_signalled_ = true;
  if (in_->session_ != nullptr && in_->is_signalled()) in_->session_->stop_signalled(now);
}

failure reentrant_session::why_waiting() const { return in_->session_->why_waiting(); }
bool reentrant_session::is_held() const noexcept {
  return in_->session_ != nullptr && in_->session_->is_held();
}
bool reentrant_session::is_lost() const noexcept {
  return in_->session_ != nullptr && in_->session_->is_lost();
}
bool reentrant_session::is_ended() const noexcept {
  return in_->session_ == nullptr || in_->session_->is_ended();
}

// ---- owned_lock ----

bool owned_lock::has_lost() const noexcept {
  return std::ranges::any_of(lost_, [](const std::weak_ptr<lock_observer>& one) {
    const auto who = one.lock();
    return who != nullptr && !who->has_let_go();
  });
}

failure owned_lock::lost_before() {
  return {errc::lost,
          "this owner held the lock already, and has lost it: release or destroy those "
          "leases first"};
}

result<reentrant_session*> owned_lock::enter(const core::lock_config& t,
                                             std::shared_ptr<lock_observer> observer) {
  if (has_lost()) return lost_before();
  lost_.clear();
  auto made = std::make_unique<reentrant_session>(std::move(observer));
  // One that has all that is asked for; with a fence, that with the greatest number (E4).
  const auto is_better = [&t](const hold& a, const hold& b) {
    const bool suits = !a.objection(t);
    return suits != !b.objection(t) ? suits : t.fenced && a.grant_.fence > b.grant_.fence;
  };
  hold* held = nullptr;
  for (hold* const one : granted_) {
    if (one->covers(t.mode) && (held == nullptr || is_better(*one, *held))) held = one;
  }
  if (held != nullptr) {
    if (auto why = held->objection(t)) return *std::move(why);
    if (!sessions_.has_place()) return session_table::too_many();
    return &held->add(std::move(made));
  }
  const auto its_hold = std::make_shared<hold>(*this, t);
  its_hold->session_ = sessions_.open(t, scheduler_.draw_base(), key_, {}, its_hold, owner_name_);
  if (its_hold->session_ == nullptr) {
    its_hold->list_->erase(its_hold->position_);
    return session_table::too_many();
  }
  return &its_hold->add(std::move(made));
}

owned_lock& owned_locks::of(const std::string& key, const std::string& name) {
  if (all_.size() >= sweep_at_) {
    std::erase_if(all_, [](const auto& one) { return one.second->is_empty(); });
    sweep_at_ = std::max<std::size_t>(64, 2 * all_.size());
  }
  std::unique_ptr<owned_lock>& its = all_[std::to_string(key.size()) + ' ' + key + name];
  if (its == nullptr) its = std::make_unique<owned_lock>(scheduler_, sessions_, key, name);
  return *its;
}

}  // namespace redlock::client
