// From the core to the nodes and the owner, and back.

#include "io/ticket.h"

#include "core/lead.h"
#include "io/driver.h"
#include "io/token.h"

namespace redlock::io {
namespace {

core::holder_id holder_of(const node_reply& refusal) noexcept {
  const std::string_view value = refusal.slot_holder.empty() ? refusal.text : refusal.slot_holder;
  const std::optional<token_parts> token = parse_token(value);
  return token ? core::holder_id_of(token->base, token->attempt) : core::hash_of(value);
}

}  // namespace

ticket::ticket(driver& d, std::shared_ptr<const core::terms> terms, const core::base& who,
               std::string key, std::string token, std::shared_ptr<owner> its_owner,
               std::string name)
    : driver_(d),
      terms_(std::move(terms)),
      line_(d.waiters().open(std::move(key))),
      claim_(*terms_, who, d.reach()),
      old_token_(std::move(token)),
      owner_name_(std::move(name)),
      owner_(std::move(its_owner)),
      others_at_(d.waiters().others_at(*line_.key)),
      keeps_token_(!old_token_.empty()) {}

ticket::~ticket() {
  core::check(pending_ == 0);
  driver_.loop().timers().clear(*this);
  watchers::leave(*this);
  driver_.waiters().close(line_);
  owner_->on_retired();
}

// To a waiting claim, a node that may accept the next credentials is only unreachable (D8).
core::reach ticket::reach() const noexcept {
  core::reach nodes = driver_.reach();
  if (terms_->wait > core::nanoseconds{0} && !is_held()) {
    nodes.denied = nodes.denied - driver_.denied_for_now();
  }
  return nodes;
}

// One input to the claim, and all that it leads to.
template <class Input>
void ticket::step(core::time_point now, Input input) noexcept {
  core::outbox& out = driver_.outbox();
  const core::claim::state before = claim_.where();
  const bool was_held = is_held();
  out.clear();
  claim_.see(reach());
  input(out);
  for (const core::command& c : out.commands()) {
    driver_.node_at(c.node).enqueue(*this, c);
    ++pending_;
    if (c.queue == core::queueing::call) driver_.write_first(c.node);
    if (c.what == core::verb::join) driver_.listen(now);
  }
  count_attempts(before);
  const core::news news = out.told();
  driver_.loop().timers().set(*this, claim_.wake());
  driver_.watch_nodes(*this, claim_.listens_for());
  if (is_held() && claim_.nodes_held() != nodes_held_) {
    nodes_held_ = static_cast<std::uint8_t>(claim_.nodes_held());
    owner_->on_nodes_held(nodes_held_);
  }
  tell(news, now);
  if (is_held() && !was_held && !core::is_writer(terms_->mode)) leave_line(true, now);
  if (is_over() && !std::exchange(over_, true)) {
    if (watches_holds() && was_held) watch_hold({}, now);
    leave_line(was_held, now);
    driver_.on_over();
  }
  if (is_ended() && !std::exchange(ended_, true)) driver_.on_ended(*this);
  if (is_finished()) driver_.retire(*this);
}

void ticket::leave_line(bool held, core::time_point now) noexcept {
  line_.entrance.leave(*this, terms_->mode, held, now);
  driver_.waiters().leave(line_, *this);
}

// After each input. An attempt that ends with releases of its own is taken back; those of earlier
// ones may be sent again at any time.
void ticket::count_attempts(core::claim::state before) noexcept {
  constexpr auto asking = core::claim::state::acquiring;
  const bool begins =
      claim_.where() == asking && std::exchange(attempts_, claim_.attempt()) != claim_.attempt();
  const bool is_taken_back =
      before == asking &&
      std::ranges::any_of(driver_.outbox().commands(), [&](const core::command& c) {
        return c.what == core::verb::release && c.attempt == claim_.attempt();
      });
  if (!begins && !is_taken_back) return;
  driver_.board().count([&](metrics& m) {
    m.attempts += begins ? 1 : 0;
    m.rollbacks += is_taken_back ? 1 : 0;
  });
}

void ticket::acquire(core::time_point now) noexcept {
  const bool waits = terms_->wait > core::nanoseconds{0};
  const bool is_fair = driver_.config().fairness;
  const bool has_owner = !owner_name_.empty();
  if (has_owner) driver_.waiters().enter_apart(line_, *this);
  // The lines are not for those whose owner may hold the lock already, here or elsewhere (E6), nor
  // for those who may share it with whoever holds it, and do not wait (W12).
  const bool is_apart = has_owner || (!waits && !core::is_writer(terms_->mode));
  const bool at_once = !is_fair || is_apart || line_.entrance.enter(*this, terms_->mode, waits);
  if (waits) look_for_lead();  // else it joins no queue; release() looks anew
  if (!others_at_.empty()) claim_.expect_others(others_at_);
  step(now,
       [&](core::outbox& out) { at_once ? claim_.acquire(now, out) : claim_.queue(now, out); });
}

void ticket::admit(core::time_point not_before, core::time_point now) noexcept {
  if (!others_at_.empty()) claim_.expect_others(others_at_);
  step(now, [&](core::outbox& out) { claim_.admit(not_before, now, out); });
}

void ticket::adopt(core::attempt_id k, core::time_point now) noexcept {
  if (driver_.config().fairness) line_.entrance.enter_in_front(*this);
  look_for_lead();
  step(now, [&](core::outbox& out) { claim_.adopt(k, now, out); });
}

void ticket::take_back(core::time_point now) noexcept {
  look_for_lead();
  step(now, [&](core::outbox& out) {
    parse_token(old_token_.view()) ? claim_.take_back(1, now, out)
                                   : claim_.take_value_back(now, out);
  });
}

// Before any input that could lead to a release: the keys may be somebody else's lease by now.
void ticket::notice_detached(core::time_point now) noexcept {
  if ((is_held() || is_lost()) && owner_->is_detached()) {
    step(now, [&](core::outbox&) { claim_.detach(); });
  }
}

void ticket::cancel(core::time_point now) noexcept {
  step(now, [&](core::outbox& out) { claim_.cancel(now, out); });
}

void ticket::renew(core::time_point now, std::uint64_t fence) noexcept {
  step(now, [&](core::outbox& out) { claim_.renew(now, out, fence); });
}

void ticket::keep_under(const core::terms& t, core::time_point now) noexcept {
  const auto before = std::exchange(terms_, driver_.shared(t, key()));
  step(now, [&](core::outbox&) { claim_.keep_under(*terms_, now); });
}

void ticket::release(core::time_point now) noexcept {
  look_for_lead();
  step(now, [&](core::outbox& out) { claim_.release(now, out); });
}

void ticket::owner_saw_expiry(core::time_point now) noexcept {
  step(now, [&](core::outbox& out) { claim_.owner_saw_expiry(now, out); });
}

void ticket::stop_signalled(core::time_point now) noexcept {
  notice_detached(now);
  if (is_lost()) {
    step(now, [&](core::outbox& out) { claim_.stop_signalled(out); });
  } else if (closing_ && is_held()) {
    release(now);
  }
}

void ticket::on_reach(core::time_point now) noexcept {
  notice_detached(now);
  // A lease does not ask it, and of many it would take long to find.
  if (!is_held() && !is_over()) lead_ = choose_lead();
  core::reach nodes = reach();
  nodes.lead = lead_;
  step(now, [&](core::outbox& out) { claim_.on_reach(nodes, now, out); });
}

void ticket::on_step(core::node_id n, core::time_point now) noexcept {
  notice_detached(now);
  step(now, [&](core::outbox& out) { claim_.on_step(n, now, out); });
}

void ticket::on_reconnected(core::node_id n) noexcept {
  if (!is_held()) return;
  claim_.on_reconnected(n);
  driver_.watch_nodes(*this, claim_.listens_for());
}

void ticket::close(core::time_point now) noexcept {
  if (closing_) return;
  notice_detached(now);
  closing_ = true;
  if (is_held()) {
    if (owner_->on_closing()) release(now);
  } else {
    cancel(now);
  }
}

bool ticket::is_over() const noexcept {
  const auto where = claim_.where();
  return where == core::claim::state::releasing || where == core::claim::state::lost ||
         where == core::claim::state::ended;
}

void ticket::forget_releases() noexcept { claim_.forget_releases(); }

// A node that has never been connected has nothing of a token that this ticket drew itself.
bool ticket::is_quiet(bool connected_nodes_are_idle) const noexcept {
  if (!is_ended()) return false;
  return pending_ == 0 || owner_->is_detached() || (connected_nodes_are_idle && !keeps_token_);
}

bool ticket::wants(const core::command& c, core::time_point now) noexcept {
  const bool for_holder = c.what == core::verb::renew || c.what == core::verb::refill;
  return claim_.wants(c, now) && (!for_holder || !is_held() || owner_->is_held());
}

bool ticket::is_called(const call_message& m) const { return m.base == hexadecimal(claim_.who()); }

void ticket::on_call(core::node_id from, const call_message& m, core::time_point now) noexcept {
  // Any other value may be written again by whoever wrote it (T2).
  const bool handed = parse_token(m.handed).has_value();
  old_token_ = rare_text(std::string(handed ? m.handed : std::string_view()));
  forget_wording();
  const core::summons c{.from = from,
                        .handed = handed,
                        .is_contested = m.is_contested,
                        .handed_for = m.handed_for,
                        .free_slot = m.free_slot};
  step(now, [&](core::outbox& out) { claim_.on_call(c, now, out); });
}

std::optional<core::node_id> ticket::choose_lead() const noexcept {
  if (!terms_->fair) return {};
  return core::queue_to_join(driver_.lead_of(key()), others_at_, driver_.reach().queues);
}

void ticket::on_settled(const core::command& c, const node_reply& r,
                        core::time_point now) noexcept {
  notice_detached(now);
  if (--pending_ == 0) forget_wording();
  if (!r.text.empty() && said_.empty()) said_.resize(driver_.config().nodes.size());
  // A release that went well says nothing of why its attempt failed.
  const bool votes = c.what != core::verb::join && c.what != core::verb::leave;
  const bool tells = votes && (c.what != core::verb::release || !r.text.empty());
  if (tells && !said_.empty()) said_[c.node] = {std::string(r.text), r.key_left, r.answer};
  if (watches_holds() && r.answer == answer::refused) {
    // One node is enough; two may name different holders.
    if (c.node == *driver_.reach().up.begin()) watch_hold(r.text, now);
  }
  core::reply reply{.to = c,
                    .answer = r.answer,
                    .key_left = r.key_left,
                    .waiting = r.waiting,
                    .fence = r.fence,
                    .is_shared = r.is_shared,
                    .would_deadlock = r.would_deadlock,
                    .free_slots = r.free_slots};
  if (c.what == core::verb::acquire && r.answer != answer::yes) {
    reply.holder = holder_of(r);
    reply.slowest_round_trip = driver_.slowest_round_trip();
  }
  step(now, [&](core::outbox& out) { claim_.on_reply(reply, now, out); });
  const bool tells_who_waits = c.what == core::verb::release && c.queue != core::queueing::none;
  if (tells_who_waits) driver_.waiters().note_others(key(), claim_.others_at());
}

void ticket::on_time(core::time_point now) noexcept {
  notice_detached(now);
  step(now, [&](core::outbox& out) { claim_.on_wake(now, out); });
}

// Empty: nobody.
void ticket::watch_hold(std::string_view holder, core::time_point now) {
  const std::uint64_t who = holder.empty() ? 0 : std::hash<std::string_view>{}(holder) | 1;
  driver_.holds_of(key()).saw(who, now);
}

}  // namespace redlock::io
