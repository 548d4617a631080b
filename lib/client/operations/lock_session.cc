#include "client/operations/lock_session.h"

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
                           const core::operation_id& id, std::string&& key, std::string&& token,
                           std::shared_ptr<lock_observer> observer, std::string&& name)
    : place(std::max<std::uint8_t>(config->permits, 1)),
      services_(services),
      config_(std::move(config)),
      entry_(services.keys.open(services.nodes.lane_of(key), std::move(key))),
      op_(*config_, id, services.nodes.lane(entry_.lane).view()),
      given_token_(std::move(token)),
      owner_name_(std::move(name)),
      observer_(std::move(observer)) {
  if (services.tracer == nullptr) return;
  services.tracer->on_open(op_, *entry_.key, owner_name_.view(), given_token_.view());
}

lock_session::~lock_session() {
  core::check(pending_ == 0);
  if (services_.tracer != nullptr) services_.tracer->on_close(op_);
  services_.loop.timers().clear(*this);
  services_.loop.timers().clear(round_timer_);
  if (!admission.is_idle()) services_.admission.on_idle(admission, services_.loop.now());
  watchers::leave(*this);
  services_.keys.close(entry_);
  observer_->on_retired();
}

// One input to the operation, and all that it leads to.
template <class Input>
void lock_session::step(operation_input traced, core::time_point now, Input input) noexcept {
  core::outbox& out = services_.outbox;
  const core::lock_operation::state before = op_.where();
  out.clear();
  if (op_.lock().is_pending() || !nodes().view().denied.empty()) {
    prepare_input(now);
  } else {
    op_.set_nodes(nodes().view());
  }
  const core::round_id round = op_.lock().round().id();
  input(out);
  if (op_.lock().round().id() != round) timeout_ = {};
  // A copy, so that `traced` is not built in memory when there is no tracer.
  if (services_.tracer != nullptr)
    services_.tracer->on_input(op_, operation_input(traced), out, now);
  dispatch(before, now);
}

// Most replies lead to no command, no event and no new state.
void lock_session::dispatch(core::lock_operation::state before, core::time_point now) noexcept {
  const core::outbox& out = services_.outbox;
  const bool has_moved = op_.where() != before;
  if (!out.commands().empty() || op_.attempt() != attempts_) send_commands(before, now);
  if (has_moved && before == core::lock_operation::state::acquiring && !is_held())
    note_failed_attempt();
  const core::event event = out.told();
  const bool has_lease = is_held() || is_lost();
  services_.loop.timers().set(*this, op_.next_deadline(),
                              has_lease ? timer_kind::deadline : timer_kind::wait);
  timeout_.on_input(op_.lock(), services_.nodes, now);
  services_.loop.set_timeout(round_timer_, timeout_.due(op_.lock()));
  if (op_.lock().is_pending() || !admission.is_idle() || local_slot_ != 0) track_attempt(now);
  watch_nodes();
  if (is_held()) {
    const auto count = static_cast<std::uint8_t>(op_.nodes_held());
    if (std::exchange(nodes_held_, count) != count) observer_->on_nodes_held(count);
  }
  if (event != core::event::none) tell(event, now);
  if (has_moved) on_new_state(before, now);
  if (is_finished()) services_.registry.retire(*this);
}

void lock_session::send_commands(core::lock_operation::state before,
                                 core::time_point now) noexcept {
  for (core::command& c : services_.outbox.commands()) {
    if (c.what == core::verb::join || c.what == core::verb::leave) {
      if (const auto first = waiter_.name_entry(c, nodes())) send(*first, now);
    }
    send(c, now);
  }
  count_attempts(before);
}

void lock_session::on_new_state(core::lock_operation::state before, core::time_point now) noexcept {
  const bool was_held = before == core::lock_operation::state::held;
  if (config_->mode == core::lock_mode::shared) {
    waiter_link::invite_readers(link());
  }
  if (is_over() && !std::exchange(over_, true)) {
    if (watches_holds() && was_held) watch_hold({}, now);
    services_.keys.leave(entry_, *this, was_held, now);
    services_.registry.on_over();
  }
  if (is_ended() && !std::exchange(ended_, true)) services_.registry.on_ended(*this);
}

// Tells an acquire what it needs to open an attempt, or to give up.
void lock_session::prepare_input(core::time_point now) noexcept {
  const bool is_filtered = candidacy_ != nullptr || !nodes().view().denied.empty();
  is_filtered ? op_.set_nodes(screened(waiter_link::nodes_for(link()), now))
              : op_.set_nodes(nodes().view());
  const bool is_idle = op_.lock().state() == core::lock_state::idle;
  if (op_.scheduler().presumes_holder() ||
      (entry_.sessions > 1 && (is_idle || op_.scheduler().is_early()))) {
    op_.set_obstacle(known_obstacle());
  }
  if (!is_idle) return;
  priority_ = op_.scheduler().next_priority();
  op_.set_admission(services_.admission.state_for(admission, priority_, lane()));
  op_.set_local_slots(entry_.queues.slots());
}

// W15
core::obstacle lock_session::known_obstacle() const noexcept {
  if (entry_.queues.is_full(config_->permits)) return core::obstacle::holder;
  const core::node_set able = services_.nodes.answering_nodes(lane()) & nodes().voters();
  if ((able | nodes().view().fresh).size() < config_->quorum) return core::obstacle::outage;
  return entry_.is_taken ? core::obstacle::holder : core::obstacle::unknown;
}

// An owner's early attempt is refused on a free lock too (E6).
void lock_session::note_failed_attempt() noexcept {
  const core::acquire_scheduler& scheduler = op_.scheduler();
  const bool has_result = op_.lock().round().votes().result() != core::verdict::pending;
  if (!has_result || scheduler.presumes_holder() || scheduler.is_reopening()) return;
  entry_.is_taken = scheduler.why() == errc::held_by_other;
}

void lock_session::track_attempt(core::time_point now) noexcept {
  const core::acquire_scheduler& scheduler = op_.scheduler();
  const bool is_open = op_.lock().is_pending() && op_.lock().round().is_open();
  if (scheduler.awaits_admission()) {
    services_.admission.on_queued(*this, admission, scheduler.next_priority(), now);
  } else if (is_open) {
    services_.admission.on_open(admission, priority_, now);
  } else {
    services_.admission.on_idle(admission, now);
  }
  if (config_->mode == core::lock_mode::permit) {
    const core::slot_id in_use = is_open || is_held() ? op_.lock().context().slot : 0;
    local_slot_ = key_table::change_slot(entry_, local_slot_, in_use);
  }
  if (scheduler.is_waiting()) observer_->on_waiting();
  if (candidacy_ == nullptr) return;
  if (const auto refusal = candidacy_->take_news(nodes())) observer_->on_refused(*refusal);
}

void lock_session::send(const core::command& c, core::time_point now) noexcept {
  services_.nodes.send(lane(), *this, c, now);
  ++pending_;
}

void lock_session::watch_nodes() noexcept {
  const core::lock_operation::interest in = op_.listens_for();
  if (std::exchange(interest_, in) != in) services_.registry.watch_nodes(*this, in);
}

// A rollback is counted when its attempt ends, since earlier releases may be resent at any time.
void lock_session::count_attempts(core::lock_operation::state before) noexcept {
  constexpr auto acquiring = core::lock_operation::state::acquiring;
  const bool begins =
      op_.where() == acquiring && std::exchange(attempts_, op_.attempt()) != op_.attempt();
  const bool rolls_back =
      before == acquiring &&
      std::ranges::any_of(services_.outbox.commands(), [&](const core::command& c) {
        return c.what == core::verb::release && c.attempt == op_.attempt();
      });
  if (!begins && !rolls_back) return;
  services_.status.count([&](metrics& m) {
    m.attempts += begins ? 1 : 0;
    m.rollbacks += rolls_back ? 1 : 0;
  });
}

void lock_session::acquire(core::time_point now) noexcept {
  if (op_.scheduler().is_ending()) return;  // a follower whose wait is over
  waiter_.before_acquire(link());
  const auto early = config_->fair ? services_.keys.enter(entry_, *this) : std::nullopt;
  const bool has_followed = op_.where() == core::lock_operation::state::queued;
  if (early == core::early_attempt::none) {
    has_followed ? observer_->on_waiting() : follow(now);
  } else if (early) {
    attempt_early(*early, now);
  } else if (has_followed) {
    admit(now, now);
  } else {
    step({input_kind::acquire}, now, [&](core::outbox& out) { op_.acquire(now, out); });
  }
}

void lock_session::follow(core::time_point now) noexcept {
  step({input_kind::queue}, now, [&](core::outbox& out) { op_.queue(now, out); });
}

void lock_session::on_admitted(core::time_point now) noexcept {
  step({input_kind::on_admitted}, now, [&](core::outbox& out) { op_.on_timer({}, now, out); });
}

void lock_session::attempt_early(core::early_attempt how, core::time_point now) noexcept {
  if (op_.scheduler().is_early()) return;
  waiter_.before_early_attempt(how, link());
  step({input_kind::attempt_early}, now,
       [&](core::outbox& out) { op_.attempt_early(how, now, out); });
}

void lock_session::admit(core::time_point not_before, core::time_point now) noexcept {
  if (!op_.scheduler().is_early()) waiter_.before_acquire(link());
  step({input_kind::admit}, now, [&](core::outbox& out) { op_.admit(not_before, now, out); });
}

void lock_session::adopt(core::attempt_id k, core::time_point now) noexcept {
  if (config_->fair) entry_.queues.enter_in_front(*this);
  waiter_.find_lead(link());
  step({input_kind::adopt, k}, now,
       [&](core::outbox& out) { op_.use_token(core::lock_purpose::adopt, k, now, out); });
}

void lock_session::release_by_token(core::time_point now) noexcept {
  waiter_.find_lead(link());
  step({input_kind::release_by_token, 1}, now, [&](core::outbox& out) {
    const bool is_token = protocol::parse_token(given_token_.view()).has_value();
    op_.use_token(is_token ? core::lock_purpose::release_token : core::lock_purpose::release_value,
                  1, now, out);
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

void lock_session::renew_for(core::milliseconds ttl, core::time_point now) noexcept {
  step({input_kind::renew_for, static_cast<std::uint64_t>(ttl.count())}, now,
       [&](core::outbox& out) { op_.renew_for(ttl, now, out); });
}

void lock_session::set_config(const core::lock_config& t, core::time_point now) noexcept {
  const auto before = std::exchange(config_, services_.config.shared(t, key()));
  step({input_kind::set_config}, now, [&](core::outbox&) { op_.set_config(*config_, now); });
}

void lock_session::release(core::time_point now) noexcept {
  waiter_.before_release(link());
  step({input_kind::release}, now, [&](core::outbox& out) { op_.release(now, out); });
  // The next local waiter starts before any reply has arrived.
  if (op_.others().has_met_others) waiter_.note_others(link());
}

void lock_session::release_after(core::milliseconds ttl, core::time_point now) noexcept {
  step({input_kind::release_after, static_cast<std::uint64_t>(ttl.count())}, now,
       [&](core::outbox& out) { op_.release_after(ttl, now, out); });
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
  const core::node_view view = screened(waiter_.changed_nodes_for(link()), now);
  step({input_kind::on_nodes_changed}, now,
       [&](core::outbox& out) { op_.on_nodes_changed(view, now, out); });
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
  return pending_ == 0 || observer_->is_detached() ||
         (connected_nodes_are_idle && (given_token_.empty() || nodes().view().fresh.empty()));
}

bool lock_session::wants(const core::command& c, core::time_point now) noexcept {
  const bool for_holder = c.what == core::verb::renew || c.what == core::verb::refill;
  return op_.wants(c, now) && (!for_holder || !is_held() || observer_->is_held());
}

void lock_session::on_wakeup(core::node_id from, const protocol::call_message& m,
                             core::time_point now) noexcept {
  if (m.is_prompt) {
    return step({input_kind::on_prompt}, now, [&](core::outbox& out) { op_.on_prompt(now, out); });
  }
  services_.encoder.recycle(encoded_);
  const core::wakeup c{.from = from,
                       .handed = protocol::parse_token(m.handed).has_value(),
                       .is_contested = m.is_contested,
                       .is_other_mode_next = m.is_other_mode_next,
                       .handed_for = m.handed_for,
                       .free_slot = m.free_slot};
  step({input_kind::on_wakeup, from}, now,
       [&](core::outbox& out) { op_.on_wakeup(c, now, out, m.handed); });
}

void lock_session::on_settled(const core::command& c, const protocol::node_reply& r,
                              core::time_point now) noexcept {
  notice_detached(now);
  if (--pending_ == 0) services_.encoder.recycle(encoded_);
  report_.note(c, r);
  if (c.what == core::verb::join && r.answer == answer::refused && op_.attempt() == 0) {
    entry_.is_taken = true;
  }
  if (watches_holds() && r.answer == answer::refused) {
    // One node is enough; two may name different holders.
    if (c.node == *nodes().view().up.begin()) watch_hold(r.text, now);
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
                    .guard = nodes().table().vote(c.node).renewals};
  if (candidacy_ != nullptr) candidacy_->screen(reply, nodes(), now);
  if (c.what == core::verb::acquire && r.answer != answer::yes) {
    reply.holder = holder_of(r);
    reply.slowest_round_trip = nodes().slowest_round_trip();
  }
  if (r.answer != answer::yes || c.mode != core::lock_mode::exclusive) {
    waiter_.before_reply(reply, r.owners, owner(), link());
  }
  const bool is_discounted = services_.tracer != nullptr && op_.lock().discounts(reply);
  step({input_kind::on_reply, is_discounted ? 1U : 0U, &reply}, now,
       [&](core::outbox& out) { op_.on_reply(reply, now, out); });
  waiter_.after_reply(reply, link());
}

void lock_session::on_round_timer(core::time_point now) noexcept {
  timeout_.on_timeout(op_.lock(), services_.nodes, lane(), now);
  const core::time_point due = timeout_.due(op_.lock());
  const core::time_point read_until = services_.loop.timeouts().now();
  if (due > read_until) return services_.loop.set_timeout(round_timer_, due);
  apply_time(std::max(read_until, op_.next_timeout()), now);  // also before the deadline (A6)
}

void lock_session::on_time(core::time_point now) noexcept {
  const core::time_point read_until = services_.loop.timeouts().now();
  apply_time(read_until < timeout_.due(op_.lock()) ? core::time_point{} : read_until, now);
}

void lock_session::apply_time(core::time_point read_until, core::time_point now) noexcept {
  notice_detached(now);
  step({input_kind::on_timer, static_cast<std::uint64_t>(read_until.time_since_epoch().count())},
       now, [&](core::outbox& out) { op_.on_timer(read_until, now, out); });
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
        watch_hold(given_token_.empty()
                       ? services_.encoder.token_of(op_.id(), op_.attempt(), label())
                       : given_token_.view(),
                   now);
      }
      services_.keys.on_granted(entry_, *this, now);
      observer_->on_acquired({op_.id(), op_.attempt(), op_.fence(), op_.valid_until(), label()});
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
      waiter_.note_others(link());
      observer_->on_released(n == core::event::released, [this] { return why(op_.why()); });
      break;
  }
}

failure lock_session::why_waiting() const {
  if (op_.scheduler().presumes_holder() && known_obstacle() != core::obstacle::holder) {
    return why(errc::no_quorum);
  }
  // Before the first vote there is no reason yet but the nodes.
  return why(op_.why() == errc::not_held ? errc::no_quorum : op_.why());
}

failure lock_session::why(errc code) const {
  return report_.explain(code, op_, nodes(), services_.loop.now());
}

const protocol::call_words& lock_session::on_write(const core::command& c,
                                                   core::time_point now) noexcept {
  if (services_.tracer != nullptr) services_.tracer->on_write(op_, c, now);
  op_.on_written(c, now);
  timeout_.on_write(op_.lock(), c, services_.nodes, lane(), now);
  const std::string_view tag = nodes().tag(c.node);
  if (tag.empty() && encoded_ != nullptr && encoded_->is_for(c)) return encoded_->words;
  return encode(c, tag, now);
}

const protocol::call_words& lock_session::encode(const core::command& c, std::string_view tag,
                                                 core::time_point now) noexcept {
  const auto median_time = [&] { return services_.nodes.median_time(now); };
  const command_source self{.key = key(),
                            .tag = tag,
                            .id = op_.id(),
                            .owner_name = owner_name_.view(),
                            .label = label(),
                            .given_token = given_token_.view(),
                            .handed_token = op_.lock().handed_token(),
                            .ttl = config_->ttl,
                            .permits = config_->permits,
                            .fence_time = c.fenced ? op_.fence_hint(median_time) : 0};
  return services_.encoder.encode(c, self, encoded_);
}

}  // namespace redlock::client
