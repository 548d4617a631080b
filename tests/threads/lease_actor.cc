// Acquires a lease of any type, and ends it in several ways at once. The calls aim at the moments
// at which the library acts on the lease itself: its stop margin, its loss, and the manager's end.

#include <functional>
#include <optional>
#include <vector>

#include "actors.h"
#include "calls.h"
#include "support/eventually.h"
#include "wire_checker.h"

namespace redlock::threads {
namespace {

// Returns the token of each resource. Only the nodes know those of a set's later resources.
std::vector<std::string> tokens_of(const lease& held, const trial& r) {
  const live::masters& nodes = r.nodes();
  const without_pauses quiet;
  std::vector<std::string> tokens = {std::string(held.token())};
  if (r.has_outage()) return tokens;
  for (const std::string& resource : held.resources().subspan(1)) {
    const std::string key = live::key_of(resource);
    std::string token = nodes.get(0, key);
    if (nodes.count(key, token) > nodes.size() / 2 && held.held())
      tokens.push_back(std::move(token));
  }
  return tokens;
}

// The library stops waiting for a lost lease's stop signal a TTL after its validity. A closing
// manager does so after half of its node timeout, which is short in an outage.
clock::time_point signal_overdue_at(const lease& held, nanoseconds ttl, const trial& r) {
  const clock::time_point end = held.expires_at();
  return end == clock::time_point{} || r.has_outage() ? clock::time_point{} : end + ttl;
}

class lease_user {
 public:
  lease_user(trial& r, lease held, const lock_options& o, bool is_contended)
      : trial_(r),
        lease_(std::move(held)),
        resource_(lease_.resource()),
        is_short_(o.ttl < long_ttl),
        is_contended_(is_contended),
        watch_(lease_, tokens_of(lease_, r), signal_overdue_at(lease_, o.ttl, r)) {
    if (is_short_) {
      moment_ += lease_.remaining() - (one_in(2) ? o.stop_margin : 0ms);
    } else if (r.ends_at() - moment_ < 150ms && one_in(2)) {
      moment_ = r.ends_at();
    }
  }

  void run() {
    if (!one_in(4)) watch_.listen();
    std::optional<std::stop_callback<std::function<void()>>> callback;
    std::future<result<void>> stopped;
    const bool outlasts = moment_ == trial_.ends_at() && one_in(2);
    // The newest stop callback runs first, so stopped_async() may have to wait for the other one.
    if (one_in(4)) callback.emplace(watch_.listen(), [this] { on_stop(); });
    if (one_in(outlasts ? 1 : 3))
      stopped = start(trial_, "stopped_async()", lease_.stopped_async());
    if (!callback && one_in(2)) callback.emplace(watch_.listen(), [this] { on_stop(); });
    if (outlasts) {
      outlast_the_manager();
    } else {
      std::jthread second;
      if (one_in(2)) second = in_a_thread([this] { make_calls(); });
      one_in(4) ? sleep_until_about(moment_) : make_calls();
    }
    {
      const open_call call("~lease");
      callback.reset();
      if (is_short_ && one_in(4)) notice_the_expiry();
      const std::optional<failure> why = lease_.held() ? std::nullopt : lease_.why();
      if (why && why->code() == errc::lost) expect_event(event_kind::lost);
      watch_.before_destruction();
      lease_ = lease();
    }
    if (stopped.valid()) {
      const open_call call("stopped_async()");
      if (stopped.get()) violated("stopped_async() succeeds");
    }
    if (one_in(4)) expect_the_keys_to_go();
  }

 private:
  // The replies to a renewal may be on their way when the manager closes.
  void outlast_the_manager() {
    const open_call call("a lease that waits for the manager's end");
    const bool renews = one_in(2);
    while (!lease_.why()) renews ? renew() : nap(2ms);
    nap(50ms);
  }

  // The holder may see the expiry before the loop does.
  void notice_the_expiry() const {
    const clock::time_point end = lease_.expires_at();
    if (end == clock::time_point{}) return;
    std::this_thread::sleep_for(end - clock::now() - 300us);
    while (clock::now() < end) {
    }
  }

  void expect_event(event_kind kind) const {
    if (!is_contended_) trial_.ledger().expect_end(resource_, kind);
  }

  void on_stop() {
    if (++stop_callbacks_ > 1) violated("a stop callback runs twice");
    if (!lease_.why()) violated("why() is empty at the stop signal");
    if (one_in(6)) {
      const open_call call("release() in a stop callback");
      count_end(lease_.release());
    } else if (one_in(2)) {
      nap(trial_.is_ending() ? 120ms : 4ms);  // The manager's shutdown may overtake it.
    }
  }

  void make_calls() {
    if (!one_in(3)) sleep_until_about(moment_);
    for (int left = 1 + below(3); left > 0; --left) {
      switch (below(12)) {
        case 0:
        case 1:
        case 2:
          release();
          break;
        case 3:
          release_after();
          break;
        case 4:
          detach();
          break;
        case 5:
        case 6:
          renew();
          break;
        case 7:
          watch_.listen();
          if (!lease_.held() && !lease_.why()) violated("why() is empty after the end");
          break;
        default:
          lose_the_keys();
          if (!one_in(4)) release();
      }
    }
  }

  void release() {
    const result<void> released = finish(trial_, "release()", lease_.release_async());
    expect("release()", released);
    count_end(released);
    if (lease_.held()) violated("a lease is held after release()");
  }

  void release_after() {
    const result<void> released =
        finish(trial_, "release_after()", lease_.release_after_async(9ms));
    if (!released && released.error().code() == errc::invalid_argument) return;
    leave_the_keys();
    expect("release_after()", released, /*needs_keys=*/true);
    count_end(released);
  }

  void detach() {
    const open_call call("detach()");
    const result<std::string> token = lease_.detach();
    count_end(token);
    if (!token) return;
    leave_the_keys();
    watch_.on_detached();
  }

  void renew() {
    expect("renew()", finish(trial_, "renew()", lease_.renew_async()), /*needs_keys=*/true);
  }

  // A quorum forgets the key, and a renewal finds that out.
  void lose_the_keys() {
    if (is_contended_ || trial_.has_outage() || lease_.why()) return;
    has_lost_keys_ = true;
    {
      const without_pauses quiet;
      live::masters& nodes = trial_.nodes();
      for (std::size_t i = 0; i <= nodes.size() / 2; ++i) nodes.del(i, live::key_of(resource_));
    }
    renew();
  }

  void leave_the_keys() {
    keeps_keys_ = true;
    trial_.excuse_leftover(resource_);
  }

  template <class T>
  void count_end(const result<T>& ended) {
    if (!ended) return;
    if (++successful_ends_ > 1) violated("two calls end one lease with success");
    expect_event(event_kind::released);
  }

  // Only a short TTL makes a call time out. A missing key can also cost the quorum of a renewal.
  void expect(std::string_view call, const result<void>& r, bool needs_keys = false) const {
    if (is_short_) {
      trial_.expect(call, r, {errc::not_held, errc::lost, errc::too_slow, errc::no_quorum});
    } else if (has_lost_keys_ && needs_keys) {
      trial_.expect(call, r, {errc::not_held, errc::lost, errc::no_quorum});
    } else if (has_lost_keys_) {
      trial_.expect(call, r, {errc::not_held, errc::lost});
    } else {
      trial_.expect(call, r, {errc::not_held});
    }
  }

  // The manager's end would hide a release that is missing before it.
  void expect_the_keys_to_go() const {
    if (is_short_ || is_contended_ || keeps_keys_ || trial_.has_outage()) return;
    const without_pauses quiet;
    if (!live::eventually([this] { return trial_.nodes().count(live::key_of(resource_)) == 0; })) {
      violated("the key of " + resource_ + " outlasts its lease");
    }
  }

  trial& trial_;
  lease lease_;
  const std::string resource_;
  const bool is_short_;
  const bool is_contended_;
  watched_lease watch_;
  clock::time_point moment_ = clock::now();
  std::atomic<bool> has_lost_keys_ = false;
  std::atomic<bool> keeps_keys_ = false;
  std::atomic<int> successful_ends_ = 0;
  std::atomic<int> stop_callbacks_ = 0;
};

}  // namespace

void use_a_lease(trial& r, std::shared_ptr<lock_manager> locks) {
  enum type : int { plain, fenced, owned, permit, shared, set, types };
  const bool is_contended = one_in(4);
  const bool is_short = r.has_short_leases() && (is_contended || one_in(2));
  std::string resource = r.new_resource(!is_short);
  if (is_contended) resource = is_short ? "short/contended" : "long/contended";
  const int type = one_in(3) ? (is_contended ? owned : plain) : below(types);

  lock_options o{.ttl = long_ttl, .wait = up_to(60ms)};
  if (is_short) o.ttl = 40ms + 1ms * below(40);
  if (is_short && one_in(2)) o.stop_margin = 1ms + 1ms * below(10);
  if (!one_in(5)) o.renewal = renewal::manual();
  o.fenced = type == fenced;
  if (type == owned) o.owner = "owner";
  if (type == permit) o.permits = 2;
  std::stop_source cancel;
  if (one_in(4)) o.stop = cancel.get_token();
  if (one_in(4)) o.give_up_after = up_to(one_in(2) ? 1ms : 20ms);

  const std::vector<std::string> both = {resource, resource + "+"};
  operation<lease> op = type == shared ? locks->acquire_shared_async(resource, o)
                        : type == set  ? locks->acquire_async(both, o)
                                       : locks->acquire_async(resource, o);
  locks.reset();
  std::jthread canceller;
  if (o.stop.stop_possible()) {
    canceller = in_a_thread([&] {
      nap(8ms);
      cancel.request_stop();
    });
  }
  if (one_in(15)) return static_cast<void>(std::move(op).future());  // nobody takes the lease

  result<lease> granted = finish(r, "acquire()", std::move(op));
  if (is_short || is_contended) {
    // Leases of one owner share their options and their loss.
    r.expect("acquire()", granted,
             {errc::cancelled, errc::held_by_other, errc::too_slow, errc::no_quorum, errc::lost,
              errc::invalid_argument});
  } else if (o.give_up_after != wait_forever) {
    r.expect("acquire()", granted, {errc::cancelled, errc::too_slow, errc::no_quorum});
  } else {
    r.expect("acquire()", granted, {errc::cancelled});
  }
  if (granted.has_value()) lease_user(r, *std::move(granted), o, is_contended).run();
}

}  // namespace redlock::threads
