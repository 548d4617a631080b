#include "client/operations/inspection.h"

#include <algorithm>
#include <map>

#include "client/operations/vote_report.h"
#include "core/safety/ballot.h"

namespace redlock::client {
namespace {

// PTTL returns this for a key without an expiry.
constexpr core::milliseconds no_expiry{-1};
// The TTL that is reported for the holder of such a key.
constexpr core::milliseconds endless_ttl = std::chrono::days{365};

}  // namespace

inspection::inspection(loop_context& loop, const settings& config, node_pool& nodes,
                       owning_list<inspection>& list, std::string_view key, scope what,
                       callback then)
    : loop_(loop),
      settings_(config),
      pool_(nodes),
      key_(key),
      list_(list),
      scope_(what),
      then_(std::move(then)) {}

inspection::~inspection() {
  core::check(awaited().empty());
  loop_.timers().clear(*this);
}

void inspection::start(core::nanoseconds delay, core::time_point now) noexcept {
  if (delay > core::nanoseconds{0}) {
    loop_.timers().set(*this, now + delay, timer_kind::wait);
  } else {
    ask(now);
  }
}

void inspection::ask(core::time_point now) noexcept {
  const core::node_view reach = nodes_.view();
  const std::size_t count = nodes_.size();
  found_.quorum = settings_.quorum;
  found_.nodes.resize(count);
  counters_.resize(count);
  for (core::node_id n = 0; n < count; ++n) {
    if ((reach.up | reach.expected()).contains(n)) {
      ask_node(n, now);
    } else {
      found_.nodes[n].answer = nodes_.table().down_reason(n);
    }
  }
  const auto contact = settings_.connect_timeout * (reach.expected().empty() ? 0
                                                    : reach.has_slow_setup   ? 2
                                                                             : 1);
  asked_at_ = now;
  ends_at_ = first_reads_end_at_ = now + contact + settings_.node_timeout;
  loop_.set_timeout(*this, ends_at_);
  if (pending_.empty()) end();
}

void inspection::ask_node(core::node_id n, core::time_point now) noexcept {
  // The node counts as timed out until a reply or an error arrives.
  found_.nodes[n].answer = answer::timed_out;
  pool_.send_inspect(lane_, *this, n, inspect_kind::key, now);
  pending_.insert(n);
  if (scope_ == scope::with_waiters) queues_.ask(n, now);
}

// True if the read should be repeated because node n's healthy connection broke. A node's read is
// repeated only once (A7).
bool inspection::was_cut_off(core::node_id n, const protocol::node_reply& r) const noexcept {
  return (r.answer == answer::unreachable || r.answer == answer::unsent) &&
         nodes_.view().reconnecting.contains(n) && !asked_again_.contains(n);
}

const protocol::call_words& inspection::on_write(const core::command& c,
                                                 core::time_point now) noexcept {
  std::string key;
  protocol::assign_tagged(key, key_, settings_.key_prefix.size(), nodes_.tag(c.node));
  question_.bytes.clear();
  if (has_hash_.contains(c.node)) {
    protocol::append_inspect_holders(question_.bytes, key);
  } else {
    protocol::append_inspect(question_.bytes, key,
                             nodes_[c.node].inspector().may_read_counter(now));
  }
  return question_;
}

void inspection::on_result(const core::command& c, const protocol::node_reply& r,
                           core::time_point now) noexcept {
  pending_.erase(c.node);
  if (!ended_ && !has_hash_.contains(c.node) && r.is_other_type &&
      nodes_.view().up.contains(c.node)) {
    has_hash_.insert(c.node);
    pool_.send_inspect(lane_, *this, c.node, inspect_kind::hash, now);
    // The second read gets a whole timeout of its own. That does not apply if the first reply came
    // only in the extra time of another node's second read, or each slow node could add a timeout.
    const bool is_in_extra_time = first_reads_end_at_ < now && now <= ends_at_;
    if (!is_in_extra_time) ends_at_ = std::max(ends_at_, now + settings_.node_timeout);
    pending_.insert(c.node);
  } else if (!ended_ && was_cut_off(c.node, r)) {
    asked_again_.insert(c.node);
    has_hash_.erase(c.node);
    first_reads_end_at_ = std::max(first_reads_end_at_,
                                   asked_at_ + settings_.connect_timeout + settings_.node_timeout);
    ends_at_ = std::max(ends_at_, first_reads_end_at_);
    ask_node(c.node, now);
  } else if (!ended_) {
    read(c.node, r, now);
    if (r.answer == answer::unsent && !nodes_[c.node].is_up()) {
      found_.nodes[c.node].answer = nodes_.table().down_reason(c.node);
    }
    const bool completes_quorum =
        core::vote_of(r.answer) != core::vote::fault && ++replies_ == settings_.quorum;
    if (awaited().empty()) {
      end();
    } else if (completes_quorum && settings_.suspects_early()) {
      loop_.set_timeout(*this, std::min(ends_at_, now + (now - asked_at_)));
    }
  }
  if (is_finished()) list_.remove_later(*this);
}

// Ends the inspection once no more replies are awaited. An inspection that has already ended was
// kept alive only to receive the remaining replies, so it is destroyed instead.
void inspection::on_queue_read() noexcept {
  if (!awaited().empty()) return;
  if (ended_) {
    list_.remove_later(*this);
  } else {
    end();
  }
}

void inspection::read(core::node_id n, const protocol::node_reply& r, core::time_point now) {
  node_lock_status& h = found_.nodes[n];
  const bool expires = r.key_left >= core::milliseconds{0};
  bool is_reserved = r.is_reserved;
  h.answer = r.answer;
  counters_[n] = r.fence;
  if (r.holders != nullptr) {
    const auto node_time = std::chrono::floor<core::milliseconds>(pool_.time_on(nodes_[n], now));
    protocol::hash_contents hash = protocol::read_hash(*r.holders, node_time);
    h.holders = std::move(hash.holders);
    is_reserved = hash.has_waiters;
    h.foreign = hash.has_foreign;
    if (h.holders.empty()) h.answer = h.foreign ? answer::foreign : answer::absent;
    if (h.foreign) h.text = h.holders.empty() ? "a key of another type" : "with foreign fields";
  } else if (r.answer == answer::yes) {
    h.holders = {{.token = std::string(r.text), .ttl = expires ? r.key_left : endless_ttl}};
    h.foreign = r.text.empty();
    if (h.foreign) h.text = "an empty value";
  } else {
    h.text = r.text;
    h.foreign = r.answer == answer::foreign;
  }
  h.taken = !h.holders.empty() || h.foreign || is_reserved;
  if (!h.taken) return;
  if (expires) h.key_ttl = r.key_left;
  if (h.answer == answer::absent) h.text = "reserved for a waiter";
  if (h.holders.empty()) return;
  if (r.key_left == no_expiry && !std::exchange(h.foreign, true)) h.text = "without expiry";
  // A holder cannot outlast the key, whose TTL another program may have shortened.
  for (lock_holder& one : h.holders) one.ttl = std::min(one.ttl, h.key_ttl.value_or(one.ttl));
  h.token = h.holders.front().token;
  h.ttl = h.holders.front().ttl;
}

void inspection::on_time(core::time_point now) noexcept {
  if (ended_) return;
  if (found_.nodes.empty()) return ask(now);
  core::time_point due = ends_at_;
  const bool awaits_minority =
      replies_ >= settings_.quorum && (pending_ & nodes_.view().connecting).empty();
  // Once a quorum has replied, wait for the other nodes only until they are suspected (A6).
  if (awaits_minority && settings_.suspects_early()) {
    due = std::min(due, pool_.suspected_at(lane_, awaited(), asked_at_));
  }
  if (due > loop_.timeouts().now()) {
    loop_.set_timeout(*this, due);
  } else {
    end();
  }
}

void inspection::close() noexcept {
  if (ended_) return;
  ended_ = true;
  queues_.stop();
  then_(errc::shut_down);
  if (is_finished()) list_.remove_later(*this);
}

void inspection::end() noexcept {
  if (ended_) return;
  ended_ = true;
  for (core::node_id n = 0; n < found_.nodes.size(); ++n) {
    node_lock_status& h = found_.nodes[n];
    h.node = nodes_[n].name();
    if (core::vote_of(h.answer) != core::vote::fault) continue;
    const node_answer why = nodes_[n].explain(h.answer, h.text, settings_.node_timeout);
    h.cause = why.cause;
    h.text = h.cause.limit ? timeout_text(h.cause) : why.text;
  }
  count();
  queues_.stop();
  queues_.report(found_, loop_.now());
  then_(std::move(found_));
  if (is_finished()) list_.remove_later(*this);
}

void inspection::count() {
  std::size_t silent = 0;
  std::size_t taken = 0;
  std::map<std::string, std::vector<lock_holder>> by_token;
  for (const node_lock_status& h : found_.nodes) {
    const bool is_silent =
        h.answer != answer::yes && h.answer != answer::absent && h.answer != answer::foreign;
    silent += is_silent ? 1 : 0;
    taken += h.taken ? 1 : 0;
    for (const lock_holder& one : h.holders) by_token[one.token].push_back(one);
  }
  for (auto& [token, on] : by_token) {
    found_.votes = std::max(found_.votes, on.size());
    if (on.size() < found_.quorum) continue;
    // Report the TTL after which fewer than a quorum of the nodes have this holder.
    std::ranges::sort(on, std::ranges::greater{}, &lock_holder::ttl);
    found_.holders.push_back(on[found_.quorum - 1]);
  }
  std::ranges::sort(found_.holders, std::ranges::greater{}, &lock_holder::ttl);
  const bool held = !found_.holders.empty();
  if (held) found_.token = found_.holders.front().token;
  found_.known = held || found_.votes + silent < found_.quorum;
  found_.last_fence = agreed_counter();
  const std::size_t not_taken = found_.nodes.size() - taken;
  if (not_taken < found_.quorum) {
    found_.taken = true;
  } else if (not_taken - silent >= found_.quorum) {
    found_.taken = false;
  }
}

// Returns the fence counter on which a quorum agrees. Only nodes that show the reported holder
// count. If the inspection reports no holder, only nodes without a holder count.
std::optional<std::uint64_t> inspection::agreed_counter() const {
  std::map<std::uint64_t, std::size_t> nodes_with;
  for (core::node_id n = 0; n < counters_.size(); ++n) {
    if (counters_[n] == 0 || found_.nodes[n].token != found_.token) continue;
    if (++nodes_with[counters_[n]] == found_.quorum) return counters_[n];
  }
  return {};
}

void queue_inspection::ask(core::node_id n, core::time_point now) {
  queues_.resize(pool_.lane(lane_).size());
  if (queues_[n].length || !pool_.lane(lane_)[n].inspector().may_read_length(now)) return;
  pending_.insert(n);
  send(n, now);
}

void queue_inspection::send(core::node_id n, core::time_point now) {
  ++queues_[n].unsettled;
  const auto kind = queues_[n].length ? inspect_kind::queue_entry : inspect_kind::queue_length;
  pool_.send_inspect(lane_, *this, n, kind, now);
}

const protocol::call_words& queue_inspection::on_write(const core::command& c,
                                                       core::time_point /*now*/) noexcept {
  std::string name;
  protocol::assign_tagged(name, key_, prefix_size_, pool_.lane(lane_).tag(c.node));
  name.insert(0, protocol::queue_prefix);
  question_.bytes.clear();
  if (queue& q = queues_[c.node]; q.length) {
    protocol::append_command(question_.bytes, {"LINDEX", name, std::to_string(q.next_index++)});
  } else {
    protocol::append_command(question_.bytes, {"LLEN", name});
  }
  return question_;
}

void queue_inspection::on_result(const core::command& c, const protocol::node_reply& r,
                                 core::time_point now) noexcept {
  queue& q = queues_[c.node];
  if (r.answer == answer::yes && !q.length) {
    q.length = r.waiting;
    const lane_nodes& lane = pool_.lane(lane_);
    const bool may_ask = !is_stopped_ && lane.view().up.contains(c.node) &&
                         lane[c.node].inspector().may_read_entries(now);
    const std::size_t count = may_ask ? std::min(*q.length, waiters_seen_max) : 0;
    for (std::size_t i = 0; i < count; ++i) send(c.node, now);
  } else if (r.answer == answer::yes) {
    if (auto entry = protocol::parse_queue_entry(r.text)) q.entries.push_back(*std::move(entry));
  }
  if (--q.unsettled > 0) return;
  pending_.erase(c.node);
  inspection_.on_queue_read();
}

// Lists each waiting manager once. A manager can have several queue entries: one for each mode and
// permit, and one on a second node (W10).
//
// `to.waiting` is the number of listed managers, plus the entries that were not read. Only the node
// with the most unread entries is counted, since other nodes may have the same waiters.
void queue_inspection::report(lock_status& to, core::time_point now) {
  const auto nodes_time = std::chrono::floor<core::milliseconds>(
      std::chrono::microseconds{static_cast<std::int64_t>(pool_.servers_time(now))});
  std::map<std::string_view, std::size_t> index_of;  // Each manager's index in to.waiters.
  std::optional<std::size_t> unread;
  for (const queue& q : queues_) {
    if (!q.length) continue;
    unread = std::max(unread.value_or(0), *q.length - q.entries.size());
    for (const protocol::queue_entry& e : q.entries) {
      lock_waiter one{.client = e.client_name, .shared = e.is_shared, .permits = e.permits};
      if (e.since) one.waited = std::max(nodes_time - *e.since, core::milliseconds{0});
      const auto [known, is_new] = index_of.try_emplace(e.manager, to.waiters.size());
      if (is_new) {
        to.waiters.push_back(std::move(one));
      } else if (one.waited > to.waiters[known->second].waited) {
        to.waiters[known->second] = std::move(one);
      }
    }
  }
  if (unread) to.waiting = to.waiters.size() + *unread;
}

}  // namespace redlock::client
