#include "client/operations/multi_lock_session.h"

#include <algorithm>

#include "client/operations/session_table.h"

namespace redlock::client {

// The observer of one session. Of what the set has let go of, it tells nothing more.
class multi_lock_session::member_observer final : public lock_observer {
 public:
  member_observer(std::shared_ptr<multi_lock_session> all, std::size_t i) noexcept
      : all_(std::move(all)), i_(i) {}

 private:
  [[nodiscard]] member& me() const noexcept { return all_->members_[i_]; }
  [[nodiscard]] bool is_current() const noexcept { return me().observer == this; }
  [[nodiscard]] bool is_complete() const noexcept { return all_->plan_.is_complete(); }

  void on_acquired(const grant& g) noexcept override {
    if (!is_current()) return;
    me().granted = g;
    all_->plan_.on_granted(i_, g.attempt, g.fence, g.valid_until, all_->scheduler_.now());
    all_->follow_plan();
  }

  void on_gave_up(failure why) noexcept override {
    if (!is_current()) return;
    const core::attempt_id attempts = all_->put_down(i_)->attempts();
    all_->why_ = all_->named(i_, why);
    // A set's first pass does not wait, so it sees denials that must end no wait (D8).
    const lane_nodes& lane = all_->nodes_.lane(all_->nodes_.lane_of(all_->keys_[i_]));
    const bool may_pass = why.code() == errc::bad_configuration && !lane.denied_for_now().empty();
    all_->plan_.on_refused(i_, may_pass ? errc::no_quorum : why.code(), all_->scheduler_.now(),
                           attempts);
    all_->follow_plan();
  }

  bool is_held() const noexcept override {
    if (!is_current()) return false;
    return !is_complete() || (all_->observer_->is_held() && !all_->is_expiring_);
  }

  bool on_renewed(core::time_point valid_until, renewed) noexcept override {
    if (!is_current()) return true;
    me().granted.valid_until = valid_until;
    me().is_unrenewed = false;
    if (!is_complete()) {
      all_->plan_.on_renewed(i_, me().its_session->fence(), valid_until, all_->scheduler_.now());
      all_->follow_plan();
      return true;
    }
    const bool in_part = std::ranges::any_of(all_->members_, &member::is_unrenewed);
    return all_->observer_->on_renewed(all_->valid_until(),
                                       in_part ? renewed::in_part : renewed::as_a_whole);
  }

  void on_renew_failed(failure why) noexcept override {
    if (!is_current()) return;
    if (!is_complete()) {
      all_->why_ = all_->named(i_, why);
      if (why.votes().refused == 0) return;
      all_->plan_.on_key_missing(i_, all_->scheduler_.now());
      all_->follow_plan();
      return;
    }
    me().is_unrenewed = true;
    all_->observer_->on_renew_failed(all_->named(i_, why));
  }

  void on_nodes_held(std::size_t count) noexcept override {
    if (!is_current()) return;
    me().nodes_held = count;
    if (is_complete()) all_->observer_->on_nodes_held(all_->nodes_held());
  }

  void on_expiring() noexcept override {
    if (!is_current()) return;
    if (!is_complete()) {
      all_->plan_.on_expiring(i_, all_->scheduler_.now());
      all_->follow_plan();
    } else if (!std::exchange(all_->is_expiring_, true)) {
      all_->observer_->on_expiring();
    }
  }

  bool on_lost(failure why) noexcept override {
    if (!is_current()) return true;
    if (!is_complete()) {
      all_->put_down(i_);
      all_->plan_.on_lost(i_, all_->scheduler_.now());
      all_->follow_plan();
      return true;
    }
    if (!std::exchange(all_->is_lost_, true)) {
      all_->may_release_ = all_->observer_->on_lost(all_->named(i_, why));
      if (all_->may_release_) all_->act_later();
    }
    return all_->may_release_;
  }

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    if (!is_current() || all_->is_lost_) return;
    if (!confirmed && !all_->unconfirmed_) all_->unconfirmed_ = all_->named(i_, votes());
    if (++all_->released_ < all_->members_.size()) return;
    all_->observer_->on_released(!all_->unconfirmed_, [this] { return *all_->unconfirmed_; });
  }

  bool on_closing() noexcept override {
    if (!is_current()) return true;
    if (!is_complete()) {
      all_->fail(errc::shut_down);
      return true;
    }
    if (!all_->is_lost_ && !std::exchange(all_->is_closing_, true)) {
      all_->may_release_ = all_->observer_->on_closing();
    }
    return all_->may_release_;
  }

  void on_retired() noexcept override {
    if (is_current()) me() = {};
  }

  const std::shared_ptr<multi_lock_session> all_;
  const std::size_t i_;
};

multi_lock_session::multi_lock_session(scheduler& loop, session_table& sessions,
                                       const node_pool& nodes, std::size_t prefix_size,
                                       const core::lock_config& t, std::vector<std::string> keys,
                                       std::shared_ptr<lock_observer> observer)
    : scheduler_(loop),
      sessions_(sessions),
      nodes_(nodes),
      prefix_size_(prefix_size),
      config_(t),
      keys_(std::move(keys)),
      observer_(std::move(observer)),
      plan_(keys_.size(), t, loop.now()),
      members_(keys_.size()) {}

multi_lock_session::~multi_lock_session() {
  scheduler_.timers().clear(*this);
  observer_->on_retired();
}

// Does what the plan says, and what its end asks for.
void multi_lock_session::act() noexcept {
  will_act_ = true;  // what follows from it is done here, too
  const core::time_point now = scheduler_.now();
  while (const auto s = plan_.next(now)) carry_out(*s, now);
  scheduler_.timers().set(*this, plan_.next_timer());
  will_act_ = false;
  if (plan_.has_failed() && !is_told_) fail(why_);
  if (!plan_.is_complete()) return;
  if (!is_lost_) {
    for (const member& m : members_) {
      const bool is_held = m.its_session != nullptr && m.its_session->is_held();
      if (is_held) m.its_session->set_config(config_, now);
    }
  } else if (may_release_) {
    release(now);
  }
}

// An observer must not call a session within a session's input.
void multi_lock_session::act_later() noexcept {
  if (std::exchange(will_act_, true)) return;
  scheduler_.post([self = shared_from_this()] { self->act(); });
}

void multi_lock_session::carry_out(const core::multi_lock_fsm::step& s, core::time_point now) {
  member& m = members_[s.resource];
  switch (s.what) {
    case core::multi_lock_fsm::step::kind::ask:
      ask(s, now);
      break;
    case core::multi_lock_fsm::step::kind::renew:
      why_ = errc::too_slow;  // what was refused has been granted since
      if (m.its_session->is_held()) m.its_session->renew(now, s.fence);
      break;
    case core::multi_lock_fsm::step::kind::let_go:
      lock_session* const t = put_down(s.resource);
      if (t != nullptr) t->is_held() ? t->release(now) : t->cancel(now);
      break;
  }
}

void multi_lock_session::ask(const core::multi_lock_fsm::step& s, core::time_point now) {
  failure why = errc::shut_down;
  give_up_place(s.resource);
  if (!sessions_.is_closing()) {
    const auto observer = std::make_shared<member_observer>(shared_from_this(), s.resource);
    members_[s.resource] = {.observer = observer.get()};
    lock_session* const t =
        sessions_.open(config_to_ask(s), scheduler_.draw_base(), keys_[s.resource], {}, observer);
    if (t != nullptr) {
      members_[s.resource].its_session = t;
      t->acquire(now);
      return;
    }
    why = named(s.resource, session_table::too_many());
  }
  members_[s.resource] = {};
  why_ = why;
  plan_.on_refused(s.resource, why.code(), now);
}

// Until all are won, each must be renewed, even if the lease is to be renewed by hand: halfway to
// its end, which leaves time for a second try. max_hold begins with the whole set (set_config()).
core::lock_config multi_lock_session::config_to_ask(
    const core::multi_lock_fsm::step& s) const noexcept {
  core::lock_config t = config_;
  t.wait = s.wait;
  t.max_attempts = s.max_attempts;
  t.first_pause = s.pause;
  t.max_hold = core::nanoseconds{0};
  if (t.renew_every == core::nanoseconds{0}) {
    t.renew_every = (t.ttl - t.drift(t.ttl) - t.stop_margin) / 2;
  }
  return t;
}

// What an event has led to.
void multi_lock_session::follow_plan() noexcept {
  if (plan_.is_complete()) {
    is_told_ = true;
    observer_->on_nodes_held(nodes_held());
    grant all = members_[0].granted;
    all.fence = plan_.fence();
    all.valid_until = valid_until();
    observer_->on_acquired(all);
  } else if (plan_.has_failed()) {
    fail(why_);
  }
  act_later();
}

// Returns its session. Its place is kept for when it is asked for again.
lock_session* multi_lock_session::put_down(std::size_t i) noexcept {
  give_up_place(i);
  lock_session* const t = std::exchange(members_[i], {}).its_session;
  members_[i].keeps_place = !plan_.has_failed();
  if (members_[i].keeps_place) sessions_.keep_place();
  return t;
}

void multi_lock_session::give_up_place(std::size_t i) noexcept {
  if (std::exchange(members_[i].keeps_place, false)) sessions_.give_up_place();
}

void multi_lock_session::fail(failure why) noexcept {
  plan_.cancel();
  for (std::size_t i = 0; i < members_.size(); ++i) give_up_place(i);
  act_later();
  if (!std::exchange(is_told_, true)) observer_->on_gave_up(std::move(why));
}

void multi_lock_session::cancel(core::time_point) noexcept {
  if (!is_told_) fail(errc::cancelled);
}

void multi_lock_session::renew(core::time_point now) noexcept {
  for (member& m : members_) m.is_unrenewed = true;
  for (const member& m : members_) m.its_session->renew(now);
}

void multi_lock_session::release(core::time_point now) noexcept {
  may_release_ = true;
  for (const member& m : members_) {
    lock_session* const t = m.its_session;
    if (t != nullptr && (t->is_held() || t->is_lost())) t->release(now);
  }
}

void multi_lock_session::stop_signalled(core::time_point now) noexcept { release(now); }

failure multi_lock_session::why_waiting() const {
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const lock_session* const t = members_[i].its_session;
    if (t != nullptr && !t->is_held()) return named(i, t->why_waiting());
  }
  return why_;
}

bool multi_lock_session::is_held() const noexcept {
  return plan_.is_complete() && std::ranges::all_of(members_, [](const member& m) {
           return m.its_session != nullptr && m.its_session->is_held();
         });
}

bool multi_lock_session::is_ended() const noexcept {
  return std::ranges::all_of(members_, [](const member& m) {
    return m.its_session == nullptr || m.its_session->is_ended();
  });
}

failure multi_lock_session::named(std::size_t i, const failure& why) const {
  return why.about(std::string_view(keys_[i]).substr(prefix_size_));
}

core::time_point multi_lock_session::valid_until() const noexcept {
  core::time_point first = core::never;
  for (const member& m : members_) first = std::min(first, m.granted.valid_until);
  return first;
}

std::size_t multi_lock_session::nodes_held() const noexcept {
  std::size_t least = nodes_.lane(0).size();
  for (const member& m : members_) least = std::min(least, m.nodes_held);
  return least;
}

}  // namespace redlock::client
