// Changes the owners by failover or migration, and spreads each change to the servers.

#include "sim/owners/replicated_set.h"

#include <algorithm>
#include <set>

#include "protocol/stored_format.h"

namespace redlock::sim {
namespace {

// The promise assumes that a server that has lost a voter does not get it back within this time.
constexpr ns return_delay = 1'000 * ms;

}  // namespace

replicated_set::replicated_set(run_state& run, server_list& servers, std::size_t votes,
                               core::node_id first_vote, const server::script_observer& on_script)
    : run_(run), votes_(votes) {
  // A cluster starts with one extra shard that has no slots.
  const auto used = static_cast<std::size_t>(is_cluster() ? run.profile.shards : 1);
  const std::size_t shards = used + (is_cluster() ? 1 : 0);
  const auto sentinels = static_cast<std::size_t>(is_cluster() ? 0 : run.profile.sentinels);
  for (std::size_t i = 0; i < 2 * shards + sentinels; ++i) {
    server& s = servers.emplace_back(run, servers.size(), on_script);
    s.join_deployment(first_vote, names_of_keys());
    s.intercept = [this, i](testing::command_words words) { return answer(i, words); };
    members_.push_back({s});
  }
  configuration first;
  for (std::size_t shard = 0; shard < shards; ++shard) {
    first.masters.push_back({0, shard + 1});
  }
  for (std::size_t slot = 0; slot < slots_.size(); ++slot) {
    first.shard_of.at(slot) = slots_[slot].number * used / 16384;
  }
  history_.push_back(first);
  lagging_.resize(shards);
  for (std::size_t i = 0; i < members_.size(); ++i) learn(i, 0);
  if (is_cluster()) return;
  std::vector<const server*> hosts;
  for (std::size_t i = 2; i < members_.size(); ++i) hosts.push_back(&members_[i].host);
  sentinels_.emplace(run, std::array<const server*, 2>{&members_[0].host, &members_[1].host}, hosts,
                     first.masters[0].epoch);
}

endpoint replicated_set::as_endpoint() const {
  endpoint e;
  e.topology = is_cluster() ? topology::cluster : topology::sentinel;
  e.votes = votes_;
  if (!is_cluster()) e.master_name = "locks";
  for (std::size_t i = is_cluster() ? 0 : 2; i < (is_cluster() ? 3 : members_.size()); ++i) {
    e.more_addresses.push_back({std::to_string(members_[i].host.id) + ".invalid", 1});
  }
  e.host = e.more_addresses.front().host;
  // With the knob `twins`, the first witness is listed twice, under two ports.
  e.port = run_.profile.twins != 0 ? 2 : 1;
  if (run_.profile.twins == 0) e.more_addresses.erase(e.more_addresses.begin());
  return e;
}

endpoint replicated_set::behind_one_name(machine& client) const {
  endpoint e = as_endpoint();
  e.host = "service." + e.host;
  e.more_addresses.clear();
  std::vector<std::string>& hosts = client.names[e.host];
  hosts.clear();
  for (std::size_t i = 2; i < members_.size(); ++i) {
    hosts.push_back(endpoint_of(members_[i].host.id, 0).host);
  }
  std::iter_swap(hosts.begin(), hosts.begin() + run_.random.upto(std::ssize(hosts) - 1));
  if (run_.random.of_1000(500)) hosts.resize(1);
  return e;
}

std::size_t replicated_set::slot_of(std::size_t key, std::size_t position) const {
  const std::size_t lane = core::lane_of(lock_keys.at(key));
  return lane * core::slots_per_lane + (votes_ == 1 ? lane % core::slots_per_lane : position);
}

key_names replicated_set::names_of_keys() const {
  key_names names;
  for (std::size_t key = 0; key < lock_keys.size(); ++key) {
    if (!is_cluster()) names.at(key).emplace_back(lock_keys.at(key));
    for (std::size_t position = 0; position < votes_; ++position) {
      names.at(key).emplace_back(slots_[slot_of(key, position)].tag).append(lock_keys.at(key));
    }
  }
  return names;
}

std::size_t replicated_set::draw_slot() {
  return slot_of(0, static_cast<std::size_t>(run_.random.upto(core::slots_per_lane - 1)));
}

std::size_t replicated_set::shard_of(std::size_t key, core::node_id vote) const {
  return history_.back().shard_of.at(slot_of(key, vote - members_.front().host.first_vote()));
}

std::size_t replicated_set::shard_near(const server& s) {
  const bool is_master = std::ranges::count(masters_with_slots(history_.back()), index_of(s)) > 0;
  return is_master ? index_of(s) / 2 : history_.back().shard_of.at(draw_slot());
}

bool replicated_set::is_settled() const {
  if (sentinels_ && sentinels_->agreed_since() > run_.now() - window()) return false;
  return run_.now() >= settles_at_ && std::ranges::all_of(members_, [this](const member& m) {
           return m.view + 1 == history_.size();
         });
}

bool replicated_set::is_ready_for_change() const {
  if (migrating_ || (sentinels_ && !sentinels_->may_begin_failover())) return false;
  return std::ranges::all_of(members_,
                             [this](const member& m) { return m.view + 1 == history_.size(); });
}

bool replicated_set::has_heir(const server& s) const {
  if (std::ranges::count(masters_with_slots(history_.back()), index_of(s)) == 0) return false;
  const member& heir = members_[index_of(s) ^ 1U];
  return std::max({heir.promotable_from, heir.host.down, heir.host.stopped, heir.host.loads}) <=
         run_.now();
}

void replicated_set::write_old_markers() {
  const configuration& c = history_.back();
  for (std::size_t slot = 0; slot < (is_cluster() ? slots_.size() : 1); ++slot) {
    const std::size_t shard = c.shard_of.at(slot);
    server& s = master_of(shard);
    s.keys().put(protocol::marker_key(is_cluster() ? slots_[slot].tag : ""),
                 {std::to_string(s.run_id()) + ' ' + std::to_string(s.replication_id()) + ' ' +
                  std::to_string(c.masters[shard].epoch) + " 1"});
  }
}

server& replicated_set::master_of(std::size_t shard) const {
  return members_[index_of(shard, history_.back())].host;
}

std::vector<std::size_t> replicated_set::masters_with_slots(const configuration& c) const {
  std::vector<std::size_t> list;
  for (std::size_t shard = 0; shard < c.masters.size(); ++shard) {
    if (std::ranges::count(c.shard_of, shard) > 0) list.push_back(index_of(shard, c));
  }
  return list;
}

// True if the cluster may change to the configuration `next`. The promise assumes that a cluster's
// servers know at most two different lists of masters at a time. Counting the lists is enough,
// since consecutive configurations differ by at most one master.
bool replicated_set::keeps_lists_close(const configuration& next) const {
  if (!is_cluster()) return true;
  std::set lists{masters_with_slots(next)};
  if (lists.begin()->size() < 2) return false;
  const std::size_t oldest = std::ranges::min_element(members_, {}, &member::view)->view;
  for (std::size_t version = oldest; version < history_.size(); ++version) {
    lists.insert(masters_with_slots(history_[version]));
  }
  return lists.size() <= 2;
}

std::uint64_t replicated_set::highest_epoch() const {
  return std::ranges::max(history_.back().masters, {}, &master::epoch).epoch;
}

// If the promoted server is a former master that never learned of its replacement, it keeps its old
// keys and replication ID.
server* replicated_set::fail_over(std::size_t shard) {
  configuration next = history_.back();
  master& m = next.masters.at(shard);
  m.side = 1 - m.side;
  m.epoch = highest_epoch() + 1;
  const std::size_t i = index_of(shard, next);
  member& heir = members_[i];
  if (!keeps_lists_close(next)) return nullptr;
  if (heir.is_replica) {
    heir.host.keys() = run_.random.of_1000(500) ? lagging_.at(shard) : master_of(shard).keys();
    heir.host.on_keys_moved();
    heir.host.forgot = run_.now();
  } else {
    run_.seen.saw(fault::returning_owner);
  }
  if (sentinels_) sentinels_->fail_over(m.side);
  publish(std::move(next));
  learn(i, history_.size() - 1);
  return &heir.host;
}

void replicated_set::on_restarted(const server& s) {
  if (sentinels_ && index_of(s) < 2) sentinels_->on_server_restarted();
}

void replicated_set::maintain(std::size_t shard) {
  if (run_.random.of_1000(300)) return master_of(shard).change_replication_id();
  if (sentinels_) return run_.random.of_1000(500) ? sentinels_->reset() : sentinels_->raise_epoch();
  if (migrating_) return;
  migrating_ = draw_slot();
  run_.at(run_.now() + run_.random.upto(run_.profile.ttl_ms * ms), [this] {
    const std::size_t slot = *std::exchange(migrating_, std::nullopt);
    if (auto next = draw_move(slot)) move_slots(slot, *std::move(next));
  });
}

void replicated_set::migrate() {
  const std::size_t slot = draw_slot();
  const std::optional<configuration> next = draw_move(slot);
  if (!next) return;
  migrating_ = slot;
  const real end = run_.now() + run_.random.upto(run_.profile.ttl_ms * ms / 4);
  run_.at(std::min(end, run_.profile.chaos_ms * ms), [this, slot, next = *next] {
    migrating_.reset();
    move_slots(slot, next);
  });
}

// As in Redis, the receiving master takes a new epoch, unless it has the highest already.
std::optional<replicated_set::configuration> replicated_set::draw_move(std::size_t slot) {
  const configuration& before = history_.back();
  configuration next = before;
  const std::size_t from = before.shard_of.at(slot);
  const auto to = static_cast<std::size_t>(run_.random.upto(std::ssize(next.masters) - 1));
  const bool moves_all = run_.random.of_1000(200);
  for (std::size_t one = 0; one < slots_.size(); ++one) {
    if (one == slot || (moves_all && before.shard_of.at(one) == from)) next.shard_of.at(one) = to;
  }
  if (next.masters[to].epoch < highest_epoch()) next.masters[to].epoch = highest_epoch() + 1;
  if (from == to || run_.is_calm || !keeps_lists_close(next)) return {};
  // The promise does not cover a master that gets a slot back before clients can know of its loss.
  // So a master that has just given slots away receives none.
  if (members_[index_of(to, next)].imports_from > run_.now()) return {};
  return next;
}

void replicated_set::move_slots(std::size_t slot, configuration next) {
  const configuration before = history_.back();
  const std::size_t from = before.shard_of.at(slot);
  const std::size_t to = next.shard_of.at(slot);
  members_[index_of(from, next)].imports_from =
      run_.now() + (run_.profile.is_covered() ? return_delay : window());
  run_.seen.saw(fault::slots_moved);
  run_.note(
      [&] { return "shard " + std::to_string(from) + " gives slots to " + std::to_string(to); });
  if (masters_with_slots(next) != masters_with_slots(before)) run_.seen.saw(fault::other_shards);
  for (std::size_t one = 0; one < slots_.size(); ++one) {
    if (next.shard_of.at(one) == before.shard_of.at(one)) continue;
    std::vector names{protocol::marker_key(slots_[one].tag)};
    for (const std::string_view lock : lock_keys) {
      for (const char* const side : {"", "redlock-queue:", "redlock-fence:"}) {
        names.push_back(std::string(side).append(slots_[one].tag).append(lock));
      }
    }
    for (const std::string& name : names) {
      master_of(to).keys().erase(name);
      const auto* const found =
          master_of(from).keys().find(name, master_of(from).local_time() / ms);
      if (found != nullptr) master_of(to).keys().put(name, *found);
      master_of(from).keys().erase(name);
      master_of(from).touch(name);
    }
  }
  publish(std::move(next));
  for (const std::size_t shard : {from, to}) {
    master_of(shard).on_keys_moved();
    learn(index_of(shard, history_.back()), history_.size() - 1);
  }
}

void replicated_set::freeze(const server& s, real until) {
  if (sentinels_) sentinels_->freeze(s, until);
  for (member& m : members_) {
    if (&m.host == &s) m.frozen_until = std::max(m.frozen_until, until);
  }
}

void replicated_set::publish(configuration next) {
  history_.push_back(std::move(next));
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const real gossip = run_.now() + 1 + run_.random.upto(run_.profile.gossip_ms * ms);
    run_.at(gossip, [this, i, version = history_.size() - 1] {
      run_.at(members_[i].frozen_until, [this, i, version] { learn(i, version); });
    });
  }
}

void replicated_set::learn(std::size_t i, std::size_t version) {
  member& m = members_[i];
  if (version > m.view) settles_at_ = run_.now() + window();
  m.view = std::max(m.view, version);
  const configuration& c = history_[m.view];
  if (i / 2 >= c.masters.size()) return;  // A Sentinel has no role to change.
  const bool is_replica = index_of(i / 2, c) != i;
  if (std::exchange(m.is_replica, is_replica) == is_replica) return;
  m.host.demote(is_replica ? no_time : 0);
  m.promotable_from = run_.now() + return_delay;
}

}  // namespace redlock::sim
