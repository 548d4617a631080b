// What happens at the end of each turn, and the end of everything.

#include "io/driver.h"

#include "core/lead.h"
#include "io/random.h"
#include "io/token.h"

namespace redlock::io {
namespace {

// Keys whose holds are watched, a kilobyte each.
constexpr std::size_t holds_max = 1024;

// Takes the thing off a list in constant time; the last one gets its place.
template <class T>
void take_off(std::vector<std::unique_ptr<T>>& list, std::uint32_t slot) noexcept {
  std::swap(list[slot], list.back());
  list[slot]->slot = slot;
  list.pop_back();
}

template <class T>
T& put_on(std::vector<std::unique_ptr<T>>& list, std::unique_ptr<T> thing) {
  thing->slot = static_cast<std::uint32_t>(list.size());
  list.push_back(std::move(thing));
  return *list.back();
}

template <class T>
void bury_all(std::vector<std::unique_ptr<T>>& list, std::vector<T*>& finished) noexcept {
  for (T* t : finished) take_off(list, t->slot);
  finished.clear();
}

std::vector<std::uint64_t> names_of(const std::vector<endpoint>& nodes) {
  std::vector<std::uint64_t> names;
  names.reserve(nodes.size());
  for (const endpoint& e : nodes) names.push_back(core::hash_of(e.name()));
  return names;
}

}  // namespace

driver::driver(settings s)
    : settings_(std::move(s)),
      board_(settings_.nodes.size(), settings_.quorum),
      loop_(settings_.loop, *this),
      channel_(hexadecimal(io::draw_base())),
      table_(names_of(settings_.nodes), settings_.guard) {
  for (const endpoint& e : settings_.nodes) {
    const auto id = static_cast<core::node_id>(nodes_.size());
    nodes_.push_back(std::make_unique<node>(*this, id, e));
    nodes_.back()->publish();
  }
}

driver::~driver() {
  // After run() nothing is left of these but the memory.
  tickets_.clear();
  surveys_.clear();
  nodes_.clear();
}

void driver::start(std::function<void()> gone) noexcept {
  gone_ = std::move(gone);
  const core::time_point now = clock::now();
  for (const auto& n : nodes_) n->start(now);
  loop_.open();
}

ticket* driver::open(const core::terms& t, const core::base& who, std::string key,
                     std::string token, std::shared_ptr<owner> its_owner, std::string name) {
  core::check(!is_closing());
  if (!has_place()) return nullptr;
  ++active_;
  return &put_on(tickets_,
                 std::make_unique<ticket>(*this, shared(t, key), who, std::move(key),
                                          std::move(token), std::move(its_owner), std::move(name)));
}

failure driver::too_many() {
  return {errc::limit_reached, "options::max_locks operations and leases at once"};
}

std::shared_ptr<const core::terms> driver::shared(core::terms t, const std::string& key) {
  if (t.retry.asks_for_holds()) t.usual_hold = holds_of(key).usual();
  if (terms_ == nullptr || *terms_ != t) terms_ = std::make_shared<const core::terms>(t);
  return terms_;
}

void driver::inspect(std::string_view key, survey::callback then) {
  core::check(!is_closing());
  if (surveys_.size() >= settings_.max_locks) {
    then(failure(errc::limit_reached, "options::max_locks inspections at once"));
    return;
  }
  put_on(surveys_, std::make_unique<survey>(*this, key, std::move(then))).start(clock::now());
}

std::optional<core::node_id> driver::lead_of(std::string_view key) const noexcept {
  if (!settings_.fairness) return {};
  return table_.lead_of(core::hash_of(key));
}

core::hold_times& driver::holds_of(const std::string& key) {
  const auto found = holds_.find(key);
  if (found != holds_.end()) return found->second;
  if (holds_.size() >= holds_max) holds_.erase(holds_.begin());  // any: it is but a guess
  return holds_[key];
}

core::nanoseconds driver::wall_ahead_of(core::time_point now) noexcept {
  return std::chrono::system_clock::now().time_since_epoch() - now.time_since_epoch();
}

std::uint64_t driver::shown_by_nodes(core::time_point now) noexcept {
  if (std::exchange(asked_at_, now) != now) {
    const core::nanoseconds shown = now.time_since_epoch() + table_.wall_ahead(wall_ahead_of(now));
    const auto micros = std::chrono::floor<std::chrono::microseconds>(shown).count();
    shown_ = static_cast<std::uint64_t>(std::max<std::int64_t>(0, micros));
  }
  return shown_;
}

void driver::table_timer::on_time(core::time_point now) noexcept {
  owner.follow(owner.table_.on_wake(now), now);
}

core::node_set driver::busy_nodes() const noexcept {
  core::node_set busy;
  for (core::node_id n = 0; n < nodes_.size(); ++n) {
    if (nodes_[n]->is_busy()) busy.insert(n);
  }
  return busy;
}

core::nanoseconds driver::slowest_round_trip() const noexcept {
  core::nanoseconds slowest{0};
  for (const core::node_id n : reach().up) {
    if (!table_.is_silent(n)) slowest = std::max(slowest, nodes_[n]->round_trip());
  }
  return slowest;
}

void driver::follow(const core::node_table::effects& e, core::time_point now) noexcept {
  loop_.timers().set(table_timer_, table_.wake());
  for (const core::node_id n : e.stepped) {
    for (std::size_t i = 0; i < tickets_.size(); ++i) tickets_[i]->on_step(n, now);
  }
  for (const core::node_id n : e.connected) {
    for (const auto& t : tickets_) t->on_reconnected(n);
  }
  for (const core::node_id n : e.revalued) nodes_[n]->publish();
  for (const core::node_id n : e.look_at) nodes_[n]->look();
  if (!e.reach && !e.queues) return;
  lead_watchers_.mark_all();
  lead_watchers_.tell_some(now);
  if (!e.reach) return;
  node_watchers_.mark_all();
  node_watchers_.tell_some(now);
}

void driver::watch_nodes(ticket& t, core::claim::interest in) noexcept {
  switch (in) {
    case core::claim::interest::none:
      return watchers::leave(t);
    case core::claim::interest::nodes:
      return node_watchers_.enter(t);
    case core::claim::interest::nodes_and_lead:
      return lead_watchers_.enter(t);
  }
}

void driver::listen(core::time_point now) noexcept {
  if (!settings_.wakeups || std::exchange(listens_, true)) return;
  for (const auto& n : nodes_) n->listen(now);
}

// Whoever has gone has left the queue, or is on his way to: then the node calls the next.
void driver::on_call(core::node_id from, const call_message& m, core::time_point now) noexcept {
  if (ticket* const waiter = lines_.called_by(m)) waiter->on_call(from, m, now);
}

void driver::on_ended(ticket& t) noexcept {
  // The memory of unconfirmed releases is bounded (R2).
  if (tickets_.size() - active_ > settings_.max_locks) t.forget_releases();
}

void driver::retire(ticket& t) noexcept {
  if (!std::exchange(t.retired, true)) finished_tickets_.push_back(&t);
}

void driver::retire(survey& s) noexcept {
  if (!std::exchange(s.retired, true)) finished_surveys_.push_back(&s);
}

// Tells the watchers, and writes what the nodes can take.
bool driver::on_turn_end(core::time_point now) noexcept {
  node_watchers_.tell_some(now);
  lead_watchers_.tell_some(now);
  flush(now);
  bury();
  if (is_closing() && phase_ != phase::closed && is_quiet()) finish(now);
  return node_watchers_.has_untold() || lead_watchers_.has_untold();
}

void driver::flush(core::time_point now) noexcept {
  // Again while there is more: a write that fails, or a command dropped, may lead to new ones.
  // Whose turn it is now asks right behind the release, on the same connections.
  lines_.admit(*this, now);
  while (std::exchange(queued_, false)) {
    // First to the lead, which tells others of their turn, and whose answer a grant waits for.
    nodes_[std::exchange(write_first_, core::node_id{0})]->flush(now);
    for (const auto& n : nodes_) n->flush(now);
    lines_.admit(*this, now);
  }
}

void driver::bury() noexcept {
  bury_all(tickets_, finished_tickets_);
  bury_all(surveys_, finished_surveys_);
}

void driver::close(core::time_point now) {
  if (is_closing()) return;
  phase_ = phase::signalling;
  close_by_ = now + settings_.node_timeout;
  for (std::size_t i = 0; i < tickets_.size(); ++i) tickets_[i]->close(now);
  for (std::size_t i = 0; i < surveys_.size(); ++i) surveys_[i]->close();
  loop_.timers().set(*this, now + settings_.node_timeout / 2);
}

void driver::on_time(core::time_point now) noexcept {
  if (phase_ == phase::signalling) {
    // Whoever has not been signalled by now is kept up by the user's own code.
    phase_ = phase::releasing;
    for (std::size_t i = 0; i < tickets_.size(); ++i) tickets_[i]->stop_signalled(now);
    loop_.timers().set(*this, close_by_);
  } else if (phase_ == phase::releasing) {
    finish(now);
  }
}

bool driver::is_quiet() const noexcept {
  const bool connected_nodes_are_idle = (busy_nodes() & reach().up).empty();
  for (const auto& t : tickets_) {
    if (!t->is_quiet(connected_nodes_are_idle)) return false;
  }
  return true;
}

// Gives everything back to the loop, which then ends.
void driver::finish(core::time_point now) noexcept {
  phase_ = phase::closed;
  board_.report_to({});  // that the connections end is no news
  for (const auto& n : nodes_) n->stop(now);
  finished_tickets_.clear();
  finished_surveys_.clear();
  tickets_.clear();
  surveys_.clear();
  loop_.timers().clear(*this);
  loop_.close();
}

}  // namespace redlock::io
