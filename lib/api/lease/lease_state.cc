// The state that a lease handle shares with its session.

#include "api/lease/lease_state.h"

#include "client/locks/multi_lock_session.h"
#include "protocol/token.h"

namespace redlock::detail {
namespace {

// Of one lease at once.
constexpr std::size_t renewals_max = 1024;

}  // namespace

// ---- The handle's side: any thread ----

lease_state::lease_state(std::shared_ptr<runtime> rt, std::vector<std::string> resources)
    : runtime_(std::move(rt)), resources_(std::move(resources)) {}

lease_state::~lease_state() { delete token_.load(); }

void lease_state::refuse(runtime& rt, waiter<lease> w, failure why) {
  rt.driver().status().count([&](metrics& m) { ++m.failures[why.code()]; });
  rt.deliver(w, result<lease>(std::move(why)));
}

nanoseconds lease_state::limit_wait(nanoseconds wait) {
  const nanoseconds limit = runtime_->longest_wait();
  if (wait <= limit) return wait;
  // An acquire makes its last attempt shortly before the end of its wait.
  wait_cut_at_ = runtime_->now() + limit - std::chrono::seconds{1};
  return limit;
}

void lease_state::acquire(const core::lock_config& config, origin&& from, std::stop_token stop,
                          waiter<lease> w) {
  is_shared_ = config.mode != core::lock_mode::exclusive;
  std::stop_token abandoned = abandonment_of(*w.target);
  const bool taken = runtime_->post(w, [self = shared_from_this(), config, from = std::move(from),
                                        stop = std::move(stop), abandoned, w]() mutable {
    self->acquiring_ = w;
    self->record_.began();
    if (abandoned.stop_requested()) {
      self->on_gave_up(errc::cancelled);
    } else {
      self->start(config, std::move(from), std::move(stop), std::move(abandoned));
    }
  });
  if (!taken) refuse(*runtime_, w, errc::shut_down);
}

void lease_state::renew(waiter<void> w) {
  if (auto ended = why()) {
    runtime_->deliver(w, result<void>(std::move(*ended)));
    return;
  }
  const bool taken = runtime_->post(w, [self = shared_from_this(), w] {
    if (self->renewing_.size() >= renewals_max) {
      self->runtime_->deliver(w, result<void>(failure(errc::limit_reached, "1,024 renewals wait")));
    } else if (self->session_ != nullptr && self->session_->is_held()) {
      self->renewing_.push_back(w);
      self->session_->renew(self->runtime_->now());
    } else {
      self->runtime_->deliver(w, result<void>(self->why().value_or(errc::lost)));
    }
  });
  if (!taken) runtime_->deliver(w, result<void>(errc::shut_down));
}

void lease_state::release(waiter<void> w) {
  has_let_go_ = true;
  const bool held = runtime_->now() < valid_until();
  std::optional<std::stop_source> source;
  // First of all it stops being held: no release is sent before (R4).
  failure as = held ? failure(errc::not_held) : failure(errc::lost, client::ran_out);
  if (!end(std::move(as), source, ended_by::release)) {
    runtime_->deliver(w, result<void>(why().value_or(errc::not_held)));
    return;
  }
  // It is on its way before stop callbacks run, which may take their time.
  if (source && w.how == delivery::waiting) w.how = delivery::direct;
  signal_and(source, [this, w, held] {
    const bool taken = runtime_->post(w, [self = shared_from_this(), w, held] {
      if (held) {
        self->start_release(w);
        return;
      }
      self->record_.ended(self->why());
      self->let_go();
      self->runtime_->deliver(w, result<void>(*self->why()));
    });
    if (!taken) runtime_->deliver(w, result<void>(held ? errc::shut_down : *why()));
  });
}

// What the loop is about to write for it is not written any more from here on (N1, R5).
result<std::string> lease_state::detach() {
  if (resources_.size() > 1) {
    return failure(errc::invalid_argument, "a lease on several resources has a token for each");
  }
  if (is_shared_) {
    return failure(errc::invalid_argument, "others may hold the lock, too: it cannot be handed on");
  }
  std::optional<std::stop_source> source;
  const bool held = runtime_->now() < valid_until();
  if (!held || !end(failure(errc::not_held, "detached"), source, ended_by::detach)) {
    return why().value_or(errc::not_held);
  }
  signal_and(source, [this] {
    runtime_->driver().loop().post([self = shared_from_this()] {
      self->record_.ended();
      self->end_renewals(errc::not_held);
      if (self->session_ != nullptr) self->session_->notice_detached(self->runtime_->now());
    });
  });
  return token();
}

void lease_state::abandon() noexcept {
  has_let_go_ = true;
  std::optional<std::stop_source> source;
  if (!end(errc::not_held, source, ended_by::drop)) return;
  signal_and(source, [this] {
    try {
      runtime_->driver().loop().post([self = shared_from_this()] { self->let_go(); });
    } catch (const std::bad_alloc&) {
      ended_by_ = ended_by::loop;  // the next renewal finds the lease lost, and releases
    }
  });
}

clock::time_point lease_state::valid_until() const noexcept {
  clock::rep until = valid_until_.load();
  while (until != 0) {
    if (ticks(runtime_->now()) < until && !in_child()) {
      return clock::time_point{clock::duration{until}};
    }
    if (valid_until_.compare_exchange_weak(until, 0)) return {};
  }
  return {};
}

std::stop_token lease_state::stop_token() {
  std::stop_source late;
  if (in_child()) {  // where the mutex may be locked for ever
    late.request_stop();
    return late.get_token();
  }
  {
    const std::lock_guard lock(mutex_);
    if (stop_) return stop_->get_token();
    stop_.emplace();
    if (!ended_) return stop_->get_token();
    late = *stop_;
  }
  late.request_stop();
  return late.get_token();
}

const std::string& lease_state::token() const {
  const std::string* text = token_.load();
  if (text == nullptr) {
    auto made = std::make_unique<std::string>();
    protocol::append_token(*made, {who_, attempt_, runtime_->driver().config().client_name});
    if (token_.compare_exchange_strong(text, made.get())) text = made.release();
  }
  return *text;
}

std::optional<failure> lease_state::why() const {
  if (in_child()) return failure(errc::lost, "held by the parent of this process");
  {
    const std::lock_guard lock(mutex_);
    if (ended_ || (why_ && valid_until() != clock::time_point{})) return why_;
  }
  if (valid_until() == clock::time_point{}) return failure(errc::lost, client::ran_out);
  return {};
}

// False if it had ended before. Gives the stop source, if anybody ever asked for the token.
bool lease_state::end(failure why, std::optional<std::stop_source>& to_signal, ended_by how) {
  const std::lock_guard lock(mutex_);
  if (!ended_) ended_by_ = how;  // before the loop can see the 0
  valid_until_.store(0);
  nodes_held_.store(0);
  if (ended_) return false;
  ended_ = true;
  why_ = std::move(why);
  to_signal = stop_;
  return true;
}

// ---- The session's side: the loop thread ----

template <class T>
void lease_state::deliver(waiter<T>& to, result<T> r) {
  const waiter<T> w = std::exchange(to, {});
  if (w.target != nullptr) runtime_->deliver(w, std::move(r));
}

void lease_state::start(const core::lock_config& config, origin&& from, std::stop_token stop,
                        std::stop_token abandoned) {
  client::driver& driver = runtime_->driver();
  if (driver.is_closing()) {
    on_gave_up(errc::shut_down);
    return;
  }
  if (auto opened = open(config, std::move(from)); !opened) {
    on_gave_up(std::move(opened).error());
    return;
  }
  if (acquiring_.target == nullptr) return;
  const core::nanoseconds long_wait = runtime_->options().long_wait;
  if (config.wait > long_wait) record_.watch(*session_, long_wait);
  cancel_ = cancel_at(std::move(stop));
  abandon_ = cancel_at(std::move(abandoned));
}

// Fails before any node is asked.
result<void> lease_state::open(const core::lock_config& config, origin&& from) {
  client::driver& driver = runtime_->driver();
  const std::string& prefix = driver.config().key_prefix;
  if (resources_.size() > 1) {
    std::vector<std::string> keys;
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
  if (adopted != 0) token_ = new std::string(from.token);
  const core::operation_id who = adopted != 0 ? from.who : driver.loop().draw_base();
  client::lock_session* const one = driver.sessions().open(
      config, who, std::move(key), std::move(from.token), shared_from_this());
  if (one == nullptr) return client::session_table::too_many();
  session_ = one;
  adopted != 0 ? one->adopt(adopted, runtime_->now()) : one->acquire(runtime_->now());
  return {};
}

// Only hands over: the stop may be requested on any thread, this one included.
std::unique_ptr<lease_state::stop_hook> lease_state::cancel_at(std::stop_token stop) {
  if (!stop.stop_possible()) return nullptr;
  return std::make_unique<stop_hook>(std::move(stop), [self = weak_from_this()] {
    const auto alive = self.lock();
    if (!alive) return;
    alive->runtime_->driver().loop().post([alive] {
      if (alive->session_ != nullptr) alive->session_->cancel(alive->runtime_->now());
    });
  });
}

void lease_state::unhook() noexcept {
  cancel_.reset();
  abandon_.reset();
  record_.stop_waiting();
}

void lease_state::start_release(waiter<void> w) {
  record_.ended();
  end_renewals(errc::not_held);
  if (session_ == nullptr ||
      session_->is_ended()) {  // it came to its end while this was on its way
    const bool closed = runtime_->driver().is_closing();
    runtime_->deliver(w, result<void>(closed ? errc::shut_down : errc::lost));
  } else if (session_->is_lost()) {
    session_->release(runtime_->now());
    runtime_->deliver(w, result<void>(errc::lost));
  } else {
    releasing_ = w;
    if (session_->is_held()) session_->release(runtime_->now());
  }
}

// Releases, and tells nobody.
void lease_state::let_go() {
  record_.ended();
  end_renewals(errc::not_held);
  if (session_ != nullptr && (session_->is_held() || session_->is_lost())) {
    session_->release(runtime_->now());
  }
}

void lease_state::on_acquired(const client::grant& g) noexcept {
  unhook();
  who_ = g.who;
  attempt_ = g.attempt;
  fence_ = g.fence;
  valid_until_.store(ticks(g.valid_until));
  record_.granted(g.valid_until);
  std::shared_ptr<lease_state> self = shared_from_this();
  runtime_->on_acquired(self);
  deliver(acquiring_, result<lease>(lease(std::move(self))));
}

void lease_state::on_gave_up(failure why) noexcept {
  unhook();
  record_.gave_up(why.code());
  if (wait_cut_at_ != platform::never && runtime_->now() >= wait_cut_at_) {
    why =
        failure(why.code(), why.votes(), {why.nodes().begin(), why.nodes().end()}, wait_limit_text)
            .about(why.resource());
  }
  runtime_->on_acquire_failed();
  deliver(acquiring_, result<lease>(std::move(why)));
}

bool lease_state::on_renewed(core::time_point valid_until, renewed how) noexcept {
  clock::rep before = valid_until_.load();
  do {
    if (before == 0 && ended_by_ != ended_by::loop) {  // let go in this moment: nothing is lost
      end_renewals(errc::not_held);
      return true;
    }
    if (before == 0) return false;
  } while (!valid_until_.compare_exchange_weak(before, ticks(valid_until)));
  if (how == renewed::as_a_whole) {
    record_.renewed(core::time_point{clock::duration{before}});
    unrenewed_.reset();
    end_renewals({});
  }
  return true;
}

void lease_state::on_renew_failed(failure why) noexcept {
  record_.not_renewed(why, valid_until());
  unrenewed_ = std::make_unique<failure>(why);
  end_renewals(std::move(why));
}

void lease_state::on_nodes_held(std::size_t count) noexcept {
  nodes_held_ = static_cast<std::uint8_t>(count);
}

void lease_state::on_expiring() noexcept {
  end_renewals(failure(errc::too_slow, "the stop signal came before a quorum confirmed"));
  std::optional<std::stop_source> source;
  {
    const std::lock_guard lock(mutex_);
    if (!ended_) {
      why_ = unrenewed_ ? std::move(*unrenewed_) : failure(errc::too_slow, "it was not renewed");
    }
    source = stop_;
    // A token requested from now on is already stopped.
    if (!stop_) stop_.emplace().request_stop();
  }
  if (source) runtime_->signal([source = *source]() mutable { source.request_stop(); });
  if (is_held()) record_.expiring(why(), valid_until());
}

bool lease_state::on_lost(failure why) noexcept {
  std::optional<std::stop_source> source;
  const bool has_run_out = ticks(runtime_->now()) >= valid_until_.load();
  const bool first = end(why, source, ended_by::loop);
  record_.ended(this->why(),
                has_run_out ? lease_record::loss::ran_out : lease_record::loss::disowned);
  end_renewals(std::move(why));  // after the end: whoever hears of the loss must not find it held
  return first ? signal_then_release(source) : ended_by_ == ended_by::loop;
}

bool lease_state::on_closing() noexcept {
  closing_ = true;
  runtime_->expect_release();
  std::optional<std::stop_source> source;
  const bool first = end(errc::shut_down, source, ended_by::loop);
  record_.ended(why());
  end_renewals(errc::shut_down);
  if (first) return signal_then_release(source);
  // What a handle posted that is gone comes too late if the user's loop is not run again.
  return ended_by_ == ended_by::loop || (ended_by_ == ended_by::drop && has_signalled());
}

// Whether nobody is to be told of the end any more.
bool lease_state::has_signalled() const {
  const std::lock_guard lock(mutex_);
  return !stop_ || stop_->stop_requested();
}

// True if nobody listens. Else the release follows as soon as stop_requested() is true.
bool lease_state::signal_then_release(const std::optional<std::stop_source>& source) {
  if (!source || source->stop_requested()) return true;
  runtime_->signal([self = shared_from_this(), source] {
    self->signal_and(source, [self] {
      self->runtime_->driver().loop().post([self] {
        if (self->session_ != nullptr) self->session_->stop_signalled(self->runtime_->now());
      });
    });
  });
  return false;
}

void lease_state::on_released(bool confirmed, const std::function<failure()>& votes) noexcept {
  if (confirmed && closing_) runtime_->release_confirmed();
  if (!confirmed) record_.not_released();
  if (releasing_.target == nullptr) return;
  deliver(releasing_, confirmed ? result<void>{} : result<void>(votes()));
}

void lease_state::on_retired() noexcept {
  session_ = nullptr;
  unhook();
  if (acquiring_.target != nullptr) on_gave_up(errc::shut_down);
  end_renewals(is_detached() ? errc::not_held : errc::shut_down);
  deliver(releasing_, result<void>(errc::shut_down));
}

void lease_state::end_renewals(const result<void>& how) {
  std::vector<waiter<void>> waiting;
  waiting.swap(renewing_);
  for (const waiter<void>& w : waiting) runtime_->deliver(w, how);
}

}  // namespace redlock::detail
