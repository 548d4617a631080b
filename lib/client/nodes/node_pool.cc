#include "client/nodes/node_pool.h"

#include <algorithm>

#include "protocol/token.h"

namespace redlock::client {
namespace {

std::vector<std::uint64_t> names_of(const std::vector<endpoint>& nodes) {
  std::vector<std::uint64_t> names;
  names.reserve(nodes.size());
  for (const endpoint& e : nodes) names.push_back(core::hash_of(e.name()));
  return names;
}

}  // namespace

node_pool::node_pool(scheduler& loop, const settings& config, status_cache& status)
    : scheduler_(loop),
      node_timeout_(config.node_timeout),
      table_(config.nodes.size(), config.guard),
      queues_{names_of(config.nodes)},
      channel_(protocol::hexadecimal(loop.draw_base())),
      must_subscribe_(config.wakeups) {
  coordinator& self = *this;
  for (const core::node_id n : core::node_set::first(config.nodes.size())) {
    nodes_.push_back(
        std::make_unique<node_session>(loop, config, status, table_, queues_, self, n));
    nodes_.back()->publish();
  }
}

void node_pool::start(observer& o, core::time_point now) noexcept {
  observer_ = &o;
  for (const auto& n : nodes_) n->connect(now);
}

void node_pool::on_closing() noexcept {
  for (const auto& n : nodes_) n->commands().on_closing();
}

void node_pool::stop(core::time_point now) noexcept {
  for (const auto& n : nodes_) n->stop(now);
}

command_pipeline& node_pool::pipeline_of(core::node_id n) noexcept {
  core::check(nodes_[n]->is_up() || nodes_[n]->is_fresh());
  return nodes_[n]->commands();
}

void node_pool::send(sender& from, const core::command& c, core::time_point now) {
  pipeline_of(c.node).enqueue(from, c);
  queued_since_ = std::min(queued_since_, now);
  if (c.queue == core::queueing::call) write_first_ = c.node;
  if (c.what == core::verb::join && std::exchange(must_subscribe_, false)) {
    for (const auto& n : nodes_) n->subscribe(channel_, now);
  }
}

void node_pool::send_inspect(sender& from, const core::command& c, core::time_point now) {
  queued_since_ = std::min(queued_since_, now);
  pipeline_of(c.node).enqueue_inspect(from, c);
}

bool node_pool::flush(core::time_point now) noexcept {
  bool has_work = false;
  for (const auto& n : nodes_) has_work = n->commands().take_flush_request() || has_work;
  if (!has_work) return false;
  const core::time_point queued = std::min(std::exchange(queued_since_, core::never), now);
  // The lead comes first, since it wakes the next waiter.
  nodes_[std::exchange(write_first_, core::node_id{0})]->commands().flush(now);
  for (const auto& n : nodes_) n->commands().flush(now);
  scheduler_.timeouts().on_written(queued, scheduler_.now(), node_timeout_);
  return true;
}

void node_pool::apply(const core::node_table::effects& e, core::time_point now) noexcept {
  scheduler_.timers().set(*this, table_.next_timer());
  for (const core::node_id n : e.guard_changed) nodes_[n]->publish();
  for (const core::node_id n : e.to_sample) nodes_[n]->commands().enqueue_health_check();
  observer_->on_nodes_changed(e, now);
}

core::node_table::admission node_pool::admit(core::node_id n, std::uint32_t tries,
                                             core::time_point now) noexcept {
  const core::node_table::admission a = table_.admit(n, busy_nodes(), tries);
  for (const core::node_id other : a.displaced) nodes_[other]->become_duplicate_of(n, now);
  return a;
}

core::node_set node_pool::denied_for_now() const noexcept {
  core::node_set denied;
  for (const core::node_id n : view().denied) {
    if (nodes_[n]->is_denied_for_now()) denied.insert(n);
  }
  return denied;
}

bool node_pool::has_worked() const noexcept {
  return std::ranges::any_of(nodes_, [](const auto& n) { return n->has_worked(); });
}

core::node_set node_pool::busy_nodes() const noexcept {
  core::node_set busy;
  for (core::node_id n = 0; n < nodes_.size(); ++n) {
    if (nodes_[n]->commands().is_busy()) busy.insert(n);
  }
  return busy;
}

core::node_set node_pool::answering_nodes() const noexcept {
  const core::time_point silent_since = scheduler_.timeouts().now() - node_timeout_;
  core::node_set answering;
  for (const core::node_id n : view().up) {
    if (nodes_[n]->commands().quiet_since() > silent_since) answering.insert(n);
  }
  return answering;
}

core::nanoseconds node_pool::slowest_round_trip() const noexcept {
  core::nanoseconds slowest{0};
  for (const core::node_id n : view().up) {
    if (!queues_.silent.contains(n)) slowest = std::max(slowest, nodes_[n]->round_trip());
  }
  return slowest;
}

std::uint64_t node_pool::median_time(core::time_point now) noexcept {
  if (std::exchange(median_at_, now) != now) {
    const core::nanoseconds shown =
        now.time_since_epoch() + table_.wall_ahead(scheduler_.wall_ahead_of(now));
    const auto micros = std::chrono::floor<std::chrono::microseconds>(shown).count();
    median_time_ = static_cast<std::uint64_t>(std::max<std::int64_t>(0, micros));
  }
  return median_time_;
}

}  // namespace redlock::client
