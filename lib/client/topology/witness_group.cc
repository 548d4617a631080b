#include "client/topology/witness_group.h"

#include <algorithm>
#include <string>

namespace redlock::client {
namespace {

constexpr std::size_t failures_named_max = 3;

}  // namespace

void witness_group::start(core::time_point now) noexcept {
  on_time(now);
  review(now);
}

void witness_group::stop() noexcept {
  next_poll_ = core::never;
  scheduler_.timers().clear(*this);
  for (const auto& s : sessions_) s->stop();
}

void witness_group::on_time(core::time_point now) noexcept {
  if (now - guard_.poll_every() > next_poll_) {
    for (const auto& s : sessions_) s->refresh(now);
    listener_.on_paused(now);
  }
  polled_at_ = now;
  next_poll_ = now + guard_.poll_every();
  scheduler_.timers().set(*this, next_poll_);
  for (const auto& s : sessions_) s->poll(now);
  const bool has_failure =
      std::ranges::any_of(sessions_, [](const auto& s) { return s->failure().has_value(); });
  if (has_failure || directory_.replies() < directory_.group_size())
    listener_.on_replies_missing(now);
}

// At most four times as often as usual, so that many clients do not add to the trouble.
void witness_group::poll_soon(core::time_point now) noexcept {
  if (next_poll_ == core::never) return;
  next_poll_ = std::min(next_poll_, std::max(now, polled_at_ + guard_.poll_every() / 4));
  scheduler_.timers().set(*this, next_poll_);
}

bool witness_group::on_report(const witness_session& from, protocol::topology_report report,
                              core::time_point now) noexcept {
  using enum membership;
  const std::uint64_t id = report.reply.from;
  const membership who = listener_.on_report(from, report);
  if (who == member && directory_.on_reply(std::move(report.reply))) {
    for (protocol::announced_master& m : report.masters) note_address(std::move(m), id, now);
    if (!report.replicas.empty()) replicas_ = std::move(report.replicas);
    std::erase_if(masters_, [&](const auto& one) {
      return now >= one.second.named_at + guard_.witness_window;
    });
  }
  listener_.on_witnesses_changed(now);
  return who != outsider;
}

// Witnesses may know one server by different addresses. Changing between them at every poll would
// end the connection, so an address is kept until it stops being named. A master's own word counts
// least, since it still shows its old IP address after a restart at a new one.
void witness_group::note_address(protocol::announced_master m, std::uint64_t from,
                                 core::time_point now) {
  if (!masters_.contains(m.id) && masters_.size() >= 2 * protocol::cluster_masters_max) return;
  known_master& known = masters_[m.id];
  known.named_at = now;
  if (m.address.host.empty()) return;
  const bool is_own_word = m.id == from;
  const bool is_outdated =
      known.address.host.empty() || now >= known.address_named_at + guard_.witness_window;
  const bool is_as_good =
      is_own_word == known.is_own_word ? m.address == known.address : known.is_own_word;
  if (is_outdated || is_as_good) known = {std::move(m.address), now, now, is_own_word};
}

bool witness_group::has_tried(const server_address& at) const noexcept {
  return std::ranges::any_of(sessions_,
                             [&at](const auto& s) { return s->address() == at && !s->is_fresh(); });
}

void witness_group::review(core::time_point now) noexcept {
  const auto was_tried = [this](const server_address& at) { return has_tried(at); };
  if (!listener_.is_probing() || std::ranges::all_of(listener_.unlisted_witnesses(), was_tried)) {
    listener_.end_probe();
    directory_.review(now);
  }
  std::vector<server_address> wanted = addresses_to_poll();
  for (const auto& s : sessions_) {
    if (!s->address().host.empty() && std::erase(wanted, s->address()) == 0) s->stop();
  }
  for (const server_address& at : wanted) {
    auto unused =
        std::ranges::find_if(sessions_, [](const auto& s) { return s->address().host.empty(); });
    if (unused == sessions_.end()) {
      unused =
          sessions_.insert(unused, listener_.make_witness({scheduler_, settings_, entry_, *this}));
    }
    (*unused)->start(at, now);
  }
}

// The listed addresses are always polled, so that seeds of different clusters are noticed.
std::vector<server_address> witness_group::addresses_to_poll() const {
  const endpoint& listed = settings_.nodes[entry_];
  std::vector<server_address> all;
  const auto add = [&all](const server_address& at) {
    if (!at.host.empty() && std::ranges::count(all, at) == 0) all.push_back(at);
  };
  add({listed.host, listed.port});
  std::ranges::for_each(listed.more_addresses, add);
  std::ranges::for_each(listener_.unlisted_witnesses(), add);
  return all;
}

std::vector<server_address> witness_group::announced_servers() const {
  std::vector<server_address> all;
  for (const auto& [id, master] : masters_) all.push_back(master.address);
  if (!directory_.has_replies()) all.insert(all.end(), replicas_.begin(), replicas_.end());
  return all;
}

server_address witness_group::address_of(std::uint64_t server) const {
  const auto found = masters_.find(server);
  return found != masters_.end() ? found->second.address : server_address();
}

bool witness_group::has_fresh() const noexcept {
  return listener_.is_probing() ||
         std::ranges::any_of(sessions_, [](const auto& s) { return s->is_fresh(); });
}

protocol::refusal witness_group::failures() const {
  std::size_t polled = 0;
  std::vector<const protocol::refusal*> all;
  for (const auto& s : sessions_) {
    polled += s->address().host.empty() ? 0 : 1;
    if (s->failure()) all.push_back(&*s->failure());
  }
  const auto is_denied = [](const protocol::refusal* r) { return r->absence == answer::denied; };
  const auto denied = static_cast<std::size_t>(std::ranges::count_if(all, is_denied));
  std::stable_partition(all.begin(), all.end(), is_denied);
  protocol::refusal result;
  if (denied > 0 && polled - denied <= polled / 2) result = *all.front();
  result.why.clear();
  for (std::size_t i = 0; i < std::min(all.size(), failures_named_max); ++i) {
    result.why.append(i > 0 ? "; " : "").append(all[i]->why);
  }
  if (all.size() > failures_named_max) {
    result.why += "; and " + std::to_string(all.size() - failures_named_max) + " more";
  }
  return result;
}

}  // namespace redlock::client
