// From the core to the nodes and the observer, and back.

#include "client/locks/lock_session.h"

#include "core/waiting/lead.h"
#include "protocol/reader.h"
#include "protocol/token.h"

namespace redlock::client {
namespace {

core::holder_id holder_of(const protocol::node_reply& refusal) noexcept {
  const std::string_view value = refusal.slot_holder.empty() ? refusal.text : refusal.slot_holder;
  const std::optional<protocol::token_parts> token = protocol::parse_token(value);
  return token ? core::holder_id_of(token->base, token->attempt) : core::hash_of(value);
}

}  // namespace

lock_session::lock_session(session_services& services,
                           std::shared_ptr<const core::lock_config> config,
                           const core::operation_id& who, std::string&& key, std::string&& token,
                           std::shared_ptr<lock_observer> observer, std::string&& name)
    : services_(services),
      config_(std::move(config)),
      entry_(services.keys.open(std::move(key))),
      op_(*config_, who, services.nodes.reach()),
      old_token_(std::move(token)),
      owner_name_(std::move(name)),
      observer_(std::move(observer)),
      keeps_token_(!old_token_.empty()) {
  if (services.tracer == nullptr) return;
  services.tracer->on_open(op_, *entry_.key, owner_name_.view(), old_token_.view());
}

lock_session::~lock_session() {
  core::check(pending_ == 0);
  if (services_.tracer != nullptr) services_.tracer->on_close(op_);
  services_.loop.timers().clear(*this);
  watchers::leave(*this);
  services_.keys.close(entry_);
  observer_->on_retired();
}

// To a waiting operation, a node that may accept the next credentials is only unreachable (D8).
core::node_view lock_session::reach() const noexcept {
  core::node_view nodes = services_.nodes.reach();
  if (config_->wait > core::nanoseconds{0} && !is_held()) {
    nodes.denied = nodes.denied - services_.nodes.denied_for_now();
  }
  return nodes;
}

// One input to the operation, and all that it leads to.
template <class Input>
void lock_session::step(operation_input traced, core::time_point now, Input input) noexcept {
  core::outbox& out = services_.outbox;
  const core::lock_operation::state before = op_.where();
  out.clear();
  op_.see(reach());
  input(out);
  // A copy, so that `traced` is not built in memory when there is no tracer.
  if (services_.tracer != nullptr)
    services_.tracer->on_input(op_, operation_input(traced), out, now);
  carry_out(before, now);
}

void lock_session::carry_out(core::lock_operation::state before, core::time_point now) noexcept {
  const core::outbox& out = services_.outbox;
  const bool was_held = before == core::lock_operation::state::held;
  for (const core::command& c : out.commands()) {
    const bool names_entry = c.what == core::verb::join || c.what == core::verb::leave;
    names_entry ? send_to_queue(c, now) : send(c, now);
  }
  if (!out.commands().empty() || op_.attempt() != attempts_) count_attempts(before);
  const core::event event = out.told();
  services_.loop.timers().set(*this, op_.wake());
  watch_nodes();
  if (is_held()) {
    const auto count = static_cast<std::uint8_t>(op_.nodes_held());
    if (std::exchange(nodes_held_, count) != count) observer_->on_nodes_held(count);
  }
  if (event != core::event::none) tell(event, now);
  if (config_->mode == core::lock_mode::shared) invite_readers(before);
  if (is_over() && !std::exchange(over_, true)) {
    if (watches_holds() && was_held) watch_hold({}, now);
    services_.keys.leave(entry_, *this, was_held, now);
    services_.registry.on_over();
  }
  if (is_ended() && !std::exchange(ended_, true)) services_.registry.on_ended(*this);
  if (is_finished()) services_.registry.retire(*this);
}

void lock_session::send(const core::command& c, core::time_point now) noexcept {
  services_.nodes.send(*this, c, now);
  ++pending_;
}

// A node finds a queue entry by its text, which says whether the waiter can subscribe. If that has
// changed since the last join, the old entry is removed first (W6).
void lock_session::send_to_queue(core::command c, core::time_point now) noexcept {
  const core::node_id n = c.node;
  const bool was_polling = polls_at_.contains(n);
  const bool is_join = c.what == core::verb::join;
  c.options.is_polling = is_join ? !services_.nodes[n].may_subscribe() : was_polling;
  if (c.options.is_polling != was_polling && joined_at_.contains(n)) {
    send({.node = n,
          .what = core::verb::leave,
          .mode = c.mode,
          .attempt = c.attempt,
          .options = {.has_turn = true, .is_polling = was_polling}},  // it passes no turn on
         now);
  }
  if (is_join) joined_at_.insert(n);
  c.options.is_polling ? polls_at_.insert(n) : polls_at_.erase(n);
  send(c, now);
}

void lock_session::watch_nodes() noexcept {
  const core::lock_operation::interest in = op_.listens_for();
  if (std::exchange(interest_, in) != in) services_.registry.watch_nodes(*this, in);
}

// After each input. An attempt that ends with releases of its own is taken back; those of earlier
// ones may be sent again at any time.
void lock_session::count_attempts(core::lock_operation::state before) noexcept {
  constexpr auto asking = core::lock_operation::state::acquiring;
  const bool begins =
      op_.where() == asking && std::exchange(attempts_, op_.attempt()) != op_.attempt();
  const bool is_taken_back =
      before == asking &&
      std::ranges::any_of(services_.outbox.commands(), [&](const core::command& c) {
        return c.what == core::verb::release && c.attempt == op_.attempt();
      });
  if (!begins && !is_taken_back) return;
  services_.status.count([&](metrics& m) {
    m.attempts += begins ? 1 : 0;
    m.rollbacks += is_taken_back ? 1 : 0;
  });
}

void lock_session::acquire(core::time_point now) noexcept {
  look_for_others();
  const auto early = config_->fair ? services_.keys.enter(entry_, *this) : std::nullopt;
  if (!early) {
    step({input_kind::acquire}, now, [&](core::outbox& out) { op_.acquire(now, out); });
  } else if (early == core::early_attempt::none) {
    step({input_kind::queue}, now, [&](core::outbox& out) { op_.queue(now, out); });
  } else {
    attempt_early(*early, now);
  }
}

void lock_session::attempt_early(core::early_attempt how, core::time_point now) noexcept {
  if (op_.is_early()) return;
  if (how == core::early_attempt::woken_reader && lead_) op_.expect_others({*lead_});
  step({input_kind::attempt_early}, now,
       [&](core::outbox& out) { op_.attempt_early(how, now, out); });
}

void lock_session::admit(core::time_point not_before, core::time_point now) noexcept {
  if (!op_.is_early()) look_for_others();
  step({input_kind::admit}, now, [&](core::outbox& out) { op_.admit(not_before, now, out); });
}

void lock_session::look_for_others() noexcept {
  others_at_ = services_.keys.others_at(key());
  op_.expect_others(others_at_);
  // Without a wait, it needs the lead only once it is refused or releases.
  if (config_->wait > core::nanoseconds{0}) look_for_lead();
}

bool lock_session::knew_of_others() const noexcept {
  return !others_at_.empty() || op_.has_met_others();
}

// A release that reserved nothing must not erase what an earlier one has learned meanwhile (W13).
void lock_session::note_others() {
  const core::node_set at = op_.others_at();
  if (!at.empty() || knew_of_others()) services_.keys.note_others(key(), at);
}

// The readers behind the first share its wake-up, or follow its grant (W12).
void lock_session::invite_readers(core::lock_operation::state before) noexcept {
  if (op_.where() == before || op_.is_early() || config_->wait == core::nanoseconds{0}) return;
  if (is_held()) {
    services_.keys.invite_readers(entry_, core::early_attempt::reader);
  } else if (op_.where() == core::lock_operation::state::acquiring && op_.is_woken()) {
    services_.keys.invite_readers(entry_, core::early_attempt::woken_reader);
  }
}

void lock_session::report_owners(const core::command& c, const protocol::node_reply& r) {
  for (const redisReply* const one : r.owners) {
    services_.keys.on_holding_owner(entry_, protocol::text_of(*one));
  }
  if (c.options.reenters_only && r.answer == answer::yes)
    services_.keys.on_holding_owner(entry_, owner());
}

void lock_session::adopt(core::attempt_id k, core::time_point now) noexcept {
  if (config_->fair) entry_.queues.enter_in_front(*this);
  look_for_lead();
  step({input_kind::adopt, k}, now, [&](core::outbox& out) { op_.adopt(k, now, out); });
}

void lock_session::release_by_token(core::time_point now) noexcept {
  look_for_lead();
  step({input_kind::release_by_token, 1}, now, [&](core::outbox& out) {
    protocol::parse_token(old_token_.view()) ? op_.release_by_token(1, now, out)
                                             : op_.release_by_value(now, out);
  });
}

// Before any input that could lead to a release: the keys may be somebody else's lease by now.
void lock_session::notice_detached(core::time_point now) noexcept {
  if ((is_held() || is_lost()) && observer_->is_detached()) {
    step({input_kind::detach}, now, [&](core::outbox&) { op_.detach(); });
  }
}

void lock_session::cancel(core::time_point now) noexcept {
  step({input_kind::cancel}, now, [&](core::outbox& out) { op_.cancel(now, out); });
}

void lock_session::renew(core::time_point now, std::uint64_t fence) noexcept {
  step({input_kind::renew, fence}, now, [&](core::outbox& out) { op_.renew(now, out, fence); });
}

void lock_session::set_config(const core::lock_config& t, core::time_point now) noexcept {
  const auto before = std::exchange(config_, services_.config.shared(t, key()));
  step({input_kind::set_config}, now, [&](core::outbox&) { op_.set_config(*config_, now); });
}

void lock_session::release(core::time_point now) noexcept {
  look_for_lead();
  // A distant lead may have answered the previous release only after this acquire began (W13).
  if (!knew_of_others()) op_.learn_of_others(services_.keys.others_at(key()));
  step({input_kind::release}, now, [&](core::outbox& out) { op_.release(now, out); });
  // The next local waiter starts before any reply has arrived.
  if (op_.has_met_others()) note_others();
}

void lock_session::holder_saw_expiry(core::time_point now) noexcept {
  step({input_kind::holder_saw_expiry}, now,
       [&](core::outbox& out) { op_.holder_saw_expiry(now, out); });
}

void lock_session::stop_signalled(core::time_point now) noexcept {
  notice_detached(now);
  if (is_lost()) {
    step({input_kind::stop_signalled}, now, [&](core::outbox& out) { op_.stop_signalled(out); });
  } else if (closing_ && is_held()) {
    release(now);
  }
}

void lock_session::on_nodes_changed(core::time_point now) noexcept {
  notice_detached(now);
  // A lease does not ask it, and of many it would take long to find.
  if (!is_held() && !is_over()) lead_ = choose_lead();
  core::node_view nodes = reach();
  nodes.lead = lead_;
  step({input_kind::on_nodes_changed}, now,
       [&](core::outbox& out) { op_.on_nodes_changed(nodes, now, out); });
}

void lock_session::on_clock_step(core::node_id n, core::time_point now) noexcept {
  notice_detached(now);
  step({input_kind::on_clock_step, n}, now,
       [&](core::outbox& out) { op_.on_clock_step(n, now, out); });
}

void lock_session::on_reconnected(core::node_id n) noexcept {
  if (!is_held()) return;
  op_.on_reconnected(n);
  trace({input_kind::on_reconnected, n});
  watch_nodes();
}

void lock_session::close(core::time_point now) noexcept {
  if (closing_) return;
  notice_detached(now);
  closing_ = true;
  if (is_held()) {
    if (observer_->on_closing()) release(now);
  } else {
    cancel(now);
  }
}

bool lock_session::is_over() const noexcept {
  const auto where = op_.where();
  return where == core::lock_operation::state::releasing ||
         where == core::lock_operation::state::lost || where == core::lock_operation::state::ended;
}

void lock_session::forget_releases() noexcept {
  op_.forget_releases();
  trace({input_kind::forget_releases});
}

// For an input that has no outputs.
void lock_session::trace(const operation_input& input) const noexcept {
  if (services_.tracer == nullptr) return;
  services_.tracer->on_input(op_, input, {}, services_.loop.now());
}

// A node that has never been connected has nothing of a token that this session drew itself.
bool lock_session::is_quiet(bool connected_nodes_are_idle) const noexcept {
  if (!is_ended()) return false;
  return pending_ == 0 || observer_->is_detached() || (connected_nodes_are_idle && !keeps_token_);
}

bool lock_session::wants(const core::command& c, core::time_point now) noexcept {
  const bool for_holder = c.what == core::verb::renew || c.what == core::verb::refill;
  return op_.wants(c, now) && (!for_holder || !is_held() || observer_->is_held());
}

bool lock_session::is_called(const protocol::call_message& m) const {
  return m.base == protocol::hexadecimal(op_.who());
}

void lock_session::on_wakeup(core::node_id from, const protocol::call_message& m,
                             core::time_point now) noexcept {
  if (m.is_prompt) {
    return step({input_kind::on_prompt}, now, [&](core::outbox& out) { op_.on_prompt(now, out); });
  }
  // Any other value may be written again by whoever wrote it (T2).
  const bool handed = protocol::parse_token(m.handed).has_value();
  old_token_ = util::rare_text(std::string(handed ? m.handed : std::string_view()));
  services_.encoder.recycle(encoded_);
  const core::wakeup c{.from = from,
                       .handed = handed,
                       .is_contested = m.is_contested,
                       .is_other_mode_next = m.is_other_mode_next,
                       .handed_for = m.handed_for,
                       .free_slot = m.free_slot};
  step({input_kind::on_wakeup, from}, now, [&](core::outbox& out) { op_.on_wakeup(c, now, out); });
}

std::optional<core::node_id> lock_session::choose_lead() const noexcept {
  if (!config_->fair) return {};
  return core::queue_to_join(services_.nodes.table().lead_of(core::hash_of(key())), others_at_,
                             services_.nodes.reach().queues);
}

void lock_session::on_settled(const core::command& c, const protocol::node_reply& r,
                              core::time_point now) noexcept {
  notice_detached(now);
  if (--pending_ == 0) services_.encoder.recycle(encoded_);
  report_.note(c, r);
  if (!r.owners.empty() || c.options.reenters_only) report_owners(c, r);
  if (watches_holds() && r.answer == answer::refused) {
    // One node is enough; two may name different holders.
    if (c.node == *services_.nodes.reach().up.begin()) watch_hold(r.text, now);
  }
  core::reply reply{.to = c,
                    .answer = r.answer,
                    .key_left = r.key_left,
                    .waiting = r.waiting,
                    .fence = r.fence,
                    .is_shared = r.is_shared,
                    .is_reserved = r.is_reserved,
                    .was_queued = r.was_queued,
                    .would_deadlock = r.would_deadlock,
                    .free_slots = r.free_slots,
                    .guard = services_.nodes.table().renewals(c.node)};
  if (c.what == core::verb::acquire && r.answer != answer::yes) {
    if (!lead_ && config_->wait == core::nanoseconds{0}) look_for_lead();
    reply.holder = holder_of(r);
    reply.slowest_round_trip = services_.nodes.slowest_round_trip();
  }
  const bool is_discounted = services_.tracer != nullptr && op_.discounts(reply);
  step({input_kind::on_reply, is_discounted ? 1U : 0U, &reply}, now,
       [&](core::outbox& out) { op_.on_reply(reply, now, out); });
  learn_of_waiters(c, r);
}

void lock_session::learn_of_waiters(const core::command& c, const protocol::node_reply& r) {
  const bool is_release = c.what == core::verb::release;
  if (is_release && c.queue != core::queueing::none && !c.options.is_rollback) return note_others();
  // These replies come too late for this operation, but not for the manager's next one (W13).
  const bool is_late_refusal =
      c.what == core::verb::acquire && r.is_reserved && c.node == lead_ && is_over();
  if (is_late_refusal || (is_release && c.options.is_rollback && r.waiting > 0)) {
    services_.keys.note_others(key(), services_.keys.others_at(key()) | core::node_set{c.node});
  }
}

void lock_session::on_time(core::time_point now) noexcept {
  notice_detached(now);
  step({input_kind::on_timer}, now, [&](core::outbox& out) { op_.on_timer(now, out); });
}

// Empty: nobody.
void lock_session::watch_hold(std::string_view holder, core::time_point now) {
  const std::uint64_t who = holder.empty() ? 0 : std::hash<std::string_view>{}(holder) | 1;
  services_.config.holds_of(key()).saw(who, now);
}

void lock_session::tell(core::event n, core::time_point now) noexcept {
  switch (n) {
    case core::event::none:
      break;
    case core::event::acquired:
      if (watches_holds()) {
        watch_hold(
            keeps_token_ ? old_token_.view() : services_.encoder.token_of(op_.who(), op_.attempt()),
            now);
      }
      services_.keys.on_granted(entry_, *this, now);
      observer_->on_acquired({op_.who(), op_.attempt(), op_.fence(), op_.valid_until()});
      break;
    case core::event::gave_up:
      observer_->on_gave_up(why(closing_ ? errc::shut_down : op_.why()));
      break;
    case core::event::renewed:
      if (!observer_->on_renewed(op_.valid_until(), lock_observer::renewed::as_a_whole))
        holder_saw_expiry(now);
      break;
    case core::event::renew_failed:
      observer_->on_renew_failed(why(op_.why()));
      break;
    case core::event::expiring:
      observer_->on_expiring();
      break;
    case core::event::lost:
      if (observer_->on_lost(why(errc::lost))) stop_signalled(now);
      break;
    case core::event::released:
    case core::event::unconfirmed:
      note_others();
      observer_->on_released(n == core::event::released, [this] { return why(errc::no_quorum); });
      break;
  }
}

failure lock_session::why_waiting() const {
  // Before the first vote there is no reason yet but the nodes.
  return why(op_.why() == errc::not_held ? errc::no_quorum : op_.why());
}

failure lock_session::why(errc code) const {
  return report_.explain(code, op_, services_.nodes, services_.loop.now());
}

const protocol::call_words& lock_session::on_write(const core::command& c,
                                                   core::time_point now) noexcept {
  if (services_.tracer != nullptr) services_.tracer->on_write(op_, c, now);
  op_.on_written(c, now);
  if (encoded_ != nullptr && encoded_->is_for(c)) return encoded_->words;
  const command_source self{.key = key(),
                            .who = op_.who(),
                            .owner_name = owner_name_.view(),
                            .given_token = keeps_token_ ? old_token_.view() : std::string_view(),
                            .handed_token = old_token_.view(),
                            .ttl = config_->ttl,
                            .permits = config_->permits,
                            .fence_time = c.fenced ? time_of(c.attempt, now) : 0};
  return services_.encoder.encode(c, self, encoded_);
}

// What the nodes' wall clocks showed when a fenced attempt was first written.
std::uint64_t lock_session::time_of(core::attempt_id attempt, core::time_point now) noexcept {
  if (std::exchange(timed_, attempt) != attempt) {
    time_ = services_.nodes.median_time(now);
  }
  return time_;
}

}  // namespace redlock::client
