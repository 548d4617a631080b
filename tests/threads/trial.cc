#include "trial.h"

#include <uv.h>

#include <algorithm>
#include <vector>

#include "actors.h"
#include "calls.h"
#include "support/eventually.h"
#include "wire_checker.h"

namespace redlock::threads {

trial::trial(live::masters& nodes, std::uint64_t seed) : nodes_(nodes), seed_(seed) {
  dice.seed(seed);
  has_short_leases_ = one_in(2);
  closes_in_an_event_ = one_in(4);
  has_events_ = closes_in_an_event_ || one_in(2);
  has_outage_ = one_in(5);
  name_the_trial("seed " + std::to_string(seed) + (has_users_loop_ ? ", user's loop" : "") +
                 (has_users_executor_ ? ", user's executor" : "") +
                 (has_outage_ ? ", outage" : ""));
}

void trial::run() {
  // Connecting takes long with pauses, so most trials start theirs afterwards.
  const bool starts_connected = !one_in(8);
  if (!starts_connected) choose_pauses(seed_);
  std::jthread loop_thread;
  if (has_users_loop_) {
    loop_thread = in_a_thread([this] {
      uv_loop_t loop;
      uv_loop_init(&loop);
      options o = choose_options();
      o.loop = &loop;
      create_manager(std::move(o));
      uv_run(&loop, UV_RUN_DEFAULT);
      has_left_the_loop_ = true;
      if (uv_loop_close(&loop) != 0) violated("the manager has left a handle on the user's loop");
    });
  } else {
    create_manager(choose_options());
  }
  if (!live::eventually([this] { return manager() != nullptr; })) violated("there is no manager");
  if (starts_connected) {
    // An event may already have closed the manager.
    const auto is_up = [](const node_status& node) { return node.state == node_state::up; };
    static_cast<void>(live::eventually(
        [&] { return is_ending_ || std::ranges::all_of(manager()->nodes(), is_up); }));
    choose_pauses(seed_);
  }
  ends_at_ = clock::now() + up_to(one_in(4) ? 900ms : 300ms);

  // A lone caller runs the loop itself, so some trials have few actors.
  std::vector<std::jthread> actors(static_cast<std::size_t>(one_in(4) ? 1 + below(2) : 12));
  for (std::jthread& actor : actors) actor = in_a_thread([this] { act(); });
  if (one_in(2)) {
    actors.push_back(in_a_thread([this] {
      if (std::shared_ptr<lock_manager> locks = manager()) use_a_crowd(*this, std::move(locks));
    }));
  }
  std::optional<outage> fault;
  await_the_end(fault);
  is_ending_ = true;
  if (one_in(2)) close(*manager());
  std::shared_ptr<lock_manager> last;
  {
    const quiet_lock lock(mutex_);
    last.swap(manager_);
  }
  last.reset();
  fault.reset();

  const open_call call("the end of the trial");
  actors.clear();
  if (loop_thread.joinable()) loop_thread.join();
  const std::weak_ptr<const char> in_use = std::exchange(in_use_, nullptr);
  while (!in_use.expired() || open_call::count_open() > 1) std::this_thread::sleep_for(1ms);
  end_pauses();
  if (has_events_) ledger_.check();
  expect_no_leftover_keys();
  forget_the_wire();
}

// Half of the outages last through the manager's end.
void trial::await_the_end(std::optional<outage>& fault) {
  const auto sleep_for_a_part = [this] {
    std::this_thread::sleep_for((ends_at_ - clock::now()) * below(100) / 100);
  };
  if (has_outage_) {
    sleep_for_a_part();
    fault.emplace(nodes_);
    sleep_for_a_part();
    if (one_in(2)) fault.reset();
  }
  std::this_thread::sleep_for(ends_at_ - clock::now());
}

options trial::choose_options() {
  // After half of the node timeout, close() would stop waiting for a stop signal.
  options o = nodes_.options({.node_timeout = 14s, .hung_timeout = 30s});
  if (has_outage_) o = nodes_.options({.node_timeout = 100ms, .hung_timeout = 200ms});
  o.client_name = watched_client;
  o.fairness = !one_in(4);
  if (has_users_executor_) {
    o.executor = [in_use = in_use_](std::function<void()> completion) {
      std::thread([in_use, completion = std::move(completion)]() mutable {
        std::exchange(completion, nullptr)();
      }).detach();
    };
  }
  if (has_events_) o.on_event = [this, in_use = in_use_](const event& e) { on_event(e); };
  return o;
}

void trial::create_manager(options o) {
  const auto destroy = [this, in_use = in_use_](lock_manager* locks) {
    const open_call call("~lock_manager");
    is_being_destroyed_ = true;
    delete locks;
    destroyed_by_ = std::this_thread::get_id();
  };
  std::shared_ptr<lock_manager> made(new lock_manager(std::move(o)), destroy);
  const quiet_lock lock(mutex_);
  manager_ = std::move(made);
}

void trial::on_event(const event& e) {
  ledger_.on_event(e);
  if (const auto locks = one_in(4) ? manager() : nullptr) {
    static_cast<void>(locks->locks());
    static_cast<void>(locks->metrics());
    if (closes_in_an_event_ && one_in(10)) {
      is_ending_ = true;
      const open_call call("close() in on_event");
      static_cast<void>(one_in(2) ? locks->close().get() : locks->close().future().get());
    }
  }
  if (has_users_loop_ ? has_left_the_loop_.load() : is_after_the_destructor()) {
    violated("an event comes after the manager's end");
  }
}

void trial::close(lock_manager& locks) {
  const result<void> closed = finish(*this, "close()", locks.close());
  // A close() that overtakes this one may still be at work.
  if (!closes_in_an_event_) ledger_.on_closed(locks.metrics());
  if (!closed &&
      (!(has_short_leases_ || has_outage_) || closed.error().code() != errc::no_quorum)) {
    violated(std::string("close() fails on healthy nodes: ").append(closed.error().message()));
  }
}

void trial::act() {
  while (std::shared_ptr<lock_manager> locks = manager()) {
    switch (below(30)) {
      case 0:
        use_a_mutex(*this, *locks);
        break;
      case 1:
        use_an_election(*this, std::move(locks));
        break;
      case 2:
        use_with(*this, *locks);
        break;
      case 3:
      case 4:
        use_asio(*this, std::move(locks));
        break;
      case 5:
        locks.reset();
        if (!has_outage_) use_the_c_api(*this);
        break;
      default:
        use_a_lease(*this, std::move(locks));
    }
    locks.reset();
    if (is_ending_) nap(3ms);
  }
}

std::shared_ptr<lock_manager> trial::manager() {
  const quiet_lock lock(mutex_);
  return manager_;
}

std::string trial::new_resource(bool is_long) {
  return (is_long ? "long/" : "short/") + std::to_string(++resources_);
}

void trial::excuse_leftover(std::string_view resource) {
  const quiet_lock lock(mutex_);
  excused_keys_.insert(live::key_of(resource));
}

void trial::expect_error(std::string_view call, const failure& why,
                         std::initializer_list<errc> errors) const {
  if (why.code() == errc::shut_down ? is_ending() : std::ranges::count(errors, why.code()) > 0) {
    return;
  }
  const auto of_outages = {errc::no_quorum, errc::too_slow, errc::lost, errc::held_by_other};
  if (has_outage_ && std::ranges::count(of_outages, why.code()) > 0) return;
  violated(std::string(call)
               .append(" fails with ")
               .append(to_string(why.code()))
               .append(": ")
               .append(why.message()));
}

// A thread that has destroyed the manager in a callback goes on with its other callbacks.
bool trial::is_after_the_destructor() const {
  const std::thread::id by = destroyed_by_;
  return by != std::thread::id() && by != std::this_thread::get_id();
}

void trial::expect_to_precede_the_destructor(std::string_view call) const {
  if (has_users_loop_ || has_users_executor_ || !is_after_the_destructor()) return;
  violated(std::string("the callback of ").append(call).append(" runs after ~lock_manager"));
}

trial::callback_scope::callback_scope(trial& r) : trial_(r) {
  if (++r.callbacks_running_ > 1 && !r.has_users_loop_ && !r.has_users_executor_)
    violated("two callbacks run at once");
}

// A reservation for a waiter may remain for a moment.
void trial::expect_no_leftover_keys() {
  for (const live::redis_server& node : nodes_) {
    std::string leftover;
    const auto is_clean = [&] {
      for (const live::reply& key : node.require({"KEYS", live::key_of("long/*")}).items) {
        leftover = key.text;
        if (!excused_keys_.contains(key.text)) return false;
      }
      return true;
    };
    // The last commands of the manager may still wait for a server that was frozen.
    if (has_outage_) node.require({"CLIENT", "KILL", "TYPE", "normal"});
    if (!has_outage_ && !live::eventually(is_clean, 5s))
      violated("the key " + leftover + " is left over");
    node.require({"FLUSHALL"});
  }
}

}  // namespace redlock::threads
