// Makes random calls, with random pauses between them.

#include "sim/user.h"

#include <algorithm>

namespace redlock::sim {

user::user(run_state& run, machine& host, workload& work, invariant_checker& checker,
           valid_until_checker& holders)
    : run_(run), host_(host), work_(work), checker_(checker), holders_(holders) {
  const ns connected = run.profile.fresh == 0 ? 4 * run.profile.delay_max() : 0;
  host.at(connected + 1 + run.random.upto(run.profile.spread_us * us), [this] { begin(); });
}

void user::check() {
  if (!lease_ || !host_.is_running()) return;
  checker_.check_lease(host_, *lease_, kind_);
  holders_.on_look(*lease_);
}

template <class T>
void user::call(public_call asked, operation<T> op) {
  ++calls_;
  std::move(op).then([this, &begun = work_.contract.begin(std::move(asked))](const result<T>& r) {
    work_.contract.end(begun, r);
    --calls_;
  });
}

void user::begin() {
  const bool is_persistent = run_.profile.persistent != 0;
  is_done_ = (is_persistent ? is_last_ : work_.locks_left == 0) || run_.is_over;
  if (is_done_) return;
  --work_.locks_left;
  is_last_ = is_persistent && run_.is_calm;
  kind_ = {};
  cancel_ = {};
  lock_options o = work_.options;
  o.stop = cancel_.get_token();
  if (is_last_) {
    o.give_up_after = wait_forever;
  } else if (run_.random.of_1000(run_.profile.time_limits)) {
    o.give_up_after = nanoseconds{
        run_.random.upto(10 * run_.profile.node_timeout_ms * ms >> run_.random.upto(8))};
  }
  auto& [detached, released] = work_.tokens;
  const auto stale = std::ranges::find_if(
      released, [this](const std::string& token) { return checker_.may_come_back(token); });
  if (is_last_) {
    o.wait = wait_forever;
    acquire(o);
  } else if (!detached.empty() && run_.random.of_1000(600)) {
    // Sometimes adopt the token in a new manager, as the `redlock` command does.
    if (run_.random.of_1000(300)) work_.restart();
    take_over(detached.back(), o);
    detached.pop_back();
  } else if (stale != released.end() && run_.random.of_1000(300)) {
    adopt(*stale, o, true);
    released.erase(stale);
  } else {
    if (work_.is_short_lived) work_.restart();
    acquire(o);
  }
  host_.at(run_.now() + draw_pause(2 * run_.profile.hold_ms * ms), [this] { act(); });
}

// Draws a pause of up to `longest`. A persistent user's pauses are short once the faults have
// stopped.
ns user::draw_pause(ns longest) {
  const ns pause = run_.random.upto(longest);
  if (run_.profile.persistent == 0) return pause;
  const ns afterwards = (run_.profile.is_covered() ? 500 : 10) * ms;
  return std::min(pause, std::max(run_.profile.chaos_ms * ms - run_.now(), afterwards));
}

// `is_stale` is true if the token was released. If the adoption of such a token fails, a user tries
// the token again later.
void user::adopt(const std::string& token, lock_options o, bool is_stale) {
  o.fenced = false;
  o.ttl = std::min<nanoseconds>(o.ttl, work_.max_ttl);
  await({.kind = call_kind::adopt, .options = o, .token = token},
        work_.locks().adopt_async(lock_keys[0], token, o), is_stale);
}

void user::take_over(const std::string& token, const lock_options& o) {
  if (run_.random.of_1000(600)) return adopt(token, o, false);
  call({.kind = call_kind::release_token}, work_.locks().release_async(lock_keys[0], token));
  note_release(token);
  // Sometimes close the manager soon afterwards, as the `redlock` command does when it exits. The
  // release is then never resent to a node that was unreachable.
  if (run_.random.of_1000(run_.profile.stale_tokens)) {
    host_.at(run_.now() + 10 * run_.profile.delay_max(), [this] {
      if (!run_.is_over) work_.restart();
    });
  }
}

void user::note_release(const std::string& token) {
  if (run_.random.of_1000(run_.profile.stale_tokens)) work_.tokens.released.push_back(token);
}

void user::acquire(lock_options o) {
  const fault_profile& p = run_.profile;
  chance& random = run_.random;
  o.ttl = std::min<nanoseconds>(o.ttl, work_.max_ttl);
  if (random.of_1000(p.short_waits)) o.wait = nanoseconds{random.upto(5 * p.node_timeout_ms * ms)};
  if (random.of_1000(p.sets))
    return await({.is_set = true, .options = o},
                 work_.locks().acquire_async({lock_keys[1], lock_keys[0]}, o));
  const std::string_view key = lock_keys.at(p.sets != 0 && random.of_1000(400) ? 1 : 0);
  if (random.of_1000(p.permit_claims)) {
    // A few acquires disagree with the others about the semaphore's total number of permits.
    const bool disagrees = random.of_1000(50) && p.permits < 64 && p.script_us == 0;
    const knob_value permits = std::max<knob_value>(p.permits, 1) + (disagrees ? 1 : 0);
    kind_ = {core::lock_mode::permit, static_cast<core::permit_id>(permits)};
    o.fenced = false;
  } else {
    if (random.of_1000(p.owners))
      kind_ = {core::lock_mode::reentrant, 0, random.of_1000(500) ? "x" : "y"};
    if (!kind_.owner.empty() && p.contended != 0) kind_.owner += std::to_string(random.upto(30));
    if (!kind_.owner.empty() && random.of_1000(p.new_owners))
      kind_.owner += std::to_string(random.next());
    if (random.of_1000(p.readers)) kind_.mode = core::lock_mode::shared;
  }
  o.permits = kind_.permits;
  const public_call asked{
      .key = index_of_key(key), .has_owner = !kind_.owner.empty(), .options = o};
  o.owner = kind_.owner;
  await(asked, kind_.mode == core::lock_mode::shared ? work_.locks().acquire_shared_async(key, o)
                                                     : work_.locks().acquire_async(key, o));
}

void user::await(public_call asked, operation<lease> op, bool is_stale) {
  is_waiting_ = true;
  max_ttl_ = work_.max_ttl;
  // An acquire with an owner may re-enter an earlier lease, and then shares that lease's expiry. So
  // only acquires without an owner must get a full TTL.
  if (!asked.has_owner)
    asked.lasts_until = host_.local_time() + work_.contract.validity_of(asked.options.ttl);
  public_call& begun = work_.contract.begin(std::move(asked));
  std::move(op).then([this, &begun, is_stale](result<lease> r) {
    work_.contract.end(begun, r);
    is_waiting_ = false;
    if (!r && is_stale) work_.tokens.released.push_back(begun.token);
    if (!r && run_.profile.checks_recovery()) is_last_ = false;
    if (!r.has_value()) return;
    acquired_by_ = &begun;
    rounds_since_.clear();
    lease_ = std::move(*r);
    holders_.on_grant(host_, begun.manager, *lease_, kind_);
    if (lease_->resources().size() > 1) run_.seen.saw(sharing::sets);
    // If the user has asked for the stop token, the library handles a loss differently: it signals
    // the token first, and only then releases the keys (N5). So test leases with and without a stop
    // token.
    if (run_.random.of_1000(700)) static_cast<void>(lease_->stop_token());
  });
}

void user::act() {
  if (run_.is_over) return;
  const fault_profile& p = run_.profile;
  if (run_.random.of_1000(20))
    call({.kind = call_kind::inspect}, work_.locks().inspect_async(lock_keys[0]));
  // Some worlds can grant nothing, for example because a round trip outlasts the validity. So a
  // user finally cancels its acquire, to let the world end.
  const bool is_late = run_.now() > p.recovers_by() + 5'000 * ms;
  const knob_value cancels = p.wait_ms < 0 ? p.cancels / 3 : p.cancels;
  if (is_waiting_ && (is_late || (!is_last_ && run_.random.of_1000(cancels))))
    cancel_.request_stop();
  if (lease_) use_lease();
  if (is_waiting_ || lease_) {
    host_.at(run_.now() + ms + draw_pause(p.hold_ms * ms), [this] { act(); });
  } else {
    host_.at(run_.now() + run_.random.upto(p.contended != 0 ? us : 30 * ms), [this] { begin(); });
  }
}

public_call user::about_lease(call_kind kind) const {
  return {.kind = kind,
          .key = acquired_by_->key,
          .is_set = acquired_by_->is_set,
          .has_owner = acquired_by_->has_owner,
          .options = acquired_by_->options,
          .token = std::string(lease_->token())};
}

void user::renew(std::optional<nanoseconds> ttl) {
  public_call asked = about_lease(call_kind::renew);
  const lock_options& o = acquired_by_->options;
  const nanoseconds length = std::chrono::ceil<core::milliseconds>(ttl.value_or(o.ttl));
  asked.is_invalid = ttl && (asked.is_set || kind_.mode != core::lock_mode::exclusive);
  // Predict the renewal's expiry only if this user starts all of the lease's renewals. Automatic
  // renewals, sets and other leases of the same owner start rounds that this user does not see.
  if (o.renewal.is_manual() && !asked.has_owner && !asked.is_set) {
    const auto local_at = [this](real t) {
      return clock::time_point{nanoseconds{host_.clock.at(t)}};
    };
    clock::time_point end =
        local_at(rounds_since_.try_emplace(length, run_.now()).first->second) + length;
    if (o.max_hold.count() != 0) end = std::min(end, local_at(acquired_by_->start) + o.max_hold);
    asked.lasts_until = end - length + work_.contract.validity_of(length);
  }
  ++calls_;
  public_call& begun = work_.contract.begin(std::move(asked));
  operation<void> op = ttl ? lease_->renew_async(*ttl) : lease_->renew_async();
  std::move(op).then([this, &begun, length, of = acquired_by_](const result<void>& r) {
    const lease* const held = lease_ && of == acquired_by_ ? &*lease_ : nullptr;
    work_.contract.end(begun, r, held);
    if (r && held != nullptr) rounds_since_[length] = begun.start;
    --calls_;
  });
}

void user::use_lease() {
  chance& random = run_.random;
  if (lease_->held() && random.of_1000(300)) {
    if (run_.profile.renews != 0 || random.of_1000(500)) return renew({});
    const ns longest = nanoseconds{max_ttl_}.count();
    if (random.of_1000(300)) renew({});
    renew(nanoseconds{random.of_1000(500) ? longest : 1 + random.upto(longest - 1)});
    if (random.of_1000(300)) renew({});
    return;
  }
  // A persistent user must be done in time, so it keeps no lease for long after the faults.
  const fault_profile& p = run_.profile;
  const bool is_overdue = p.persistent != 0 && run_.now() > p.recovers_by() - 5'000 * ms;
  if (random.of_1000(lease_->held() ? 300 : p.keeps_lost) && !is_overdue) return;
  holders_.on_let_go(*lease_);
  // Once the faults of a covered world have stopped, users no longer leave their keys behind. Each
  // such key would delay the remaining users by a TTL, and the world would not recover in time.
  const bool may_leave_keys = !run_.profile.is_covered() || !run_.is_calm;
  if (may_leave_keys && lease_->resource() == lock_keys[0] &&
      random.of_1000(run_.profile.hand_over)) {
    if (random.of_1000(200)) {
      // In a covered world, the keys must expire in time for fault_profile::recovers_by().
      const knob_value ttls = run_.profile.is_covered() ? 1 : 3;
      const nanoseconds delay{ms + random.upto(ttls * run_.profile.ttl_ms * ms)};
      public_call asked = about_lease(call_kind::release_after);
      asked.is_invalid = asked.is_set || kind_.mode != core::lock_mode::exclusive ||
                         delay > std::chrono::days{365};
      asked.lasts_until = host_.local_time() + work_.contract.validity_of(delay);
      call(asked, lease_->release_after_async(delay));
    } else if (auto token = lease_->detach()) {
      work_.tokens.detached.push_back(*token);
    }
  } else if (random.of_1000(700)) {
    if (kind_.mode == core::lock_mode::exclusive) note_release(std::string(lease_->token()));
    call(about_lease(call_kind::release), lease_->release_async());
  }
  lease_.reset();
}

}  // namespace redlock::sim
