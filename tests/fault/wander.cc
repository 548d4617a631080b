#include "wander.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <string>
#include <thread>
#include <utility>

#include "support/eventually.h"
#include "testimony.h"

namespace redlock::fault {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t ttl_least_ms = 500;
constexpr retry_policy policies[] = {retry_policy::fixed, retry_policy::exponential,
                                     retry_policy::hybrid, retry_policy::spin,
                                     retry_policy::adaptive};
constexpr std::uint32_t common_owner = pages_max + 1;  // of all clients

grant_kind kind_of(std::size_t resources, bool reads, const lock_options& o) {
  if (resources > 1) return grant_kind::set;
  if (reads) return grant_kind::reader;
  if (o.permits > 0) return grant_kind::permit;
  return o.owner.empty() ? grant_kind::plain : grant_kind::owner;
}

}  // namespace

wanderer::wanderer(const client_plan& plan, book& shared)
    : plan_(plan),
      shared_(shared),
      page_(shared.pages[plan.page]),
      random_(plan.seed),
      options_(plan.options()),
      locks_(std::make_unique<lock_manager>(options_)),
      child_(page_, options_) {}

void wanderer::run() {
  while (now() != phase::end) {
    round();
    if (plan_.rounds_per_manager == 0 || random_.number(1, plan_.rounds_per_manager) > 1) continue;
    close_manager();
    locks_ = std::make_unique<lock_manager>(options_);
  }
  close_manager();
  child_.await_end();
}

// One, or sometimes several: sets that overlap, in any order.
wanderer::numbers wanderer::draw_resources() {
  numbers all;
  do {
    const auto one = static_cast<std::uint32_t>(random_.number(0, plan_.resources - 1));
    if (std::ranges::find(all, one) == all.end()) all.push_back(one);
  } while (all.size() < plan_.resources && random_.chance(25));
  return all;
}

// Returns 0 for no owner. Processes with one owner may get different fences, which write() would
// report, so they share an owner only on unfenced locks.
std::uint32_t wanderer::draw_owner(bool fenced) {
  if (!random_.chance(35)) return 0;
  return !fenced && random_.chance(60) ? common_owner : static_cast<std::uint32_t>(plan_.page + 1);
}

void wanderer::count_grant(grant_kind kind) {
  ++page_.grants;
  ++page_.grants_by_kind[static_cast<std::size_t>(kind)];
}

void wanderer::round() {
  const numbers resources = draw_resources();
  std::vector<std::string> names;
  for (const std::uint32_t one : resources) names.push_back(resource_name(one));
  lock_options o;
  o.ttl = random_.milliseconds(ttl_least_ms, plan_.max_ttl_ms);
  o.wait = random_.chance(30) ? 0ms : random_.milliseconds(1, 500);
  o.policy = policies[random_.index(std::size(policies))];
  o.stop_margin = random_.chance(50) ? 0ms : random_.milliseconds(1, ttl_least_ms / 4);
  o.renewal = random_.chance(70) ? renewal::automatic() : renewal::manual();
  o.fenced = std::ranges::any_of(resources, [](std::uint32_t one) { return one % 2 == 1; });
  const bool reads = names.size() == 1 && random_.chance(plan_.readers);
  const std::uint32_t owner = names.size() == 1 ? draw_owner(o.fenced) : 0;
  const std::string owner_name = std::to_string(owner);
  if (owner != 0) o.owner = owner_name;
  const bool is_simple = names.size() == 1 && !reads && !o.fenced && o.owner.empty();
  if (is_simple && random_.chance(plan_.permit_seekers)) o.permits = random_.chance(80) ? 3 : 2;
  const std::uint32_t most = reads ? any_number : std::max(o.permits, 1U);
  // First contact comes on top of the wait, and one node time-out where there is no wait. Several
  // are renewed once more when the last is granted.
  const nanoseconds limit =
      options_.connect_timeout + o.wait + options_.node_timeout * (names.size() > 1 ? 3 : 1);
  result<lease> held = watched(page_, call::acquire, limit, [&] {
    return reads ? locks_->acquire_shared(names[0], o) : locks_->acquire(names, o);
  });
  if (held) {
    count_grant(kind_of(names.size(), reads, o));
    if (held->has_fence() && most == 1) ++page_.fenced_grants;
    if (!o.owner.empty()) enter_again(*held, names[0], o);
    if (reads && owner != 0 && random_.chance(60)) upgrade(*held, resources[0], o, owner);
    hold(std::move(*held), resources, std::chrono::duration_cast<milliseconds>(o.ttl), most, owner);
  } else if (held.error().code() == errc::invalid_argument) {
    detail::broken(held.error().message().c_str());
  } else {
    std::this_thread::sleep_for(random_.milliseconds(1, 30));  // of other work
  }
}

// As a function does that needs the lock, and is called by one that has it.
void wanderer::enter_again(const lease& held, const std::string& resource, const lock_options& o) {
  const result<lease> inner = locks_->acquire_shared(resource, o);
  const bool same = inner && inner->token() == held.token() &&
                    (!held.has_fence() || inner->fence() == held.fence());
  const bool ended = !inner && (inner.error().code() == errc::lost ||
                                inner.error().code() == errc::too_slow || !held.held());
  if (!same && !ended) detail::broken("an owner cannot enter its own lock");
}

// The read lease must keep other writers out before, during and after the upgrade.
void wanderer::upgrade(const lease& read, std::uint32_t resource, const lock_options& o,
                       std::uint32_t owner) {
  testimony seen(page_, resource, any_number, owner);
  seen.look(read);
  const nanoseconds limit = options_.connect_timeout + o.wait + options_.node_timeout;
  result<lease> held = watched(page_, call::acquire, limit,
                               [&] { return locks_->acquire(resource_name(resource), o); });
  seen.look(read);
  if (!held) return;
  count_grant(grant_kind::upgrade);
  hold(std::move(*held), {resource}, std::chrono::duration_cast<milliseconds>(o.ttl), 1, owner);
  seen.look(read);
}

void wanderer::hold(lease held, const numbers& resources, milliseconds ttl, std::uint32_t most,
                    std::uint32_t owner) {
  std::deque<testimony> seen;
  for (const std::uint32_t one : resources) seen.emplace_back(page_, one, most, owner);
  const auto look = [&] {
    return std::ranges::count_if(seen, [&](testimony& t) { return t.look(held); }) > 0;
  };
  if (most == 1 && !write(held, resources) && held.held()) {
    detail::broken("a grant with a lower fencing number than one before");
  }
  // In the calm, everybody is to have a turn.
  const bool briefly = now() == phase::calm || random_.chance(60);
  const auto enough = random_.milliseconds(0, briefly ? 50 : ttl.count() * 3 / 2);
  const auto end = clock::now() + enough;
  const bool renews = random_.chance(30);
  while (clock::now() < end && now() != phase::end) {
    if (!look()) {
      ++page_.losses;
      expect_signal(held);
      if (random_.chance(70)) keep_lost(seen.front().valid_until());
      std::this_thread::sleep_for(random_.milliseconds(0, 500));  // others have it by then
      if (most == 1 && !write(held, resources)) ++page_.late_writes;
      return;
    }
    child_.fork_if_told(held, locks_, resources[0]);
    if (renews && random_.chance(1)) {
      static_cast<void>(
          watched(page_, call::renew, options_.node_timeout, [&] { return held.renew(); }));
    }
    std::this_thread::sleep_for(1ms);  // of work that the lock protects
  }
  look();
  seen.clear();  // the claim to valid_until ends before the lease does
  give_back(std::move(held), resources, {.ttl = ttl});
}

// To all that the lock protects. False if somebody with a greater number has.
bool wanderer::write(const lease& held, const numbers& resources) {
  if (!held.has_fence()) return true;
  return std::ranges::all_of(resources, [&](std::uint32_t one) {
    std::atomic<std::uint64_t>& greatest = shared_.stores[one];
    std::uint64_t found = greatest;
    while (found <= held.fence()) {
      if (greatest.compare_exchange_weak(found, held.fence())) return true;
    }
    return false;
  });
}

void wanderer::give_back(lease held, const numbers& resources, const lock_options& o) {
  const std::int64_t how = random_.number(1, 10);
  if (how == 1) return;  // the destructor does it
  if (how == 2) {
    held.release_async().then([](result<void>) noexcept {});
    return;
  }
  if (how == 3 && resources.size() == 1) {
    const result<std::string> token = held.detach();
    if (!token) return;
    result<lease> again =
        watched(page_, call::adopt, options_.connect_timeout + options_.node_timeout,
                [&] { return locks_->adopt(resource_name(resources[0]), *token, o); });
    if (!again) return;  // its keys end by their ttl
    testimony seen(page_, resources[0]);
    seen.look(*again);
    seen.look(*again);
    held = std::move(*again);
  }
  static_cast<void>(
      watched(page_, call::release, options_.node_timeout, [&] { return held.release(); }));
}

// As work does that is slow to stop. No rival may get the lock meanwhile.
void wanderer::keep_lost(clock::time_point valid_until) {
  if (clock::now() >= valid_until) return;
  std::this_thread::sleep_until(valid_until);
  ++page_.kept_losses;
}

// A lease that is no longer held has said so, or is about to.
void wanderer::expect_signal(const lease& lost) {
  const std::stop_token stop = lost.stop_token();
  if (!live::eventually([&] { return stop.stop_requested(); })) {
    detail::broken("a lease was lost without a signal");
  }
  if (lost.held()) detail::broken("a lost lease is held again");
}

// The destructor waits for the releases, one node time-out at most.
void wanderer::close_manager() {
  watched(page_, call::close, options_.node_timeout, [&] {
    locks_.reset();
    return true;
  });
}

}  // namespace redlock::fault
