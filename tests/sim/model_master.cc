// The scripts, in words of their own.

#include "sim/model_master.h"

#include <algorithm>
#include <bit>
#include <limits>

namespace redlock::sim {
namespace {

constexpr ns kept_for = 100 * ms;

waiter waiter_of(const model_call& c) noexcept {
  const bool is_alone = c.mode == core::lock_mode::reentrant;
  return {c.who, c.channel, is_alone ? core::lock_mode::exclusive : c.mode, c.permits};
}

entry entry_of(const model_call& c, ns now) noexcept {
  return {.who = c.who,
          .owner = c.owner,
          .mode = c.mode,
          .attempt = c.attempt,
          .ends = now + c.ttl,
          .slot = c.slot,
          .permits = c.permits};
}

}  // namespace

model_reply model_master::run_uncounted(const model_call& c, ns now, bool out_of_memory,
                                        const quirks& q) {
  if (look(now) == nullptr) key_.reset();
  note_ends(now);
  const bool other_type = key_ && key_->what == stored::kind::other_type;
  const bool equal = key_ && key_->is(c.who, c.attempt);
  if (c.what == core::verb::join) return join(c, now, out_of_memory);
  if (c.what == core::verb::leave) return leave(c, now);
  const bool by_entry = c.mode != core::lock_mode::exclusive &&
                        !(c.mode == core::lock_mode::permit && c.what == core::verb::release);
  if (by_entry) return run_entry(c, now, out_of_memory, q);
  if (other_type) return {.said = answer::foreign};
  switch (c.what) {
    case core::verb::acquire:
    case core::verb::refill:
      return equal ? extend(now + c.ttl, q) : acquire(c, now, out_of_memory, q);
    case core::verb::renew:
    case core::verb::raise:
      if (equal) return extend(now + c.ttl, q);
      return {.said = key_ || entries_.has_holders(now) ? answer::foreign : answer::absent,
              .is_unsure = now < lingers_until_};
    default:
      return release(c, now, q);
  }
}

// A new grant gets more than was ever given here; who has one, no less than that.
std::uint64_t model_master::count(const model_call& c, bool keeps) noexcept {
  if (c.fence == 0 && keeps && counter_ > 0) return counter_;
  return counter_ = c.fence == 0 ? std::max(counter_ + 1, c.time) : std::max(counter_, c.fence);
}

// The key is not what this attempt has set.
model_reply model_master::acquire(const model_call& c, ns now, bool out_of_memory,
                                  const quirks& q) {
  const bool handed = key_ && c.handed && (q.any_takeover || key_->carries(*c.handed));
  const bool earlier = key_ && key_->is(c.who) && (key_->attempt < c.attempt || q.any_own_attempt);
  if (key_ && !handed && !earlier) return refusal(now);
  if (const auto by = entries_.against(entry_of(c, now), c.insists, now)) return refusal(*by);
  model_reply r = take(c, now, out_of_memory);
  r.took_over = handed && r.said == answer::yes;
  return r;
}

model_reply model_master::release(const model_call& c, ns now, const quirks& q) {
  const bool calls = c.queue == core::queueing::call || c.queue == core::queueing::free;
  const bool looks = calls || c.queue == core::queueing::keep || c.queue == core::queueing::look;
  const token self{c.who, c.attempt};
  const bool ours = key_ && (key_->is_up_to(c.who, c.attempt) || key_->carries(self) ||
                             (q.blind_release && !key_->kept));
  const std::vector<entry> gone = entries_.remove(c.who, c.attempt, now);
  const bool was_in = !gone.empty() && !gone.back().is_flag;
  const core::slot_id left = gone.empty() ? core::slot_id{0} : gone.back().slot;
  const bool is_held = key_ || entries_.has_holders(now);
  model_reply r{.said = is_held ? answer::foreign : answer::absent};
  if (ours || was_in) r = {.said = answer::yes, .changed = true};
  const bool free = !is_held || ours;
  if (looks) r.waiting = queue_.size();
  if (ours && !q.idle_release) {
    if (c.queue == core::queueing::keep) {
      key_ = stored{stored::kind::ours, c.who, c.attempt, now + kept_for, true};
    } else {
      key_.reset();
    }
  }
  if (!calls || queue_.size() == 0 || (!key_ && !ours && keeps_out_first(c.listening, now, r)))
    return r;
  const bool keeps = c.queue == core::queueing::call && !entries_.has_holders(now);
  call(c, keeps ? std::optional(self) : std::nullopt, free, now, r,
       left != 0 ? left : slot_for_first(now));
  return r;
}

model_reply model_master::join(const model_call& c, ns now, bool out_of_memory) {
  const waiter self = waiter_of(c);
  const bool stands = std::ranges::find(queue_.waiters(), self) != queue_.waiters().end();
  const bool in_front = c.queue == core::queueing::first;
  const bool stays_out = c.queue == core::queueing::look && queue_.size() == 0;
  if (!stands && !in_front && !stays_out && out_of_memory) return {.said = answer::error};
  const std::size_t before = stays_out ? 0 : queue_.join(self, in_front);
  if (key_ && key_->what == stored::kind::other_type) return {.said = answer::foreign};
  const entry nobody{.mode = c.mode, .permits = c.permits};
  auto by = entries_.against(nobody, false, now);
  const bool is_promised = c.permits != 0 && entries_.taken(now) != 0 && before > 0;
  if (!by && is_promised) by = model_entries::refusal{.left = kept_for};
  model_reply r = key_ ? refusal(now) : by ? refusal(*by) : model_reply{.said = answer::absent};
  r.would_deadlock = false;
  r.waiting = before;
  return r;
}

model_reply model_master::leave(const model_call& c, ns now) {
  model_reply r{.said = answer::yes};
  if (queue_.leave(waiter_of(c))) return r;
  if (key_ && key_->what == stored::kind::other_type) return {.said = answer::foreign};
  if (!key_ && keeps_out_first(c.listening, now, r)) return r;
  const bool is_free = !entries_.has_holders(now);
  if (key_ && !key_->kept && !(c.handed && key_->carries(*c.handed))) return r;
  std::optional<token> handed = c.handed;
  if (!handed && key_) handed = token{key_->who, key_->attempt};
  call(c, is_free ? handed : std::nullopt, true, now, r, slot_for_first(now));
  return r;
}

// The free slot that the first who waits is told; 0: all are free, or he wants none.
core::slot_id model_master::slot_for_first(ns now) const {
  const core::slot_set taken = entries_.taken(now);
  const bool seeks = queue_.size() > 0 && queue_.waiters().front().permits != 0;
  return taken != 0 && seeks ? static_cast<core::slot_id>(std::countr_one(taken) + 1)
                             : core::slot_id{0};
}

// Whether those who hold it would refuse the first who waits. If nobody does, flags do not. Whoever
// is refused and of whom nobody hears is gone.
bool model_master::keeps_out_first(hearers listening, ns now, model_reply& r) {
  if (!entries_.has_holders(now)) return false;
  for (int i = 0; i < 32; ++i) {
    entry first;
    if (queue_.size() > 0) {
      first.mode = queue_.waiters().front().mode;
      first.permits = queue_.waiters().front().permits;
    }
    if (!entries_.against(first, false, now)) return false;
    if (queue_.size() == 0 || (listening >> queue_.waiters().front().channel & 1U) != 0) break;
    static_cast<void>(queue_.leave(waiter(queue_.waiters().front())));
    ++r.dropped;
  }
  return true;
}

void model_master::call(const model_call& c, std::optional<token> handed, bool free, ns now,
                        model_reply& r, core::slot_id only_slot) {
  const bool shares =
      queue_.size() > 0 && queue_.waiters().front().mode != core::lock_mode::exclusive;
  const bool is_contested = shares && entries_.has_flags(now);
  const auto called = queue_.call(c.listening, only_slot);
  r.waiting = called.waited;
  r.dropped += called.dropped;
  for (std::size_t i = 0; i < called.whom.size(); ++i) {
    r.called.push_back({called.whom[i], handed, c.handed_for, called.slots[i], is_contested});
  }
  if (called.whom.empty() || !free || !handed) return;
  forget();
  key_ = stored{stored::kind::ours, handed->who, handed->attempt, now + kept_for, true};
  r.changed = true;
}

model_reply model_master::refusal(const model_entries::refusal& by) const noexcept {
  return {.said = answer::refused,
          .key_left = by.left,
          .is_shared = true,
          .would_deadlock = by.would_deadlock,
          .is_flagged = by.is_flag,
          .free = by.free,
          .holder = by.holder};
}

model_reply model_master::refusal(ns now) const noexcept {
  if (!key_->expires) return {.said = answer::foreign};
  return {.said = answer::refused,
          .key_left = key_->kept ? 0 : *key_->expires - now,
          .holder = key_->kept ? 0 : core::holder_id_of(key_->who, key_->attempt)};
}

model_reply model_master::take(const model_call& c, ns now, bool out_of_memory) {
  if (out_of_memory) return {.said = answer::error};
  forget();
  key_ = stored{stored::kind::ours, c.who, c.attempt, now + c.ttl};
  return {.said = answer::yes, .changed = true};
}

model_reply model_master::extend(ns expires, const quirks& q) {
  // A key of ours without an expiry (PERSIST by an operator) counts as one that ends now.
  if (!key_->expires || q.shortening) key_->expires = expires;
  key_->expires = std::max(*key_->expires, expires);
  return {.said = answer::yes, .changed = true};
}

std::optional<ns> model_master::held_until(const token& t, ns now) const noexcept {
  if (const stored* const s = look(now); s != nullptr && s->is(t.who, t.attempt)) {
    return s->expires.value_or(std::numeric_limits<ns>::max());
  }
  const auto found = std::ranges::find_if(entries_.all(), [&](const entry& e) {
    return e.who == t.who && e.attempt == t.attempt && !e.is_flag && e.ends > now;
  });
  if (found == entries_.all().end()) return {};
  return found->ends;
}

bool model_master::has(const core::base& who, ns now) const noexcept {
  const stored* const s = look(now);
  return (s != nullptr && s->is(who)) || std::ranges::any_of(entries_.all(), [&](const entry& e) {
           return e.who == who && !e.is_flag && e.ends > now;
         });
}

// ---- a lock that several may hold ----

// The number goes with the last writer, or with the last of all.
void model_master::note_ends(ns now) noexcept {
  if (is_written_ && !entries_.has_writer(now)) {
    number_ = shown::none;
    is_written_ = false;
  }
  if (entries_.has_holders(now) || number_ == shown::none) return;
  number_ = now < lingers_until_ ? shown::unsure : shown::none;
}

model_reply model_master::run_entry(const model_call& c, ns now, bool out_of_memory,
                                    const quirks& q) {
  switch (c.what) {
    case core::verb::acquire:
    case core::verb::refill:
      return enter(c, now, out_of_memory, q);
    case core::verb::renew:
    case core::verb::raise:
      return renew_entry(c, now);
    default:
      return release_entry(c, now);
  }
}

model_reply model_master::enter(const model_call& c, ns now, bool out_of_memory, const quirks& q) {
  const bool handed = key_ && c.handed && key_->carries(*c.handed);
  if (key_ && key_->what == stored::kind::other_type) return {.said = answer::foreign};
  if (key_ && !handed) return refusal(now);
  key_.reset();
  entry mine = entry_of(c, now);
  const entry* const before = entries_.find(c.who, c.slot, now);
  if (before != nullptr) {
    if (before->attempt > c.attempt) {
      return {.said = answer::refused, .key_left = before->ends - now};
    }
    const bool same = before->attempt == c.attempt && !before->is_flag;
    if (same) mine.ends = std::max(mine.ends, before->ends);
  }
  const bool reads = c.mode == core::lock_mode::shared;
  const bool has_slot = c.slot != 0 && before != nullptr;
  const auto by = has_slot ? std::nullopt : entries_.against(mine, c.insists, now);
  const bool is_let_in =
      (reads && q.blind_reading) || (by && by->free != 0 && q.counts_permits &&
                                     entries_.all().size() < static_cast<std::size_t>(c.permits));
  if (by && !is_let_in) return refusal(*by);
  if (out_of_memory) return {.said = answer::error};
  model_reply r{.said = answer::yes, .changed = true, .took_over = handed};
  const bool is_inner = entries_.is_inner(mine, now);
  const bool shares = reads || is_inner;
  r.keeps_number = shares && number_ != shown::none;
  r.is_number_unsure = shares && number_ == shown::unsure;
  if (!shares) number_ = shown::none;
  const bool is_stale = reads && c.owner != 0 ? c.fence <= counter_ : c.fence < counter_;
  if (c.fenced && (c.fence == 0 || !is_stale)) number_ = shown::one;
  is_written_ = is_written_ || !(reads || c.mode == core::lock_mode::permit);
  entries_.put(mine);
  lingers_until_ = std::max(lingers_until_, now + c.ttl);
  return r;
}

model_reply model_master::renew_entry(const model_call& c, ns now) {
  if (key_ && key_->what != stored::kind::other_type) return {.said = answer::foreign};
  if (c.slot != 0) {
    const entry* const there = entries_.at(c.slot, now);
    if (there == nullptr) return {.said = answer::absent};
    if (there->who != c.who) return {.said = answer::foreign};
  }
  const entry* const before = entries_.find(c.who, c.slot, now);
  if (before == nullptr || before->is_flag) {
    return {.said = answer::absent, .is_unsure = key_.has_value()};
  }
  if (before->attempt != c.attempt) return {.said = answer::foreign};
  entry longer = *before;
  longer.ends = std::max(longer.ends, now + c.ttl);
  entries_.put(longer);
  lingers_until_ = std::max(lingers_until_, now + c.ttl);
  return {.said = answer::yes, .changed = true};
}

model_reply model_master::release_entry(const model_call& c, ns now) {
  const entry* const mine = entries_.find(c.who, 0, now);
  const bool is_flag = mine != nullptr && mine->is_flag;
  const bool ours = mine != nullptr && mine->attempt <= c.attempt;
  model_reply r{.said = answer::absent,
                .is_unsure = key_ || (mine == nullptr && now < lingers_until_)};
  if (ours && !is_flag) r = {.said = answer::yes, .changed = true};
  if (mine != nullptr && !ours) r.said = answer::foreign;
  if (ours) static_cast<void>(entries_.remove(c.who, c.attempt, now));
  if (c.queue != core::queueing::none) r.waiting = queue_.size();
  const bool calls = c.queue == core::queueing::free && r.waiting > 0;
  if (calls && !key_ && !keeps_out_first(c.listening, now, r)) {
    call(c, {}, false, now, r, slot_for_first(now));
  }
  return r;
}

}  // namespace redlock::sim
