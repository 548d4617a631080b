// An acquire_scheduler that makes arbitrary legal calls at arbitrary times. It ignores waits, local
// queues, replies and wake-ups. The test program links this file before the library, so that this
// scheduler replaces the real one.

#include "core/waiting/acquire_scheduler.h"

namespace redlock::core {
namespace {

bool one_in(std::uint64_t n, request_port& port) noexcept { return port.random() % n == 0; }

template <class T>
T any_of(std::initializer_list<T> values, std::uint64_t random) noexcept {
  return *(values.begin() + random % values.size());
}

node_set any_nodes(const lock_fsm& lock, std::uint64_t random) noexcept {
  node_set nodes;
  for (const node_id n : node_set::first(lock.context().config->nodes)) {
    if (((random >> n) & 1U) != 0) nodes.insert(n);
  }
  return nodes;
}

// Joins queues, leaves them and gives up at random, even during an attempt, a lease or a release.
void meddle(request_port& port) noexcept {
  using enum queueing;
  for (const node_id n : port.lock().context().nodes.reachable()) {
    if (one_in(50, port))
      port.join(n, any_of({none, count_waiters, join_front}, port.random()), 1, one_in(2, port));
    if (one_in(100, port)) port.join_before_release(n, 1, one_in(2, port));
    if (one_in(100, port)) port.leave(n, any_of({none, take_over}, port.random()), one_in(2, port));
  }
  if (one_in(port.lock().is_held() ? 4 : 150, port)) port.give_up(errc::held_by_other);
}

}  // namespace

acquire_scheduler::acquire_scheduler(const lock_config& config, const lock_fsm& lock,
                                     const node_view& nodes)
    : config_(&config), lock_(lock), log_(config.nodes, config.quorum), queues_(nodes) {}

void acquire_scheduler::start(request_port& port) noexcept {
  phase_ = phase::pausing;
  log_.presume_holder();
  retry_at_ = port.now();
}

void acquire_scheduler::queue(request_port& port) noexcept { start(port); }

void acquire_scheduler::attempt_early(early_attempt /*how*/, request_port& port) noexcept {
  if (phase_ == phase::idle) start(port);
}

void acquire_scheduler::reach_head(time_point /*not_before*/, request_port& port) noexcept {
  meddle(port);
}

std::optional<attempt_request> acquire_scheduler::poll(request_port& port) noexcept {
  const time_point now = port.now();
  meddle(port);
  if (now < retry_at_ && !one_in(4, port)) return {};
  retry_at_ = now + between(milliseconds{1}, milliseconds{100}, port.random());
  flagged_ = any_nodes(lock_, port.random());
  const time_point soon = now + between(milliseconds{-1}, milliseconds{20}, port.random());
  const permit_count permits = config_->permits;
  return attempt_request{
      .deadline = one_in(4, port) ? soon : never,
      .permit = permits == 0 ? permit_id{0} : static_cast<permit_id>(1 + port.random() % permits)};
}

time_point acquire_scheduler::next_timer() const noexcept { return retry_at_; }

// Draws new queue hints for each command, with any combination of options.
queue_hints acquire_scheduler::hints_for(const command& c) const noexcept {
  using enum queueing;
  jitter random(lock_.context().id[0] + (std::uint64_t{c.round} << 40U) +
                (std::uint64_t{c.attempt} << 16U) + (std::uint64_t{c.node} << 8U) +
                static_cast<std::uint64_t>(c.what));
  const queueing queue =
      c.what == verb::release
          ? any_of({none, count_waiters, reserve, wake_and_reserve, wake_only, drop_reservation},
                   random())
          : any_of({none, take_over}, random());
  auto options = std::bit_cast<command_options>(static_cast<std::uint16_t>(random()));
  // This option is set rarely, because otherwise few attempts would win.
  options.reenters_only = random() % 16 == 0;
  return {queue, options, static_cast<std::uint32_t>(random() % 2000)};
}

bool acquire_scheduler::wants_join(node_id n) const noexcept { return (n + attempts()) % 4 != 0; }

node_set acquire_scheduler::on_release(time_point now) noexcept {
  return any_nodes(lock_, static_cast<std::uint64_t>(now.time_since_epoch().count()));
}

node_set acquire_scheduler::on_release_finished(request_port& port) noexcept {
  meddle(port);
  return any_nodes(lock_, port.random());
}

void acquire_scheduler::before_reply(const reply& /*r*/, time_point /*now*/) noexcept {}
void acquire_scheduler::on_reply(const reply& /*r*/, request_port& port) noexcept { meddle(port); }
void acquire_scheduler::on_wakeup(const wakeup& /*w*/, request_port& port) noexcept {
  retry_at_ = port.now();
}
void acquire_scheduler::on_attempt_failed(request_port& port) noexcept { meddle(port); }
void acquire_scheduler::on_finished(request_port& port) noexcept { meddle(port); }
void acquire_scheduler::on_nodes_changed(request_port& port) noexcept { meddle(port); }
void acquire_scheduler::follow_lead(request_port& port) noexcept { meddle(port); }

}  // namespace redlock::core
