// Writing commands, reading replies, and noticing silence.

#include "client/transport/command_pipeline.h"

#include <hiredis/hiredis.h>

#include "protocol/errors.h"
#include "protocol/eviction.h"

namespace redlock::client {
namespace {

constexpr const char* unexpected_reply = "the server's reply does not belong to the command";

// Bytes in one write.
constexpr std::size_t write_max = std::size_t{64} * 1024;
// Commands in one write to a cluster node. With 32 slots, a batch then has 32 items.
constexpr std::size_t staged_max = 1024;

rank rank_of(const core::command& c) noexcept {
  switch (c.what) {
    case core::verb::acquire:
      return rank::acquires;
    case core::verb::renew:
    case core::verb::raise:
      return rank::renewals;
    case core::verb::refill:
      return rank::background;
    case core::verb::release:
    case core::verb::join:
    case core::verb::leave:
      break;
  }
  return c.again ? rank::background : rank::urgent;
}

}  // namespace

command_pipeline::command_pipeline(scheduler& loop, const settings& config, connection& to,
                                   protocol::server_info& server, handler& h,
                                   std::span<const vote_names> votes)
    : scheduler_(loop),
      settings_(config),
      connection_(to),
      server_(server),
      handler_(h),
      markers_(votes),
      is_in_cluster_(!votes.empty() && !votes.front().tag.empty()),
      calls_(server.scripts, to.out(), config.limits.batch_items),
      window_(config.limits.window, config.node_timeout) {}

void command_pipeline::open() noexcept {
  is_open_ = true;
  connection_.trim();  // the handshake may have loaded scripts
  calls_.allow_batches(is_in_cluster_ && settings_.batching);  // one slot needs no probe
  probe_.on_connected();
  needs_flush_ = true;  // commands may have waited for the first handshake
  measure(server_.round_trip);
  publish_load();
}

void command_pipeline::close() noexcept {
  is_open_ = false;
  scheduler_.timers().clear(*this);
}

void command_pipeline::fail_all(std::string_view why, core::time_point now) noexcept {
  clock_is_due_ = false;
  markers_.clear();
  while (!votes_.empty()) {
    settle(votes_.pop().q, {.answer = answer::unreachable, .text = why}, now);
  }
  while (!pending_.empty()) {
    const sent lost = pending_.pop();
    window_.on_lost(lost.rank);
    if (now - lost.at > settings_.node_timeout) ++load_.timeouts;
    settle(lost.q, {.answer = answer::unreachable, .text = why}, now);
  }
  for (const auto& one : rejected_.take())
    settle(one.command.q, {.answer = answer::unsent, .text = why}, now);
  window_.start_anew();
  held_back_at_ = core::never;
  publish_load();
  fail_queued(why, now);
}

// Only what is there now: a node that is still fresh may be asked for more.
void command_pipeline::fail_queued(std::string_view why, core::time_point now) noexcept {
  for (send_queue<queued> old = std::exchange(queue_, {}); !old.empty();) {
    settle(old.pop(old.next(false)), {.answer = answer::unsent, .text = why}, now);
  }
}

bool command_pipeline::is_vote(const queued& q) noexcept {
  return q.command.what == core::verb::acquire || q.command.what == core::verb::renew ||
         q.command.what == core::verb::refill || q.command.what == core::verb::raise;
}

void command_pipeline::enqueue(sender& from, const core::command& c, core::vote_id v) {
  const rank r = rank_of(c);
  queue_.push(r, {.from = &from, .command = c, .what = protocol::script_of(c), .vote = v},
              r == rank::renewals ? from.renewal_due() : core::time_point{});
  needs_flush_ = true;
}

void command_pipeline::enqueue_inspect(sender& from, const core::command& c, core::vote_id v) {
  queue_.push(rank::acquires, {.from = &from, .command = c, .kind = request::inspect, .vote = v});
  needs_flush_ = true;
}

void command_pipeline::enqueue_marker_read(core::vote_id v) {
  queue_.push(rank::urgent, {.command = {}, .kind = request::marker, .vote = v});
  needs_flush_ = true;
}

void command_pipeline::enqueue_marker_write(core::vote_id v, std::uint64_t epoch) {
  queue_.push(rank::urgent,
              {.command = {.fence = epoch}, .kind = request::marker_write, .vote = v});
  enqueue_marker_read(v);
}

void command_pipeline::enqueue_health_check() noexcept {
  queue_.push(rank::urgent, {.command = {}, .kind = request::clock});
  if (!server_.who.role.empty()) {
    queue_.push(rank::urgent, {.command = {}, .kind = request::role});
  }
  enqueue_eviction_check();
  if (std::exchange(server_.refused_record, false)) enqueue_promotion_record();
  needs_flush_ = true;
}

// These replies are long, so a mere warning is refreshed only every 5 s or so.
void command_pipeline::enqueue_eviction_check() noexcept {
  constexpr std::uint32_t health_checks_per_refresh = 6;
  const bool is_due =
      ++health_checks_ % health_checks_per_refresh == 0 || settings_.require_noeviction;
  if (!is_due || server_.who.eviction.empty()) return;
  queue_.push(rank::urgent, {.command = {}, .kind = request::memory});
  if (protocol::can_evict(server_.who) && !server_.who.has_evicted) {
    queue_.push(rank::urgent, {.command = {}, .kind = request::stats});
  }
}

void command_pipeline::enqueue_promotion_record() noexcept {
  queue_.push(rank::urgent, {.command = {}, .kind = request::record});
  needs_flush_ = true;
}

void command_pipeline::settle(const queued& q, const protocol::node_reply& r,
                              core::time_point now) noexcept {
  if (q.from != nullptr) q.from->on_settled(q.command, r, now);
}

void command_pipeline::flush(core::time_point now) noexcept {
  if (!is_open_ || connection_.is_blocked()) return;
  if (!rejected_.empty()) {
    if (!pending_.empty()) return;
    resend_rejected(now);
  }
  while (!queue_.empty()) {
    rank r = queue_.next(window_.background_is_due());
    if (r == rank::urgent && window_.is_full_for(r) && queue_.size_of(rank::renewals) > 0) {
      r = rank::renewals;
    }
    const queued& next = queue_.front(r);
    const bool wanted = next.from == nullptr || next.from->wants(next.command, now);
    const bool is_held_back = wanted && window_.is_full_for(r);
    if (r == rank::renewals) time_renewals(is_held_back, now);
    if (is_held_back) break;
    queued q = queue_.pop(r);
    if (!wanted) {
      settle(q, {.answer = answer::unsent}, now);
      continue;
    }
    if (q.command.what == core::verb::release && !server_.allows_queues) {
      q.command.queue = core::queueing::none;
    }
    is_in_cluster_ ? stage(q, r) : append(q, r, queue_.empty(), now);
    if (connection_.out().size() < write_max && staged_.size() < staged_max) continue;
    end_write(now);
    connection_.write(now);
    if (!is_open_ || connection_.is_blocked()) return;
    now = scheduler_.now();  // so much takes its time, and some of the rest may be late by now
  }
  end_write(now);
  if (connection_.out().empty()) return;
  connection_.write(now);
  handler_.on_pending_changed(pending_.size());
}

// A4: renewals that the window held back are late if the client was slow to use the node's replies.
void command_pipeline::time_renewals(bool are_held_back, core::time_point now) noexcept {
  const core::time_point since = std::exchange(held_back_at_, are_held_back ? now : core::never);
  if (since <= connection_.heard_at())
    scheduler_.timeouts().on_written(since, now, settings_.node_timeout);
}

// The command takes its place in the window at once.
void command_pipeline::stage(const queued& q, rank r) {
  window_.on_written(r);
  staged_.emplace_back(q, r);
}

// A batch holds one slot (V2). The commands for one key have the same slot, and keep their order.
void command_pipeline::append_staged(core::time_point now) noexcept {
  const auto slot_of = [](const auto& one) { return one.first.vote; };
  if (staged_.size() > 2) std::ranges::stable_sort(staged_, {}, slot_of);
  for (const auto& [q, r] : staged_) window_.on_lost(r);
  for (std::size_t i = 0; i < staged_.size(); ++i) {
    const auto& [q, r] = staged_[i];
    const bool ends_slot = i + 1 == staged_.size() || slot_of(staged_[i + 1]) != q.vote;
    // Settling another command may have ended this one's round (R3).
    if (q.from == nullptr || q.from->wants(q.command, now)) {
      append(q, r, ends_slot, now);
    } else {
      settle(q, {.answer = answer::unsent}, now);
    }
    if (ends_slot) calls_.finish();
  }
  staged_.clear();
}

void command_pipeline::append(const queued& q, rank r, bool is_last,
                              core::time_point now) noexcept {
  if (markers_.is_used() &&
      (q.kind == request::marker || (q.kind == request::script && is_vote(q)))) {
    markers_.require(q.vote);
    clock_is_due_ = true;
  }
  if (q.kind == request::marker) return;
  if (q.kind == request::script) {
    const bool has_joined = calls_.append(q.what, q.from->on_write(q.command, now), is_last);
    if (is_vote(q)) clock_is_due_ = holds_votes_;
    return expect_reply({.q = q, .rank = r, .joins_previous = has_joined, .at = now});
  }
  calls_.finish();
  if (q.kind == request::clock) return append_clock(q, r, now);
  if (q.kind == request::marker_write) {
    protocol::append_write_marker(connection_.out(), markers_.names(q.vote).marker_key, server_.who,
                                  q.command.fence);
  } else if (q.kind == request::role) {
    protocol::append_command(connection_.out(), {"INFO", "replication"});
  } else if (q.kind == request::memory || q.kind == request::stats) {
    protocol::append_command(connection_.out(),
                             {"INFO", q.kind == request::memory ? "memory" : "stats"});
  } else if (q.kind == request::record) {
    protocol::append_record_promotion(connection_.out(), server_.who);
  } else {
    connection_.out() += q.from->on_write(q.command, now).bytes;
    expect_reply({.q = {.command = {}, .kind = request::key_left}, .rank = r, .at = now});
    if (q.command.round == 0) {  // and not the second question, about a hash
      expect_reply({.q = {.command = {}, .kind = request::first_value}, .rank = r, .at = now});
      expect_reply({.q = {.command = {}, .kind = request::counter}, .rank = r, .at = now});
    }
  }
  expect_reply({.q = q, .rank = r, .at = now});
}

// Every TIME settles the votes before it, so their markers come first (V5).
void command_pipeline::append_clock(const queued& q, rank r, core::time_point now) noexcept {
  if (markers_.is_used()) {
    markers_.write_due([&](core::vote_id v) {
      connection_.out() += markers_.names(v).read_marker;
      expect_reply(
          {.q = {.command = {}, .kind = request::marker, .vote = v}, .rank = r, .at = now});
    });
  }
  connection_.out() += protocol::time_command;
  clock_is_due_ = false;
  expect_reply({.q = q, .rank = r, .at = now});
}

// A TIME follows the votes of a write (D4). The probe comes last, so that it delays no vote (B4).
void command_pipeline::end_write(core::time_point now) noexcept {
  if (!staged_.empty()) append_staged(now);
  calls_.finish();
  if (clock_is_due_) append_clock({.command = {}, .kind = request::clock}, rank::urgent, now);
  if (!calls_.take_missed_batch() || !settings_.batching || is_in_cluster_ || !probe_.is_due(now)) {
    return;
  }
  probe_.begin(connection_.out(), scheduler_.jitter(), now);
  for (std::size_t i = 0; i < protocol::shard_probe::commands; ++i) {
    expect_reply({.q = {.command = {}, .kind = request::shard_probe}, .at = now});
  }
}

void command_pipeline::expect_reply(sent s) noexcept {
  if (pending_.empty()) {
    waiting_since_ = s.at;
    if (!scheduler_.timers().is_set(*this)) scheduler_.set_timeout(*this, s.at + suspicion_time());
  }
  s.place = window_.on_written(s.rank);
  pending_.push(s);
}

command_pipeline::sent command_pipeline::take_answered() noexcept {
  sent oldest = pending_.pop();
  window_.on_answered(oldest.rank, oldest.place, connection_.heard_at() - oldest.at);
  return oldest;
}

void command_pipeline::on_event_end() noexcept {
  if (!queue_.empty() || !rejected_.empty()) needs_flush_ = true;  // there may be room by now
  publish_load();
}

void command_pipeline::on_reply(const redisReply& reply, core::time_point now) noexcept {
  if (pending_.empty()) {
    handler_.fail({"the server spoke out of turn: " + std::string(protocol::text_of(reply))}, now);
    return;
  }
  const sent& oldest = pending_.front();
  if (oldest.q.kind != request::script) {
    on_look(take_answered(), reply, now);
    return;
  }
  const std::size_t items = items_of_oldest_call();
  const bool is_error = reply.type == REDIS_REPLY_ERROR;
  if (is_error && is_in_cluster_ && protocol::is_redirection(reply)) {
    return on_redirected(items, reply, now);
  }
  if (is_error && reject_call(items, reply)) return;
  // Its text may have followed the call that was rejected (B5).
  if (!is_error && !rejected_.empty()) server_.scripts.on_ran(script_of_oldest_call(items));
  if (items == 1) return on_result(reply, now);
  is_error ? on_batch_error(items, reply, now) : on_batch_result(items, reply, now);
}

std::size_t command_pipeline::items_of_oldest_call() noexcept {
  std::size_t items = 1;
  while (items < pending_.size() && pending_[items].joins_previous) ++items;
  return items;
}

std::size_t command_pipeline::script_of_oldest_call(std::size_t items) noexcept {
  return protocol::script_cache::index_of(pending_.front().q.what, items);
}

// For the oldest pending command, whether it was sent alone or in a batch.
void command_pipeline::on_result(const redisReply& reply, core::time_point now) noexcept {
  if (reply.type == REDIS_REPLY_ERROR) {
    if (is_in_cluster_ && protocol::is_redirection(reply)) return on_redirected(1, reply, now);
    const core::command failed = pending_.front().q.command;
    handler_.on_script_error(failed, reply, now);
    if (!is_open_) return;
    if (failed.what == core::verb::release && failed.queue != core::queueing::none &&
        protocol::is_denied(reply)) {
      // A right to the queue, taken away since the set-up, must hold up no release.
      queued plain = take_answered().q;
      plain.command.queue = core::queueing::none;
      return rejected_.on_rejected({plain}, plain.from->changed_key());
    }
  }
  const std::optional<protocol::node_reply> read =
      protocol::read_reply(pending_.front().q.what, reply);
  read ? deliver(*read, now) : handler_.fail({unexpected_reply}, now);
}

void command_pipeline::on_batch_result(std::size_t items, const redisReply& reply,
                                       core::time_point now) noexcept {
  protocol::batch_reader results(pending_.front().q.what, items, reply);
  if (!results.is_valid()) return handler_.fail({unexpected_reply}, now);
  const protocol::node_reply yes{.answer = answer::yes};
  const std::uint64_t connection = connection_.number();
  for (; items > 0 && connection == connection_.number(); --items) {
    if (!results.is_usual()) {
      on_result(results.next(), now);
    } else if (pending_.front().q.command.fenced) {
      handler_.fail({unexpected_reply}, now);
    } else {
      deliver(yes, now);
    }
  }
}

// The call may have run in part, so the error is a fault for every item, and never a refusal (B2).
void command_pipeline::on_batch_error(std::size_t items, const redisReply& error,
                                      core::time_point now) noexcept {
  const core::command first = pending_.front().q.command;
  const std::uint64_t connection = connection_.number();
  const std::string_view text = protocol::text_of(error);
  const protocol::node_reply fault{.answer = protocol::classify_error(text), .text = text};
  handler_.on_script_error(first, error, now);
  for (; items > 0 && connection == connection_.number(); --items) deliver(fault, now);
}

// V8: a fault that passes.
void command_pipeline::on_redirected(std::size_t items, const redisReply& error,
                                     core::time_point now) noexcept {
  const std::uint64_t connection = connection_.number();
  const protocol::node_reply fault{.answer = answer::error, .text = protocol::text_of(error)};
  handler_.on_redirected(error, now);
  for (; items > 0 && connection == connection_.number(); --items) deliver(fault, now);
}

void command_pipeline::deliver(const protocol::node_reply& r, core::time_point now) noexcept {
  const sent answered = take_answered();
  if (!rejected_.empty()) rejected_.on_executed(answered.q.from->changed_key());
  measure(now - answered.at);
  handler_.on_script_reply(r, now);
  if (r.answer == answer::yes && is_vote(answered.q) && holds_votes_) {
    votes_.push({answered.q, r.fence});
    return;
  }
  const std::uint64_t connection = connection_.number();
  answered.q.from->on_settled(answered.q.command, r, now);
  if (connection == connection_.number() && r.answer == answer::replica) {
    // It was a master when it was set up: the name may lead to another server by now.
    handler_.fail({"not a master any more: " + std::string(r.text), answer::replica}, now);
  }
}

// True if the node did not start the oldest call, and may accept it in another form. The batch
// scripts catch every error, so a denial of a batch concerns one of its keys.
bool command_pipeline::reject_call(std::size_t items, const redisReply& error) noexcept {
  const bool is_batch = items > 1;
  if (protocol::is_unknown_script(error)) {
    if (rejected_.empty()) server_.scripts.on_lost();
    server_.scripts.on_unknown(script_of_oldest_call(items));
  } else if (protocol::lacks_evalsha(error)) {
    server_.scripts.on_digests_refused();
  } else if (is_batch && protocol::rejects_keys(error)) {
    calls_.allow_batches(false);
  } else {
    return false;
  }
  for (; items > 0; --items) {
    const queued q = take_answered().q;
    rejected_.on_rejected({q, is_batch}, q.from->changed_key());
  }
  return true;
}

// All later commands have been answered by now, so those that the node ran are known (B3).
void command_pipeline::resend_rejected(core::time_point now) noexcept {
  for (const auto& [one, is_overtaken] : rejected_.take()) {
    if ((is_overtaken && one.was_batched) || !one.q.from->wants(one.q.command, now)) {
      settle(one.q, {.answer = answer::unsent}, now);
    } else {
      const rank r = rank_of(one.q.command);
      is_in_cluster_ ? stage(one.q, r) : append(one.q, r, false, now);
    }
  }
}

void command_pipeline::measure(core::nanoseconds took) noexcept {
  core::nanoseconds& smoothed = load_.latency;
  smoothed = smoothed == core::nanoseconds{0} ? took : (smoothed * 7 + took) / 8;
  load_.reply_time.add(took);
  if (took > settings_.node_timeout) ++load_.timeouts;
}

void command_pipeline::on_look(const sent& asked, const redisReply& reply,
                               core::time_point now) noexcept {
  switch (asked.q.kind) {
    case request::script:
      break;
    case request::record:
      server_.refused_record = protocol::is_transient(reply);
      break;
    case request::marker:
    case request::marker_write:
      return on_marker(asked.q, reply, now);
    case request::clock:
      return on_clock(reply, asked.at, now);
    case request::role:
      return handler_.on_role(reply, now);
    case request::memory:
      return handler_.on_memory(reply, now);
    case request::stats:
      return handler_.on_stats(reply);
    case request::key_left:
      return inspected_.on_key_left(reply);
    case request::first_value:
      return inspected_.on_value(reply);
    case request::counter:
      return inspected_.on_counter(reply);
    case request::inspect:
      return on_inspected(asked, reply, now);
    case request::shard_probe:
      if (probe_.on_reply(reply)) calls_.allow_batches(true);
      break;
  }
}

// A marker of another type counts as missing, and is overwritten.
void command_pipeline::on_marker(const queued& asked, const redisReply& reply,
                                 core::time_point now) noexcept {
  const std::string_view text = protocol::text_of(reply);
  if (reply.type == REDIS_REPLY_ERROR && !protocol::is_wrong_type(text)) {
    handler_.on_marker_error(asked.vote, reply, now);
  } else if (asked.kind == request::marker) {
    markers_.on_read(asked.vote,
                     reply.type == REDIS_REPLY_STRING ? protocol::read_marker(text) : std::nullopt);
  }
}

void command_pipeline::on_inspected(const sent& asked, const redisReply& reply,
                                    core::time_point now) noexcept {
  if (is_in_cluster_ && protocol::is_redirection(reply)) {
    handler_.on_redirected(reply, now);
    settle(asked.q, {.answer = answer::error, .text = protocol::text_of(reply)}, now);
  } else if (const std::optional<protocol::node_reply> read = inspected_.read(reply)) {
    settle(asked.q, *read, now);
  } else {
    settle(asked.q, {.answer = answer::error}, now);
    handler_.fail({unexpected_reply}, now);
  }
}

void command_pipeline::on_clock(const redisReply& reply, core::time_point asked,
                                core::time_point now) noexcept {
  if (const auto shown = protocol::read_time(reply)) {
    const core::clock_sample sample{.shown = *shown, .sent = asked, .received = now};
    const bool stepped = handler_.on_clock(sample, now);
    if (markers_.is_used()) {
      markers_.judge([&](core::vote_id v, const std::optional<core::marker>& read) {
        return handler_.on_marker(v, read, sample);
      });
    }
    settle_votes({.answer = stepped ? answer::guarded : answer::yes}, now);
  } else if (reply.type != REDIS_REPLY_ERROR || protocol::is_denied(reply)) {
    handler_.fail(protocol::refused("TIME", reply), now);
  } else {  // one that passes
    handler_.on_clock({}, now);
    markers_.forget_replies();
    settle_votes({.answer = answer::error, .text = protocol::text_of(reply)}, now);
  }
}

void command_pipeline::settle_votes(const protocol::node_reply& as, core::time_point now) noexcept {
  const std::uint64_t connection = connection_.number();
  while (connection == connection_.number() && !votes_.empty()) {
    const vote next = votes_.pop();
    protocol::node_reply r = as;
    r.fence = next.fence;
    if (r.answer == answer::yes && markers_.is_used()) {
      r.answer = markers_.verdict(next.q.vote);
      if (r.answer == answer::error) r.text = "its marker could not be read";
    }
    settle(next.q, r, now);
  }
}

void command_pipeline::publish_load() noexcept {
  load_.pending = pending_.size();
  handler_.on_load_changed();
}

// A node that is late or suspected stops being a lead (A6). A hung one gets a new connection (D5).
void command_pipeline::on_time(core::time_point now) noexcept {
  if (pending_.empty()) return connection_.trim();
  const core::time_point read_until = scheduler_.timeouts().now();
  const core::time_point hung = quiet_since() + settings_.hung_timeout;
  const core::time_point late =
      std::min(pending_.front().at + settings_.node_timeout, suspected_at());
  if (read_until >= hung) {
    handler_.fail({"the server has stopped answering"}, now);
    return;
  }
  // Also while it is silent: it may answer, and then fall silent again.
  const core::time_point next = read_until >= late ? now + suspicion_time() : late;
  scheduler_.set_timeout(*this, std::min(hung, next));
  if (read_until >= late) handler_.on_silence(now);
}

}  // namespace redlock::client
