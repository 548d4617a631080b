// Leader election: a campaign is a fenced acquire, and run() is a loop around it.

#include "redlock/election.h"

#include <utility>

#include "api/config/bounds.h"
#include "api/config/settings.h"
#include "api/config/validate.h"
#include "api/election/leader_query.h"
#include "api/lease/lease_state.h"
#include "api/runtime/call.h"

namespace redlock {
namespace {

// Longer than a waiter's poll interval (W6), since a term that expires wakes nobody.
constexpr std::chrono::milliseconds pause_between_terms{300};

lock_options campaign_options(const election_options& o) {
  return {.ttl = o.ttl,
          .wait = wait_forever,
          .max_hold = o.max_hold,
          .stop_margin = o.stop_margin.value_or(o.ttl / 5),
          .fenced = true};
}

result<std::string> value_of(const result<leader_info>& leader) {
  if (!leader) return leader.error();
  return leader->value;
}

operation<leader_info> query(const std::shared_ptr<detail::runtime>& rt,
                             detail::leader_question q) {
  q.key.insert(0, rt->options().key_prefix);
  return detail::make_operation<leader_info>(
      rt,
      [rt, q = std::move(q)](detail::recipient<leader_info> w) { detail::query_leader(rt, q, w); });
}

void sleep_unless_stopped(const detail::runtime& rt, nanoseconds time,
                          const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  detail::condition unused;
  rt.wait(unused, lock, stop, time, [] { return false; });
}

}  // namespace

// The scope of one run(). Its end clears a pending resignation, and allows the next run().
class election::candidacy {
 public:
  explicit candidacy(election& of) : of_(of) {}
  candidacy(const candidacy&) = delete;
  candidacy& operator=(const candidacy&) = delete;
  ~candidacy() {
    const std::lock_guard lock(of_.mutex_);
    of_.resignation_.swap(next_resignation_);
    of_.is_running_ = false;
  }

  [[nodiscard]] std::stop_token resignation() const {
    const std::lock_guard lock(of_.mutex_);
    return of_.resignation_.get_token();
  }

 private:
  election& of_;
  std::stop_source next_resignation_;
};

election::election(lock_manager& locks, std::string_view name, const election_options& o)
    : runtime_(locks.runtime_), name_(name), options_(o) {
  // Checked here, since run() is often on a thread whose result nobody looks at until shutdown.
  const options& all = locks.runtime_->options();
  detail::check_resource(all.key_prefix, name).value();
  const auto config = detail::config_of(all, campaign_options(o), core::lock_mode::exclusive, {},
                                        detail::election_option);
  if (!config) throw lock_error(config.error());
  detail::check_duration(detail::election_option("poll_interval"), o.poll_interval,
                         {std::chrono::milliseconds{1}}, {std::chrono::hours{1}})
      .value();
  detail::check_length(detail::election_option("value"), o.value, 0, client_name_bytes_max).value();
}

election::~election() {
  if (is_running_) detail::broken("an election was destroyed before its run() returned");
  // In a forked child, the inventory's mutex may have been locked at the fork.
  if (!runtime_->in_child()) runtime_->inventory().remove_candidate(this);
}

result<lease> election::campaign(std::stop_token stop) {
  return campaign_async(std::move(stop)).get();
}

operation<lease> election::campaign_async(std::stop_token stop) {
  const std::shared_ptr<detail::runtime>& rt = runtime_;
  core::lock_config config =
      detail::config_of(rt->options(), campaign_options(options_), core::lock_mode::exclusive,
                        rt->driver().config().limits)
          .value();
  if (has_campaigned_.exchange(true) && options_.max_hold != nanoseconds{0}) {
    config.first_pause = pause_between_terms;
  }
  if (!rt->in_child()) rt->inventory().add_candidate(this, name_);
  return detail::make_operation<lease>(rt, [rt, config, name = name_, value = options_.value,
                                            stop = std::move(stop)](detail::recipient<lease> w) {
    detail::lease_state::begin(rt, {name}, config,
                               {.label = std::string(value), .is_campaign = true}, stop, w);
  });
}

result<void> election::run_terms(const term_function& lead, const std::stop_token& stop) {
  if (is_running_.exchange(true)) {
    return failure(errc::invalid_argument, "another run() of this election is in progress");
  }
  const candidacy scope(*this);
  if (scope.resignation().stop_requested()) {
    return failure(errc::cancelled, "resign() was called before run()");
  }
  const detail::either_stop either(scope.resignation(), stop);
  const std::stop_token resigned = either.token();

  while (!resigned.stop_requested()) {
    result<lease> term = campaign(resigned);
    if (!term.has_value() && term.error().code() == errc::cancelled) break;
    if (!term.has_value()) return std::move(term).error();
    const auto is_leader = [&] { return !term->why(); };  // neither lost nor about to expire
    if (is_leader() && !resigned.stop_requested()) lead(*term, resigned);
    const bool is_finished = is_leader();
    const result<void> released = term->release();  // if unconfirmed, the keys expire
    if (is_finished && (released || released.error() != errc::lost)) break;
  }
  return {};
}

void election::resign() noexcept {
  std::unique_lock lock(mutex_);
  std::stop_source resignation = resignation_;
  lock.unlock();  // the leader's stop callbacks run next, and may call resign()
  resignation.request_stop();
}

result<std::string> election::leader() const { return value_of(current_leader()); }

result<leader_info> election::current_leader() const { return current_leader_async().get(); }

operation<leader_info> election::current_leader_async() const {
  return query(runtime_, {.key = name_});
}

result<leader_info> election::next_leader(leader_info known, std::stop_token stop) const {
  return next_leader_async(std::move(known), std::move(stop)).get();
}

operation<leader_info> election::next_leader_async(leader_info known, std::stop_token stop) const {
  return query(runtime_, {name_, std::move(known), options_.poll_interval, std::move(stop)});
}

result<void> election::observe(const std::function<void(const result<std::string>&)>& on_change,
                               const std::stop_token& stop) const {
  if (!on_change) return detail::must_be("the function of observe()", "callable", "empty");
  const detail::runtime& rt = *runtime_;
  const clock::time_point start = rt.now();
  std::optional<std::string> reported;  // the leader's token; none after a failure
  for (bool is_first = true; !stop.stop_requested(); is_first = false) {
    const result<leader_info> status = current_leader();
    std::optional<std::string> token;
    if (status) {
      token = status->token;
    } else if (const errc e = status.error().code();
               e != errc::no_quorum && e != errc::limit_reached) {
      return status.error();
    }
    if (is_first || token != reported) on_change(value_of(status));
    reported = std::move(token);
    if (rt.now() - start >= rt.longest_wait()) {
      std::string text = "nothing has stopped observe(); ";
      return failure(errc::would_deadlock, text.append(detail::wait_limit_text));
    }
    sleep_unless_stopped(rt, options_.poll_interval, stop);
  }
  return {};
}

}  // namespace redlock
