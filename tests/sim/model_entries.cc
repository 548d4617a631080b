// The rules of exclusion (E), in words of their own.

#include "sim/model_entries.h"

#include <algorithm>
#include <iterator>
#include <limits>

namespace redlock::sim {
namespace {

constexpr ns flag_lasts = 500 * ms;

bool are_one(const entry& a, const entry& b) noexcept { return a.owner != 0 && a.owner == b.owner; }

// Each slot is a lock of its own.
bool is_same(const entry& a, const entry& b) noexcept { return a.who == b.who && a.slot == b.slot; }

}  // namespace

bool may_share(core::lock_mode a, owner_id of_a, core::lock_mode b, owner_id of_b) noexcept {
  const bool both_share = a == b && (a == core::lock_mode::shared || a == core::lock_mode::permit);
  return both_share || (of_a != 0 && of_a == of_b);
}

std::optional<model_entries::refusal> model_entries::against(const entry& e, bool insists, ns now) {
  std::erase_if(all_, [now](const entry& one) { return one.ends <= now; });
  const bool writes = e.mode == core::lock_mode::exclusive || e.mode == core::lock_mode::reentrant;
  const auto others = [&](bool flags, auto does) {
    std::vector<entry> some;
    std::ranges::copy_if(all_, std::back_inserter(some), [&](const entry& one) {
      return one.is_flag == flags && !is_same(one, e) && does(one);
    });
    return some;
  };
  const auto holds = [&](const entry& like) {
    return !others(false, [&like](const entry& one) { return are_one(one, like); }).empty();
  };
  ns until = 0;
  core::holder_id holder = 0;
  for (const entry& one : others(false, [&e](const entry& one) {
         return !may_share(one.mode, one.owner, e.mode, e.owner) || one.permits != e.permits;
       })) {
    if (one.ends > until) holder = core::holder_id_of(one.who, one.attempt);
    until = std::max(until, one.ends);
  }
  const auto is_strange = [&e](const entry& one) { return !are_one(one, e); };
  const bool minds_flags = until == 0 && !writes && !insists && !holds(e);
  if (minds_flags) {
    for (const entry& one : others(true, is_strange)) until = std::max(until, one.ends);
  }
  if (until == 0) return e.permits != 0 ? without_slot(e, now) : std::nullopt;
  const bool would_deadlock = holds(e) && std::ranges::any_of(others(true, is_strange), holds);
  if (writes && insists && !would_deadlock) {
    entry flag = e;
    flag.is_flag = true;
    flag.ends = now + flag_lasts;
    put(flag);
  }
  return refusal{until - now, would_deadlock, minds_flags, 0, holder};
}

// Only permits of the same semaphore are there.
std::optional<model_entries::refusal> model_entries::without_slot(const entry& e, ns now) const {
  const core::slot_set all = ~core::slot_set{0} >> (64 - e.permits);
  const core::slot_set free = all & ~taken(now);
  const bool is_full = free == 0;
  if (!is_full && (e.slot == 0 || (free & core::bit_of(e.slot)) != 0)) return {};
  ns until = std::numeric_limits<ns>::max();
  for (const entry& one : all_) {
    const bool counts = !one.is_flag && (is_full || one.slot == e.slot);
    if (counts) until = std::min(until, one.ends);
  }
  const entry* const there = at(e.slot, now);
  return refusal{.left = until - now,
                 .free = free,
                 .holder = there != nullptr ? core::holder_id_of(there->who, there->attempt) : 0};
}

const entry* model_entries::at(core::slot_id slot, ns now) const noexcept {
  const auto found = std::ranges::find_if(
      all_, [&](const entry& one) { return one.slot == slot && one.ends > now; });
  return found == all_.end() ? nullptr : &*found;
}

core::slot_set model_entries::taken(ns now) const noexcept {
  core::slot_set some = 0;
  for (const entry& one : all_) {
    if (one.slot != 0 && one.ends > now) some |= core::bit_of(one.slot);
  }
  return some;
}

bool model_entries::is_inner(const entry& e, ns now) const noexcept {
  return std::ranges::any_of(all_, [&](const entry& one) {
    return !one.is_flag && one.mode != core::lock_mode::shared && one.who != e.who &&
           one.ends > now && are_one(one, e);
  });
}

bool model_entries::has_writer(ns now) const noexcept {
  return std::ranges::any_of(all_, [now](const entry& one) {
    return one.ends > now && !one.is_flag && one.mode != core::lock_mode::shared && one.slot == 0;
  });
}

void model_entries::put(const entry& e) {
  const auto found = std::ranges::find_if(all_, [&](const entry& one) { return is_same(one, e); });
  if (found == all_.end()) {
    all_.push_back(e);
  } else {
    *found = e;
  }
}

std::vector<entry> model_entries::remove(const core::base& who, core::attempt_id up_to, ns now) {
  std::vector<entry> gone;
  std::erase_if(all_, [&](const entry& one) {
    const bool goes = one.who == who && one.attempt <= up_to;
    if (goes && one.ends > now) gone.push_back(one);
    return goes;
  });
  return gone;
}

const entry* model_entries::find(const core::base& who, core::slot_id slot, ns now) const noexcept {
  const auto found = std::ranges::find_if(
      all_, [&](const entry& one) { return one.who == who && one.slot == slot; });
  return found == all_.end() || found->ends <= now ? nullptr : &*found;
}

bool model_entries::has_holders(ns now) const noexcept {
  return std::ranges::any_of(all_,
                             [now](const entry& one) { return !one.is_flag && one.ends > now; });
}

bool model_entries::has_flags(ns now) const noexcept {
  return std::ranges::any_of(all_,
                             [now](const entry& one) { return one.is_flag && one.ends > now; });
}

}  // namespace redlock::sim
