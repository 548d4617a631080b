#include "api/lease/lease_state.h"

#include <algorithm>

#include "api/config/bounds.h"
#include "api/config/settings.h"
#include "api/messages/printable.h"
#include "client/operations/multi_lock_session.h"
#include "client/option_name.h"
#include "protocol/errors.h"
#include "protocol/stored_format.h"

namespace redlock::detail {
namespace {

// The most renew() calls that may wait on one lease.
constexpr std::size_t renewals_max = 1024;

constexpr std::chrono::days release_delay_max{365};

failure not_plain(std::string call, std::size_t resources) {
  call += " needs a plain or fenced lock on one resource, but this lease ";
  call += resources > 1 ? "has " + std::to_string(resources) + " resources"
                        : "is shared, has an owner or is a permit";
  return {errc::invalid_argument, std::move(call)};
}

lock_type type_of(core::lock_mode mode) noexcept {
  if (mode == core::lock_mode::exclusive) return lock_type::exclusive;
  if (mode == core::lock_mode::reentrant) return lock_type::reentrant;
  return mode == core::lock_mode::shared ? lock_type::shared : lock_type::permit;
}

constexpr const char* max_hold_reached = "the lock has been held for as long as max_hold allows";

// The code is too_slow, but the message does not say so, since nothing was slow.
failure max_hold_warning() { return failure_saying(errc::too_slow, max_hold_reached); }

// Returns the object in `slot`, which owns it. The first of several threads to make one wins.
template <class T, class Make>
T& made_once(std::atomic<T*>& slot, Make make) {
  T* found = slot.load();
  if (found == nullptr) {
    auto made = std::make_unique<T>(make());
    if (slot.compare_exchange_strong(found, made.get())) found = made.release();
  }
  return *found;
}

// Returns a failure with the same answers of the nodes.
failure restated(const failure& why, errc code, std::string explanation) {
  return failure(code, why.votes(), {why.nodes().begin(), why.nodes().end()},
                 std::move(explanation))
      .about(why.resource());
}

// True if too few nodes have refused or failed to explain the failure of this round. An earlier
// round then says more. Unsent commands do not count, since a renewal stays unsent if the holder's
// thread sees the expiry before the loop does (C4).
bool was_cut_short(const failure& round) noexcept {
  const votes all = round.votes();
  const auto unsent = std::ranges::count(round.nodes(), answer::unsent, &node_answer::answer);
  return all.refused + all.faults - unsent <= all.nodes - all.quorum;
}

}  // namespace

// Ends the acquire at its limit (A9). Made and destroyed on the loop thread. It counts as a
// waiter's timer, so that a burst of them cannot delay renewals and stop signals (A5).
class lease_state::limit_timer final : private client::timer {
 public:
  limit_timer(lease_state& state, core::time_limit given) : limit(given), state_(state) {
    timers().set(*this, limit.end, client::timer_kind::wait);
  }
  limit_timer(const limit_timer&) = delete;
  limit_timer& operator=(const limit_timer&) = delete;
  ~limit_timer() { timers().clear(*this); }

  const core::time_limit limit;

 private:
  // The call destroys this object.
  void on_time(core::time_point now) noexcept override { state_.session_->give_up(now); }
  [[nodiscard]] client::timer_queue& timers() noexcept {
    return state_.runtime_->driver().loop().timers();
  }

  lease_state& state_;
};

// ---- The handle's side: any thread ----

lease_state::lease_state(std::shared_ptr<runtime> rt, std::vector<std::string> resources)
    : runtime_(std::move(rt)), resources_(std::move(resources)) {}

lease_state::~lease_state() {
  delete token_.load();
  delete kept_failure_.load();
}

void lease_state::refuse(runtime& rt, recipient<lease> w, failure why) {
  rt.driver().status().count([&](metrics& m) { ++m.failures[why.code()]; });
  rt.deliver(w, std::move(why));
}

void lease_state::begin(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                        core::lock_config config, origin&& from, const std::stop_token& stop,
                        recipient<lease> w) {
  if (stop.stop_requested()) return refuse(*rt, w, errc::cancelled);
  if (from.give_up_after <= nanoseconds{0}) {
    return refuse(*rt, w, {errc::too_slow, bare_option("give_up_after").text() + " left no time"});
  }
  const auto state = std::make_shared<lease_state>(rt, std::move(resources));
  if (w.how != delivery::executor && from.attempt == 0)
    config.wait = state->limit_wait(config.wait);
  state->acquire(config, std::move(from), stop, w);
}

nanoseconds lease_state::limit_wait(nanoseconds wait) {
  const nanoseconds limit = runtime_->longest_wait();
  if (wait <= limit) return wait;
  // An acquire makes its last attempt shortly before the end of its wait.
  wait_cut_at_ = runtime_->now() + limit - std::chrono::seconds{1};
  return limit;
}

void lease_state::acquire(const core::lock_config& config, origin&& from, std::stop_token stop,
                          recipient<lease> w) {
  is_shared_ = config.mode != core::lock_mode::exclusive;
  is_manual_ = config.renew_every.count() == 0;
  has_wait_ = config.wait.count() != 0;
  ttl_ = config.ttl;
  if (config.max_hold.count() != 0) capped_from_ = clock::time_point(client::room_to_renew(config));
  std::stop_token abandoned = abandonment_of(*w.target);
  const bool taken = runtime_->post(w, [self = shared_from_this(), config, from = std::move(from),
                                        stop = std::move(stop), abandoned, w]() mutable {
    self->acquiring_ = w;
    self->record_.began(from.is_campaign ? lock_type::election : type_of(config.mode),
                        std::move(from.label));
    if (abandoned.stop_requested()) return self->on_gave_up(errc::cancelled);
    self->start(config, std::move(from), std::move(stop), std::move(abandoned));
  });
  if (!taken) refuse(*runtime_, w, errc::shut_down);
}

void lease_state::renew_for(nanoseconds ttl, recipient<void> w) {
  if (!is_plain()) return runtime_->deliver(w, not_plain("renew(ttl)", resources_.size()));
  if (!is_manual_) {
    return runtime_->deliver(
        w, failure(errc::invalid_argument,
                   "renew(ttl) needs renewal::manual(), but this lease renews itself"));
  }
  auto rounded = renewal_ttl_of(runtime_->options(), ttl);
  if (!rounded) return runtime_->deliver(w, std::move(rounded).error());
  request_renewal({w, *rounded});
}

void lease_state::request_renewal(renewal_call call) {
  const recipient<void> w = call.caller;
  if (auto ended = why()) return runtime_->deliver(w, std::move(*ended));
  const bool taken = runtime_->post(w, [self = shared_from_this(), w, ttl = call.ttl] {
    if (self->renewing_.size() >= renewals_max) {
      self->runtime_->deliver(w, failure(errc::limit_reached, "1,024 renewals wait"));
    } else if (self->is_held() && self->session_ != nullptr && self->session_->is_held()) {
      self->renewing_.push_back({w, ttl});
      if (ttl == self->renewing_.front().ttl) self->start_renewal(ttl);
    } else {
      self->runtime_->deliver(w, self->why().value_or(errc::lost));
    }
  });
  if (!taken) runtime_->deliver(w, errc::shut_down);
}

void lease_state::release_after(nanoseconds delay, recipient<void> w) {
  const auto ok =
      check_duration("the delay of release_after()", delay, {nanoseconds{0}}, {release_delay_max});
  if (!ok) return runtime_->deliver(w, ok.error());
  if (!is_plain()) return runtime_->deliver(w, not_plain("release_after()", resources_.size()));
  end_by_release(std::chrono::ceil<core::milliseconds>(delay), w);
}

lease_state::ending lease_state::end(state how, errc why) noexcept {
  if (valid_until() != clock::time_point{}) {
    if (auto source = stop_.end(how, why, /*only_if_held=*/true)) return {std::move(source), true};
  }
  if (validity_.has_ended()) return {};
  failure loss = errc::lost;
  try {
    loss = why_ran_out();
  } catch (const std::bad_alloc&) {
    // A destructor cannot fail, and the code alone is true.
  }
  return {stop_.end(how, std::move(loss))};
}

lease_state::ending lease_state::let_go(state how) noexcept {
  const bool is_first = !has_let_go_.exchange(true);
  ending ended = end(how, errc::not_held);
  // A lost lease may still keep its keys, and its stop signal may not have fired yet (R5).
  if (!ended.source && is_first && stop_.reason()->code() == errc::lost)
    ended.source = stop_.source();
  return ended;
}

void lease_state::end_by_release(core::milliseconds delay, recipient<void> w) {
  // End the lease before any release is sent, since a rival may be granted at once (R4).
  const ending ended = let_go(state::released);
  const std::optional<std::stop_source>& source = ended.source;
  if (!source) return runtime_->deliver(w, why().value_or(errc::not_held));
  // Stop callbacks may keep this thread busy, so the loop's own thread must send the release.
  if (source->stop_possible() && w.how == delivery::waiting) w.how = delivery::direct;
  stop_signal::fire(*source, [this, w, held = ended.was_held, delay] {
    const bool taken = runtime_->post(w, [self = shared_from_this(), w, held, delay] {
      if (held) return self->start_release(delay, w);
      self->release_unobserved();
      self->runtime_->deliver(w, *self->why());
    });
    if (!taken) runtime_->deliver(w, held ? errc::shut_down : *why());
  });
}

// Once the lease is detached, the loop writes no more commands for it, even queued ones (N1, R5).
result<std::string> lease_state::detach() {
  if (!is_plain()) return not_plain("detach()", resources_.size());
  std::optional<std::stop_source> source;
  if (valid_until() != clock::time_point{})
    source = stop_.end(state::detached, {errc::not_held, "detached"}, /*only_if_held=*/true);
  if (!source) return why().value_or(errc::not_held);
  stop_signal::fire(*source, [this] {
    runtime_->driver().loop().post([self = shared_from_this()] {
      self->record_end();
      self->end_renewals(errc::not_held);
      if (self->session_ != nullptr) self->session_->notice_detached(self->runtime_->now());
    });
  });
  return token();
}

void lease_state::abandon() noexcept {
  const auto source = let_go(state::dropped).source;
  if (!source) return;
  stop_signal::fire(*source, [this] {
    try {
      runtime_->driver().loop().post([self = shared_from_this()] { self->release_unobserved(); });
    } catch (const std::bad_alloc&) {
      // The lease is no longer renewed, so it runs out, and the loop releases it then.
    }
  });
}

clock::time_point lease_state::valid_until() const noexcept {
  // In a forked child, every deadline counts as passed, since the lease is the parent's (H3).
  return validity_.poll([this] { return in_child() ? clock::time_point::max() : runtime_->now(); });
}

std::stop_token lease_state::stop_token() {
  if (!in_child()) return stop_.token();
  std::stop_source stopped;  // the mutex of stop_ may have been locked at the fork
  stopped.request_stop();
  return stopped.get_token();
}

const std::string& lease_state::token() const {
  return made_once(token_, [this] {
    std::string text;
    const std::string_view name =
        label().empty() ? runtime_->driver().config().client_name : label();
    protocol::append_token(text, {operation_id_, attempt_, name});
    return text;
  });
}

bool lease_state::has_failed() const noexcept {
  if (valid_until() != clock::time_point{}) return false;
  // A lease that has run out has no reason yet, and can only end as lost.
  return in_child() || !validity_.has_ended() || stop_.reason()->code() != errc::not_held;
}

failure& lease_state::kept_failure() const noexcept {
  try {
    return made_once(kept_failure_, [this] { return *why(); });
  } catch (const std::bad_alloc&) {
    thread_local failure code_alone = errc::lost;
    return code_alone;
  }
}

std::optional<failure> lease_state::why() const {
  if (in_child()) return failure(errc::lost, "held by the parent of this process");
  if (valid_until() == clock::time_point{} && !validity_.has_ended()) return why_ran_out();
  return stop_.reason();
}

// A renewal reports its timeout only once. A new connection may have found the cause since.
std::optional<failure> lease_state::why_not_renewed() const {
  const std::optional<failure> last = stop_.renewal_failure();
  if (!last) return {};
  std::vector<node_answer> answers(last->nodes().begin(), last->nodes().end());
  for (const node_status& n : runtime_->driver().status().nodes()) {
    if (!protocol::explains_timeout(n.cause.scope, n.cause.trouble)) continue;
    for (node_answer& a : answers) {
      if (a.node == n.node && a.answer == answer::timed_out)
        a = {a.node, a.answer, n.last_error, {}, n.cause};
    }
  }
  return failure(last->code(), last->votes(), std::move(answers),
                 std::string(explanation_of(*last)))
      .about(last->resource());
}

failure lease_state::why_ran_out() const {
  if (is_capped_) return {errc::lost, max_hold_reached};
  const failure last = why_not_renewed().value_or(errc::lost);
  return with_pause(restated(last, errc::lost, client::ran_out));
}

// A renewal has most of the TTL to succeed, so a pause matters only if it is a good part of that.
failure lease_state::with_pause(failure why) const {
  const clock::time_point now = runtime_->now();
  const nanoseconds margin = nanoseconds{ttl_} / 5;
  const nanoseconds pause = runtime_->driver().loop().pauses().longest_since(now - margin, now);
  if (pause < margin) return why;
  return restated(why, why.code(),
                  "this process, or its event loop, stood still for at least " +
                      in_best_unit(pause) +
                      "; likely causes: a suspended process or machine, a CPU limit, swapping");
}

// ---- The session's side: the loop thread ----

template <class T>
void lease_state::deliver(recipient<T>& to, result<T> r) {
  const recipient<T> w = std::exchange(to, {});
  if (w.target != nullptr) runtime_->deliver(w, std::move(r));
}

void lease_state::start(const core::lock_config& config, origin&& from, std::stop_token stop,
                        std::stop_token abandoned) {
  if (runtime_->driver().is_closing()) return on_gave_up(errc::shut_down);
  const core::time_point began = record_.began_at();
  if (from.give_up_after < core::never - began) {
    core::time_limit span{{.start = began, .end = began + from.give_up_after}};
    span.has_started_late = span.is_half_over(runtime_->now());
    const bool is_plain = resources_.size() == 1 && from.owner_name.empty() && from.attempt == 0;
    if (span.has_started_late && is_plain) {
      client::driver& driver = runtime_->driver();
      const std::string key = driver.config().key_prefix + resources_.front();
      if (const failure* why = driver.sessions().reject_if_late(span, config, key, runtime_->now()))
        return on_gave_up(*why);
    }
    limit_ = std::make_unique<limit_timer>(*this, span);
  }
  if (auto ok = open(config, std::move(from)); !ok) return on_gave_up(std::move(ok).error());
  if (acquiring_.target == nullptr) return;
  const core::nanoseconds long_wait = runtime_->options().long_wait;
  if (config.wait > long_wait) record_.watch(*session_, long_wait);
  cancel_ = cancel_on(std::move(stop));
  abandon_ = cancel_on(std::move(abandoned));
}

// Opens and starts the session. A failure comes before any command is sent.
result<void> lease_state::open(const core::lock_config& config, origin&& from) {
  client::driver& driver = runtime_->driver();
  const std::string& prefix = driver.config().key_prefix;
  if (resources_.size() > 1) {
    std::vector<std::string> keys;
    keys.reserve(resources_.size());
    for (const std::string& resource : resources_) keys.push_back(prefix + resource);
    const auto several = driver.open_set(config, std::move(keys), shared_from_this());
    session_ = several.get();
    several->acquire();
    return {};
  }
  std::string key = prefix + resources_.front();
  if (!from.owner_name.empty()) {
    const auto entered =
        driver.reentrant_locks().of(key, from.owner_name).enter(config, shared_from_this());
    if (!entered) return entered.error();
    session_ = *entered;
    (*entered)->acquire(runtime_->now());
    return {};
  }
  const core::attempt_id adopted = from.attempt;
  std::string token;
  if (adopted != 0) protocol::append_token(token, {from.operation_id, adopted, label()});
  const core::operation_id id = adopted != 0 ? from.operation_id : driver.loop().draw_base();
  client::lock_session* const one =
      driver.sessions().open(config, id, std::move(key), std::move(token), shared_from_this());
  if (one == nullptr) return client::session_table::too_many();
  session_ = one;
  if (from.is_campaign) one->set_candidacy();
  if (adopted != 0) {
    one->adopt(adopted, runtime_->now());
  } else {
    one->acquire(runtime_->now());
  }
  return {};
}

// The hook only posts, since the stop may be requested on any thread, including this one.
std::unique_ptr<lease_state::stop_hook> lease_state::cancel_on(std::stop_token stop) {
  if (!stop.stop_possible()) return nullptr;
  return std::make_unique<stop_hook>(std::move(stop), [self = weak_from_this()] {
    const auto alive = self.lock();
    if (!alive) return;
    alive->runtime_->driver().loop().post([alive] {
      if (alive->session_ != nullptr) alive->session_->cancel(alive->runtime_->now());
    });
  });
}

void lease_state::stop_waiting() noexcept {
  cancel_.reset();
  abandon_.reset();
  limit_.reset();
  record_.stop_waiting();
}

void lease_state::start_release(core::milliseconds delay, recipient<void> w) {
  record_end();
  end_renewals(errc::not_held);
  if (session_ == nullptr || session_->is_ended()) {  // it ended after the release was posted
    const bool closed = runtime_->driver().is_closing();
    runtime_->deliver(w, closed ? errc::shut_down : errc::lost);
  } else if (session_->is_lost()) {
    session_->release(runtime_->now());
    runtime_->deliver(w, errc::lost);
  } else if (delay.count() == 0) {
    releasing_ = w;
    if (session_->is_held()) session_->release(runtime_->now());
  } else if (session_->is_held()) {
    releasing_ = w;
    session_->release_after(delay, runtime_->now());
  } else {
    runtime_->deliver(w, errc::shut_down);  // close() has released it meanwhile
  }
}

// Releases when no caller waits for the result.
void lease_state::release_unobserved() {
  record_end();
  end_renewals(errc::not_held);
  if (session_ != nullptr && (session_->is_held() || session_->is_lost())) {
    session_->release(runtime_->now());
  }
}

core::time_limit lease_state::limit() const noexcept {
  return limit_ != nullptr ? limit_->limit : core::time_limit{};
}

void lease_state::on_acquired(const client::grant& g) noexcept {
  stop_waiting();
  operation_id_ = g.id;
  attempt_ = g.attempt;
  // A re-entry shares the token of an earlier acquire, and so its label.
  if (g.label != label()) record_.relabel(g.label);
  if (capped_from_ != platform::never) capped_from_ += g.valid_until.time_since_epoch();
  if (g.capped_from != clock::time_point{}) capped_from_ = g.capped_from;
  is_capped_ = g.valid_until >= capped_from_;
  validity_.grant(g.valid_until);
  record_.granted(g.fence, g.valid_until);
  std::shared_ptr<lease_state> self = shared_from_this();
  runtime_->on_acquired(self);
  deliver(acquiring_, result<lease>(lease(std::move(self))));
}

void lease_state::on_gave_up(failure why) noexcept {
  stop_waiting();
  record_.gave_up(why.code());
  if (why.code() == errc::too_slow) why = with_pause(std::move(why));
  if (wait_cut_at_ != platform::never && runtime_->now() >= wait_cut_at_) {
    why = restated(why, why.code(), wait_limit_text);
  }
  if (has_wait_) why = for_waiter(why);
  runtime_->on_acquire_failed();
  deliver(acquiring_, result<lease>(std::move(why)));
}

bool lease_state::on_renewed(core::time_point valid_until, renewed how) noexcept {
  const auto before = validity_.extend(valid_until);
  if (!before) {
    if (!validity_.has_ended()) return false;
    end_renewals(errc::not_held);  // the holder or close() has ended the lease, which is no loss
    return true;
  }
  if (valid_until >= capped_from_) is_capped_ = true;
  if (how == renewed::as_a_whole) {
    record_.renewed(*before);
    stop_.set_renewal_failure(nullptr);
    end_round({});
  }
  return true;
}

void lease_state::on_renew_failed(failure why) noexcept {
  // The renewal of a lease that has ended is not written, which is no fault of the nodes.
  if (validity_.has_ended()) return end_renewals(errc::not_held);
  record_.not_renewed(why, valid_until());
  if (!was_cut_short(why) || !stop_.renewal_failure())
    stop_.set_renewal_failure(std::make_unique<failure>(why));
  end_round(std::move(why));
}

void lease_state::on_nodes_held(std::size_t count) noexcept {
  nodes_held_ = static_cast<std::uint8_t>(count);
}

void lease_state::on_expiring() noexcept {
  end_renewals(is_capped_
                   ? max_hold_warning()
                   : failure(errc::too_slow, "the stop signal came before a quorum confirmed"));
  std::stop_source source = stop_.warn(
      is_capped_ ? max_hold_warning()
                 : why_not_renewed().value_or(with_pause({errc::too_slow, "it was not renewed"})));
  if (source.stop_possible()) runtime_->signal([source]() mutable { source.request_stop(); });
  if (is_held()) record_.expiring(why(), valid_until());
}

// Until on_lost(), why() works out the reason by itself.
void lease_state::on_overdue() noexcept {
  if (valid_until() != clock::time_point{} || validity_.has_ended()) return;
  std::stop_source source = stop_.source();
  if (source.stop_possible()) runtime_->signal([source]() mutable { source.request_stop(); });
}

void lease_state::on_lost(failure why) noexcept {
  const bool has_run_out = runtime_->now() >= validity_.deadline();
  if (has_run_out && is_capped_ && runtime_->now() >= capped_from_) {
    why = why_ran_out();
  } else if (has_run_out && why.code() == errc::lost) {
    why =
        was_cut_short(why) && stop_.renewal_failure() ? why_ran_out() : with_pause(std::move(why));
  }
  const auto source = stop_.end(state::lost, why);
  record_end(/*is_disowned=*/source && !has_run_out);
  end_renewals(std::move(why));  // after the end: a caller told of the loss must not find it held
  signal_end(source);
  set_awaited_by_close(false);  // a lost lease is released without a confirmation
}

bool lease_state::on_closing() noexcept {
  const ending ended = end(state::lost, errc::shut_down);
  record_end();
  end_renewals(errc::shut_down);
  signal_end(ended.source);
  // If the lease has ended or run out before, its release is no part of the result of close().
  if (ended.was_held) set_awaited_by_close(true);
  return validity_.current() != state::released;
}

// REQUIRES: the lease has ended.
void lease_state::record_end(bool is_disowned) {
  using loss = lease_record::loss;
  if (!record_.is_held()) return;
  const bool is_at_max_hold = is_capped_ && runtime_->now() >= capped_from_;
  record_.ended(*stop_.reason(), is_disowned      ? loss::disowned
                                 : is_at_max_hold ? loss::max_hold
                                                  : loss::ran_out);
}

// Without a source, the thread that has ended the lease takes the other steps.
void lease_state::signal_end(const std::optional<std::stop_source>& source) {
  if (!source || !source->stop_possible() || source->stop_requested()) return;
  runtime_->signal([self = shared_from_this(), source = *source] {
    stop_signal::fire(source, [&self] {
      self->runtime_->driver().loop().post([self] {
        if (self->session_ != nullptr) self->session_->stop_signalled(self->runtime_->now());
      });
    });
  });
}

void lease_state::set_awaited_by_close(bool is_awaited) noexcept {
  if (std::exchange(is_awaited_by_close_, is_awaited) == is_awaited) return;
  runtime_->count_awaited_releases(is_awaited ? 1 : -1);
}

void lease_state::on_released(client::release_outcome how,
                              const std::function<failure()>& votes) noexcept {
  if (how.is_confirmed) set_awaited_by_close(false);
  if (!how.is_confirmed) record_.not_released();
  if (releasing_.target == nullptr) return;
  deliver(releasing_, how.has_failed() ? result<void>(votes()) : result<void>{});
}

void lease_state::on_destroyed() noexcept {
  session_ = nullptr;
  // The job that reports a detachment may come too late for a closing loop.
  if (is_detached()) record_end();
  stop_waiting();
  if (acquiring_.target != nullptr) on_gave_up(errc::shut_down);
  end_renewals(is_detached() ? errc::not_held : errc::shut_down);
  deliver(releasing_, result<void>(errc::shut_down));
}

void lease_state::start_renewal(core::milliseconds ttl) {
  is_renewing_ = true;
  if (is_plain()) {
    session_->renew_for(ttl, runtime_->now());
  } else {
    session_->renew(runtime_->now());
  }
}

// Ends the renew() calls that asked for the round's TTL. The others get a round of their own next.
// A round that has timed out can still succeed before that one starts (N3), which says nothing
// about their TTL.
void lease_state::end_round(const result<void>& how) {
  if (!std::exchange(is_renewing_, false) || renewing_.empty()) return;
  const core::milliseconds ttl = renewing_.front().ttl;
  std::vector<renewal_call> ended = std::exchange(renewing_, {});
  for (const renewal_call& call : ended) {
    if (call.ttl == ttl) {
      runtime_->deliver(call.caller, how);
    } else {
      renewing_.push_back(call);
    }
  }
  if (renewing_.empty()) return;
  runtime_->driver().loop().post([self = shared_from_this()] {
    if (self->renewing_.empty() || self->session_ == nullptr || !self->session_->is_held()) return;
    self->start_renewal(self->renewing_.front().ttl);
  });
}

void lease_state::end_renewals(const result<void>& how) {
  for (const renewal_call& call : std::exchange(renewing_, {})) runtime_->deliver(call.caller, how);
}

}  // namespace redlock::detail
