// Each command travels by itself, so that a fault can occur between any two commands.

#include "sim/link.h"

#include <algorithm>
#include <utility>

#include "core/safety/lanes.h"
#include "protocol/script_cache.h"
#include "protocol/scripts.h"
#include "protocol/shard_probe.h"
#include "protocol/stored_format.h"

namespace redlock::sim {

namespace {

// True for a command on the marker of a lane that has none of the world's locks. A cluster has 30
// such lanes. Their commands travel together with others, or most faults would hit them instead of
// lock commands.
bool is_for_idle_marker(testing::command_words words) {
  static const std::vector<core::hash_slot> slots = core::voting_slots(core::slots_per_lane);
  const bool is_script = words[0] == "EVAL" && (words[1] == protocol::script_text::write_marker ||
                                                words[1] == protocol::script_text::carry_marker);
  if (words[0] != "GET" && words[0] != "WATCH" && !is_script) return false;
  const std::string_view key = words[is_script ? 3 : 1];
  const auto is_in_lane_of = [key](std::string_view lock) {
    const auto lane =
        std::span(slots).subspan(core::lane_of(lock) * core::slots_per_lane, core::slots_per_lane);
    return std::ranges::any_of(lane, [key](const auto& s) { return key.find(s.tag) != key.npos; });
  };
  return key.find('{') != key.npos && std::ranges::none_of(lock_keys, is_in_lane_of);
}

// True for a call without keys that asks whether the server has one of the lock scripts (B5).
bool is_script_probe(testing::command_words words) {
  using protocol::script_cache;
  if (words[0] != "EVALSHA" || words[2] != "0") return false;
  for (std::size_t i = 0; i < script_cache::size; ++i) {
    if (words[1] == protocol::digest_of(script_cache::text_at(i))) return true;
  }
  return false;
}

// True for a later round of a stamp's setup (D10), which travels as one piece.
bool sets_stamp_up(std::string_view commands) {
  return commands.find("\r\ncommandstats\r\n") != commands.npos ||
         commands.find(protocol::trace_script(0)) != commands.npos;
}

bool loads_script(std::string_view commands) {
  return commands.find("\r\nSCRIPT\r\n") < 16 || sets_stamp_up(commands);
}

// Returns when a busy server next reads its connections. Each server has its own offset, so that
// the servers do not all read at the same time.
real next_read(const server& s, real now) {
  if (s.cycle == 0) return s.accepts.next_read(now);
  const ns phase = s.cycle * s.id * 3 / 7;
  return (now + phase + s.cycle - 1) / s.cycle * s.cycle - phase;
}

}  // namespace

void path::sever_all() const {
  for (const auto& one : links) one->sever();
}

bool path::has_subscriber() const {
  return std::ranges::any_of(links, [](const auto& one) { return one->is_subscribed(); });
}

real path::silent_since() const {
  // The older of two open connections is the one in use (D5).
  const auto in_use = std::ranges::find_if(
      links, [](const auto& one) { return one->carries_locks() && one->is_open(); });
  if (in_use != links.end()) return (*in_use)->silent_since();
  // If no connection is open, take the one that ended last. The newest connection would be the
  // wrong choice, since it may be a replacement that was never used.
  const link* last = nullptr;
  for (const auto& one : links) {
    if (one->carries_locks() && (last == nullptr || one->ended_at() >= last->ended_at()))
      last = one.get();
  }
  return last == nullptr ? 0 : last->silent_since();
}

link::link(run_state& run, path& over, std::shared_ptr<testing::stream_port> port,
           std::size_t manager)
    : run_(run), path_(over), port_(std::move(port)), manager_(manager) {
  const bool is_slow = over.links.empty() && run.random.of_1000(run.profile.fresh);
  const ns extra = is_slow ? run.random.upto(150 * ms) : 0;
  run.at(run.now() + over.latency + travel_time() + extra, [this] { finish_connecting(); });
}

real link::last_silent_for(ns span) const noexcept {
  const real end = is_open_ ? run_.now() : ended_at_;
  if (unanswered_ != 0 && end - silent_since_ >= span) return end;
  real last = -1;
  for (const auto& [ended, silence] : silences_) {
    if (silence >= span) last = ended;
  }
  return last;
}

real link::set_up_timed_out_at(ns span) const noexcept {
  if (!has_only_set_up_) return -1;
  real end = is_setting_up() ? run_.now() : set_up_steps_.back();
  for (auto step = set_up_steps_.rbegin(); step != set_up_steps_.rend(); end = *step++) {
    if (end - *step >= span) return *step + span;
  }
  return -1;
}

void link::finish_connecting() {
  if (!is_open_) return;
  const real unblocked = std::max(path_.blocked_out, path_.blocked_back);
  if (unblocked > run_.now()) return run_.at(unblocked, [this] { finish_connecting(); });
  if (std::max(path_.to.down, path_.to.refuses) > run_.now())
    return port_->broken("cannot connect: Connection refused");
  accept_queue& queue = path_.to.accepts;
  if (queue.is_full(run_.now()))
    return run_.at(run_.now() + 1'000 * ms, [this] { finish_connecting(); });
  // A paused or busy server accepts the connection late, and first reads its older connections.
  const real accepted = std::max(path_.to.stopped, next_read(path_.to, run_.now()));
  const real set_up = std::max(accepted, queue.add(std::max(run_.now(), path_.to.stopped)));
  if (set_up > run_.now()) readable_at_ = set_up + ms;
  port_->connected();
}

ns link::travel_time() {
  const fault_profile& p = run_.profile;
  const bool is_slow = run_.strikes(fault::delayed, path_.to.slow > run_.now() ? 1000 : p.slow);
  const ns time =
      path_.latency +
      run_.random.upto(is_slow ? std::max<knob_value>(p.slow_ms, 50) * ms : p.delay_us * us);
  if (is_slow) path_.delayed_until = std::max(path_.delayed_until, run_.now() + time);
  return time;
}

std::size_t link::send(std::string_view bytes) {
  if (!is_open_) return bytes.size();
  if (!std::exchange(has_sent_, true)) {  // The handshake travels as one piece, for speed.
    carries_locks_ = bytes.find("\r\nINFO\r\n") != bytes.npos;
    transmit(std::string(bytes));
    return bytes.size();
  }
  if (path_.has_records || (has_only_set_up_ && sets_stamp_up(bytes))) {
    transmit(std::string(bytes));
    return bytes.size();
  }
  if (run_.strikes(fault::fragment, run_.profile.fragment)) {
    bytes.remove_suffix(static_cast<std::size_t>(run_.random.between(1, std::ssize(bytes))));
    run_.at(run_.now() + run_.random.upto(ms), [this] { port_->writable(); });
  }
  unsent_ += bytes;
  while (const std::size_t length = testing::parse_command(unsent_, words_)) {
    // The commands of the shard probe (B4) travel as one piece. They are so many that otherwise
    // most connection breaks would hit them instead of lock commands.
    const bool is_probe = words_.size() > 1 && words_[1] == protocol::script_text::probe_shards;
    probe_parts_ = is_probe ? probe_parts_ + 1 : 0;
    const bool is_idle = is_for_idle_marker(words_);
    piece_.append(unsent_, 0, length);
    unsent_.erase(0, length);
    if (is_idle || probe_parts_ % protocol::shard_probe::commands != 0) continue;
    if (is_open_) transmit(std::exchange(piece_, {}));
  }
  const bool ends_idle = unsent_.empty() && !piece_.empty() && probe_parts_ == 0;
  if (is_open_ && ends_idle) transmit(std::exchange(piece_, {}));
  return bytes.size();
}

void link::transmit(std::string commands) {
  const ns cost = commands.find("EVAL") < 16 ? run_.profile.script_us * us : 0;
  if (set_up_steps_.size() > 1 && !loads_script(commands) &&
      commands.find(protocol::script_text::record_identity) == commands.npos) {
    has_only_set_up_ = false;
  }
  if (unanswered_++ == 0) silent_since_ = run_.now();
  sent_at_.push_back(run_.now());
  in_transit_.push_back(std::move(commands));
  last_request_ = std::max(last_request_, run_.now() + travel_time());
  run_.at(last_request_, [this, cost] {
    if (run_.profile.script_us == 0) return deliver_next();
    path_.to.busy = std::max(path_.to.busy, run_.now()) + cost;
    run_.at(path_.to.busy, [this] { deliver_next(); });
  });
  if (!run_.strikes(fault::cut, run_.profile.cut)) return;
  is_open_ = false;  // close() decides whether the commands in transit still arrive.
  ended_at_ = run_.now();
  port_->broken("the connection is broken");
}

void link::deliver_next() {
  if (!is_open_) return;
  const real unblocked = std::max({path_.blocked_out, path_.to.stopped, muted_until_, readable_at_,
                                   next_read(path_.to, run_.now())});
  if (unblocked > run_.now()) return run_.at(unblocked, [this] { deliver_next(); });
  std::string replies = execute(in_transit_.front());
  const bool is_setup = set_up_at_ == no_time || loads_script(in_transit_.front());
  in_transit_.pop_front();
  if (path_.has_records && path_.to.cycle != 0) readable_at_ = run_.now() + 1;
  if (run_.strikes(fault::cut_reply, run_.profile.cut_reply)) return sever();
  if (run_.strikes(fault::fragment, run_.profile.fragment)) {
    const auto first = static_cast<std::size_t>(run_.random.between(1, std::ssize(replies) - 1));
    reply(replies.substr(0, first), false);
    replies.erase(0, first);
  }
  reply(std::move(replies), true);
  if (is_setup) set_up_at_ = last_reply_;
}

std::string link::execute(std::string_view commands) {
  std::string replies;
  while (const std::size_t length = testing::parse_command(commands, words_)) {
    const testing::resp_value r = path_.to.execute(*this, path_.user, words_);
    is_subscribed_ = is_subscribed_ || (words_[0].ends_with("SUBSCRIBE") && !r.items.empty());
    if (is_open_) check_texts(r);
    const auto is_error = [](const auto& v) { return v.is == testing::resp_value::type::error; };
    if (is_error(r) || std::ranges::any_of(r.items, is_error)) path_.last_error = run_.now();
    r.append_to(replies);
    commands.remove_prefix(length);
  }
  return replies;
}

// Checks that a client sends each script's text only once, unless the server has lost its scripts
// (B5). This applies only to clients that may call scripts by their digests.
void link::check_texts(const testing::resp_value& reply) {
  // Shorter scripts, such as the probes and the promotion record's, are always sent as text.
  constexpr std::size_t small_text = 1000;
  const bool is_error = reply.is == testing::resp_value::type::error;
  const bool is_missing = is_error && reply.text.starts_with("NOSCRIPT");
  if (is_missing) texts_.clear();
  if (is_script_probe(words_) && (is_missing || !is_error)) ++known_scripts_;
  if (is_error || known_scripts_ < protocol::script_cache::size) return;
  const std::string_view text = words_[0] == "EVAL"     ? words_[1]
                                : words_[0] == "SCRIPT" ? words_[2]
                                                        : "";
  if (text.size() > small_text && !texts_.insert(std::hash<std::string_view>{}(text)).second) {
    run_.violated("B5", "the text of a script is sent twice");
  }
}

void link::reply(std::string bytes, bool completes_answer) {
  const ns spread = path_.to.lag_spread;
  const ns lag = lag_ + path_.to.lag + (spread == 0 ? 0 : run_.random.upto(spread));
  last_reply_ = std::max({last_reply_, run_.now() + travel_time() + lag, path_.blocked_back});
  run_.at(last_reply_, [this, bytes = std::move(bytes), completes_answer]() mutable {
    if (muted_until_ != 0) return;
    const ns silence = unanswered_ == 0 ? 0 : run_.now() - silent_since_;
    while (!silences_.empty() && silences_.back().second <= silence) silences_.pop_back();
    silences_.emplace_back(run_.now(), silence);
    if (completes_answer) {
      --unanswered_;
      longest_round_trip_ = std::max(longest_round_trip_, run_.now() - sent_at_.front());
      sent_at_.pop_front();
    }
    if (completes_answer && has_only_set_up_) set_up_steps_.push_back(run_.now());
    has_answered_ = true;
    silent_since_ = run_.now();
    port_->receive(std::move(bytes));
  });
}

void link::push(std::string bytes) {
  if (!is_open_ || path_.deaf > run_.now() ||
      run_.strikes(fault::lose_wakeups, run_.profile.lose_wakeups)) {
    return run_.seen.saw(queueing_event::in_vain);
  }
  reply(std::move(bytes), false);
}

void link::close() {
  const fault_profile& p = run_.profile;
  if (std::exchange(is_open_, false)) ended_at_ = run_.now();
  if (carries_locks_ && has_answered_) path_.closed_at = run_.now();
  for (std::string& commands : std::exchange(in_transit_, {})) {
    if (!run_.random.of_1000(p.after_cut)) {
      run_.seen.saw(fault::lost);
      continue;
    }
    ++run_.late_commands;
    run_.at(run_.now() + run_.random.upto(p.late_ms * ms),
            [this, commands = std::move(commands)] { deliver_late(commands); });
  }
  // In a broken network, the server may learn much later that the connection has closed.
  if (run_.is_calm || !run_.random.of_1000(100)) return unsubscribe();
  run_.at(run_.now() + run_.random.upto(p.fault_ms * ms), [this] { unsubscribe(); });
}

void link::deliver_late(const std::string& commands) {
  if (path_.to.stopped > run_.now()) {
    return run_.at(path_.to.stopped, [this, commands] { deliver_late(commands); });
  }
  --run_.late_commands;
  if (path_.to.down > run_.now()) return;
  // Only a proxy could deliver a command across a restart of the server. Rule N9 assumes that
  // unverified nodes have no such proxy, and the promise assumes that no node has one. So the
  // command is dropped on an unverified node, and in a covered world.
  const bool has_no_proxy = !path_.user.may_use_info || run_.profile.is_covered();
  if (has_no_proxy && path_.to.restarted > opened_) return;
  run_.seen.saw(fault::executed_late);
  static_cast<void>(execute(commands));
  unsubscribe();
}

void link::sever() {
  unsubscribe();
  if (!std::exchange(is_open_, false)) return;
  ended_at_ = run_.now();
  in_transit_.clear();
  const real noticed =
      std::max(run_.now(), last_reply_) + run_.random.upto(run_.profile.delay_us * us);
  run_.at(noticed, [this] { port_->broken("the server closed the connection"); });
}

void link::fall_silent(real until) {
  if (!is_open_ || !has_sent_ || std::exchange(muted_until_, until) != 0) return;
  run_.at(until, [this] { sever(); });
}

void link::unsubscribe() {
  if (std::exchange(is_subscribed_, false)) path_.to.disconnect(*this);
}

}  // namespace redlock::sim
