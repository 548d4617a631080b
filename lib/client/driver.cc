#include "client/driver.h"

#include <utility>

namespace redlock::client {

driver::driver(platform::event_loop& loop, settings s, operation_tracer* tracer)
    : settings_(std::move(s)),
      loop_(loop),
      status_(loop, settings_.nodes.size(), settings_.quorum),
      nodes_(loop_, settings_, status_),
      sessions_(loop_, settings_, nodes_, status_, tracer),
      owned_locks_(loop_, sessions_) {}

driver::~driver() = default;

void driver::start() noexcept {
  nodes_.start(sessions_, loop_.now());
  loop_.event_loop().open(*this);
}

std::shared_ptr<multi_lock_session> driver::open_set(const core::lock_config& config,
                                                     std::vector<std::string> keys,
                                                     std::shared_ptr<lock_observer> observer) {
  return std::make_shared<multi_lock_session>(loop_, sessions_, nodes_, settings_.key_prefix.size(),
                                              config, std::move(keys), std::move(observer));
}

inspection* driver::inspect(std::string_view key, inspection::scope what, inspection::callback then,
                            core::nanoseconds delay) {
  core::check(!is_closing());
  if (inspections_.size() >= settings_.max_locks) {
    then(failure(errc::limit_reached, "options::max_locks inspections at once"));
    return nullptr;
  }
  auto made = std::make_unique<inspection>(loop_, settings_, nodes_, inspections_, key, what,
                                           std::move(then));
  inspection& added = inspections_.add(std::move(made));
  added.start(delay, loop_.now());
  return added.has_ended() ? nullptr : &added;
}

void driver::on_event(core::time_point now) noexcept {
  constexpr int deadlines_until_behind = 100;
  for (int fired = 1; loop_.timers().wake_one(timer_kind::deadline, now, now); ++fired) {
    if (fired == deadlines_until_behind) loop_.set_behind(true);
  }
  loop_.set_behind(false);
}

core::time_point driver::on_iteration_end(core::time_point read_until,
                                          core::time_point now) noexcept {
  timer_queue& timers = loop_.timers();
  timeout_clock& timeouts = loop_.timeouts();
  sessions_.notify_watchers(now);
  fire_some(timer_kind::retry, now, now);
  fire_some(timer_kind::wait, now, now);
  // Write before checking timeouts. A late write shows that the client itself was paused, which
  // puts the timeouts off (A4).
  flush(now);
  timeouts.on_read(read_until);
  if (timers.next(timer_kind::timeout) <= timeouts.now()) {
    now = loop_.now();
    // Expired leases are handled before any timeout (C4).
    on_event(now);
    fire_some(timer_kind::timeout, std::min(timeouts.now(), now), now);
    flush(now);
  }
  const bool has_work = sessions_.end_iteration(now);
  inspections_.sweep();
  if (is_closing() && !is_closed() && sessions_.can_close()) finish(now);
  const core::time_point next =
      has_work ? now
               : std::min({timers.next(timer_kind::deadline), timers.next(timer_kind::retry),
                           timers.next(timer_kind::wait),
                           timeouts.reaches(timers.next(timer_kind::timeout))});
  loop_.pauses().on_iteration_end(now, next);
  return next;
}

// Fires a limited number of timers, so that deadlines and stop signals can pass the others (A5,
// C4).
void driver::fire_some(timer_kind kind, core::time_point due, core::time_point now) noexcept {
  for (std::size_t i = 0; i < settings_.limits.work_limit; ++i) {
    if (!loop_.timers().wake_one(kind, due, now)) return;
  }
}

// Admits queued attempts, and then writes the commands. In this order, a release and the next local
// waiter's acquire are sent together. The two steps repeat, since a failed write or a withdrawn
// command can queue more commands.
void driver::flush(core::time_point now) noexcept {
  do {
    sessions_.admit(now);
  } while (nodes_.flush(now));
}

void driver::close() {
  if (is_closing()) return;
  const core::time_point now = loop_.now();
  phase_ = phase::signalling;
  close_by_ = now + settings_.node_timeout;
  nodes_.on_closing();
  sessions_.close(now);
  inspections_.for_each([](inspection& one) { one.close(); });
  loop_.timers().set(*this, now + settings_.node_timeout / 2);
}

void driver::on_time(core::time_point now) noexcept {
  if (phase_ == phase::signalling) {
    // A stop signal that is still pending is held up by the user's callbacks. Release those leases
    // anyway.
    phase_ = phase::releasing;
    sessions_.release_unsignalled(now);
    loop_.set_timeout(*this, close_by_);
  } else if (phase_ == phase::releasing) {
    finish(now);
  }
}

void driver::finish(core::time_point now) noexcept {
  phase_ = phase::closed;
  // The disconnections that follow are intended, so they are not reported as events.
  status_.mute_nodes();
  nodes_.stop(now);
  sessions_.clear();
  inspections_.clear();
  status_.report_to({});
  loop_.timers().clear(*this);
  loop_.event_loop().close();
}

}  // namespace redlock::client
