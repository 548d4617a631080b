// What the news of one ticket mean for all of them.

#include "io/bundle.h"

#include <algorithm>

#include "io/driver.h"

namespace redlock::io {

// The owner of one ticket. Of what the bundle has let go of, it tells nothing more.
class bundle::part_owner final : public owner {
 public:
  part_owner(std::shared_ptr<bundle> all, std::size_t i) noexcept : all_(std::move(all)), i_(i) {}

 private:
  [[nodiscard]] member& me() const noexcept { return all_->members_[i_]; }
  [[nodiscard]] bool is_current() const noexcept { return me().its_owner == this; }
  [[nodiscard]] bool is_complete() const noexcept { return all_->plan_.is_complete(); }

  void on_acquired(const grant& g) noexcept override {
    if (!is_current()) return;
    me().granted = g;
    all_->plan_.on_granted(i_, g.attempt, g.fence, g.valid_until, clock::now());
    all_->follow_plan();
  }

  void on_gave_up(failure why) noexcept override {
    if (!is_current()) return;
    const core::attempt_id attempts = all_->put_down(i_)->attempts();
    all_->why_ = all_->named(i_, why);
    // A set's first pass does not wait, so it sees denials that must end no wait (D8).
    const bool may_pass =
        why.code() == errc::bad_configuration && !all_->driver_.denied_for_now().empty();
    all_->plan_.on_refused(i_, may_pass ? errc::no_quorum : why.code(), clock::now(), attempts);
    all_->follow_plan();
  }

  bool is_held() const noexcept override {
    if (!is_current()) return false;
    return !is_complete() || (all_->owner_->is_held() && !all_->is_expiring_);
  }
  bool is_detached() const noexcept override { return false; }

  bool on_renewed(core::time_point valid_until, renewed) noexcept override {
    if (!is_current()) return true;
    me().granted.valid_until = valid_until;
    me().is_unrenewed = false;
    if (!is_complete()) {
      all_->plan_.on_renewed(i_, me().its_ticket->fence(), valid_until, clock::now());
      all_->follow_plan();
      return true;
    }
    const bool in_part = std::ranges::any_of(all_->members_, &member::is_unrenewed);
    return all_->owner_->on_renewed(all_->valid_until(),
                                    in_part ? renewed::in_part : renewed::as_a_whole);
  }

  void on_renew_failed(failure why) noexcept override {
    if (!is_current()) return;
    if (!is_complete()) {
      all_->why_ = all_->named(i_, why);
      return;
    }
    me().is_unrenewed = true;
    all_->owner_->on_renew_failed(all_->named(i_, why));
  }

  void on_nodes_held(std::size_t count) noexcept override {
    if (!is_current()) return;
    me().nodes_held = count;
    if (is_complete()) all_->owner_->on_nodes_held(all_->nodes_held());
  }

  void on_expiring() noexcept override {
    if (!is_current()) return;
    if (!is_complete()) {
      all_->plan_.on_expiring(i_, clock::now());
      all_->follow_plan();
    } else if (!std::exchange(all_->is_expiring_, true)) {
      all_->owner_->on_expiring();
    }
  }

  bool on_lost(failure why) noexcept override {
    if (!is_current()) return true;
    if (!is_complete()) {
      all_->put_down(i_);
      all_->plan_.on_lost(i_, clock::now());
      all_->follow_plan();
      return true;
    }
    if (!std::exchange(all_->is_lost_, true)) {
      all_->may_release_ = all_->owner_->on_lost(all_->named(i_, why));
      if (all_->may_release_) all_->act_later();
    }
    return all_->may_release_;
  }

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    if (!is_current() || all_->is_lost_) return;
    if (!confirmed && !all_->unconfirmed_) all_->unconfirmed_ = all_->named(i_, votes());
    if (++all_->released_ < all_->members_.size()) return;
    all_->owner_->on_released(!all_->unconfirmed_, [this] { return *all_->unconfirmed_; });
  }

  bool on_closing() noexcept override {
    if (!is_current()) return true;
    if (!is_complete()) {
      all_->fail(errc::shut_down);
      return true;
    }
    if (!all_->is_lost_ && !std::exchange(all_->is_closing_, true)) {
      all_->may_release_ = all_->owner_->on_closing();
    }
    return all_->may_release_;
  }

  void on_retired() noexcept override {
    if (is_current()) me() = {};
  }

  const std::shared_ptr<bundle> all_;
  const std::size_t i_;
};

bundle::bundle(driver& d, const core::terms& t, std::vector<std::string> keys,
               std::shared_ptr<owner> its_owner)
    : driver_(d),
      terms_(t),
      keys_(std::move(keys)),
      owner_(std::move(its_owner)),
      plan_(keys_.size(), t, clock::now()),
      members_(keys_.size()) {}

bundle::~bundle() {
  driver_.loop().timers().clear(*this);
  owner_->on_retired();
}

// Does what the plan says, and what its end asks for.
void bundle::act() noexcept {
  will_act_ = true;  // what follows from it is done here, too
  const core::time_point now = clock::now();
  while (const auto s = plan_.next(now)) carry_out(*s, now);
  driver_.loop().timers().set(*this, plan_.wake());
  will_act_ = false;
  if (plan_.has_failed() && !is_told_) fail(why_);
  if (!plan_.is_complete()) return;
  if (!is_lost_) {
    for (const member& m : members_) {
      const bool is_held = m.its_ticket != nullptr && m.its_ticket->is_held();
      if (is_held) m.its_ticket->keep_under(terms_, now);
    }
  } else if (may_release_) {
    release(now);
  }
}

// An owner must not call the driver within a ticket's input.
void bundle::act_later() noexcept {
  if (std::exchange(will_act_, true)) return;
  driver_.loop().post([self = shared_from_this()] { self->act(); });
}

void bundle::carry_out(const core::plan::step& s, core::time_point now) {
  member& m = members_[s.resource];
  switch (s.what) {
    case core::plan::step::kind::ask:
      ask(s, now);
      break;
    case core::plan::step::kind::renew:
      why_ = errc::too_slow;  // what was refused has been granted since
      if (m.its_ticket->is_held()) m.its_ticket->renew(now, s.fence);
      break;
    case core::plan::step::kind::let_go:
      ticket* const t = put_down(s.resource);
      if (t != nullptr) t->is_held() ? t->release(now) : t->cancel(now);
      break;
  }
}

void bundle::ask(const core::plan::step& s, core::time_point now) {
  failure why = errc::shut_down;
  give_up_place(s.resource);
  if (!driver_.is_closing()) {
    const auto its_owner = std::make_shared<part_owner>(shared_from_this(), s.resource);
    members_[s.resource] = {.its_owner = its_owner.get()};
    ticket* const t =
        driver_.open(terms_to_ask(s), driver_.draw_base(), keys_[s.resource], {}, its_owner);
    if (t != nullptr) {
      members_[s.resource].its_ticket = t;
      t->acquire(now);
      return;
    }
    why = named(s.resource, driver::too_many());
  }
  members_[s.resource] = {};
  why_ = why;
  plan_.on_refused(s.resource, why.code(), now);
}

// Until all are won, each must be renewed, even if the lease is to be renewed by hand: halfway to
// its end, which leaves time for a second try. max_hold begins with the whole set (keep_under()).
core::terms bundle::terms_to_ask(const core::plan::step& s) const noexcept {
  core::terms t = terms_;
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
void bundle::follow_plan() noexcept {
  if (plan_.is_complete()) {
    is_told_ = true;
    owner_->on_nodes_held(nodes_held());
    grant all = members_[0].granted;
    all.fence = plan_.fence();
    all.valid_until = valid_until();
    owner_->on_acquired(all);
  } else if (plan_.has_failed()) {
    fail(why_);
  }
  act_later();
}

// Returns its ticket. Its place is kept for when it is asked for again.
ticket* bundle::put_down(std::size_t i) noexcept {
  give_up_place(i);
  ticket* const t = std::exchange(members_[i], {}).its_ticket;
  members_[i].keeps_place = !plan_.has_failed();
  if (members_[i].keeps_place) driver_.keep_place();
  return t;
}

void bundle::give_up_place(std::size_t i) noexcept {
  if (std::exchange(members_[i].keeps_place, false)) driver_.give_up_place();
}

void bundle::fail(failure why) noexcept {
  plan_.cancel();
  for (std::size_t i = 0; i < members_.size(); ++i) give_up_place(i);
  act_later();
  if (!std::exchange(is_told_, true)) owner_->on_gave_up(std::move(why));
}

void bundle::cancel(core::time_point) noexcept {
  if (!is_told_) fail(errc::cancelled);
}

void bundle::renew(core::time_point now) noexcept {
  for (member& m : members_) m.is_unrenewed = true;
  for (const member& m : members_) m.its_ticket->renew(now);
}

void bundle::release(core::time_point now) noexcept {
  may_release_ = true;
  for (const member& m : members_) {
    ticket* const t = m.its_ticket;
    if (t != nullptr && (t->is_held() || t->is_lost())) t->release(now);
  }
}

void bundle::stop_signalled(core::time_point now) noexcept { release(now); }

failure bundle::why_waiting() const {
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const ticket* const t = members_[i].its_ticket;
    if (t != nullptr && !t->is_held()) return named(i, t->why_waiting());
  }
  return why_;
}

bool bundle::is_held() const noexcept {
  return plan_.is_complete() && std::ranges::all_of(members_, [](const member& m) {
           return m.its_ticket != nullptr && m.its_ticket->is_held();
         });
}

bool bundle::is_ended() const noexcept {
  return std::ranges::all_of(members_, [](const member& m) {
    return m.its_ticket == nullptr || m.its_ticket->is_ended();
  });
}

failure bundle::named(std::size_t i, const failure& why) const {
  return why.about(std::string_view(keys_[i]).substr(driver_.config().key_prefix.size()));
}

core::time_point bundle::valid_until() const noexcept {
  core::time_point first = core::never;
  for (const member& m : members_) first = std::min(first, m.granted.valid_until);
  return first;
}

std::size_t bundle::nodes_held() const noexcept {
  std::size_t least = driver_.config().nodes.size();
  for (const member& m : members_) least = std::min(least, m.nodes_held);
  return least;
}

}  // namespace redlock::io
