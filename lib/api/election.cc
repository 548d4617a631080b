// Leader election: a loop around a fenced acquire, and a poll of inspect.

#include "redlock/election.h"

#include <condition_variable>
#include <utility>
#include <vector>

#include "api/config/validate.h"
#include "api/runtime/runtime.h"
#include "core/safety/ballot.h"

namespace redlock {
namespace {

lock_options campaign_options(const election_options& o, std::stop_token stop) {
  return {.ttl = o.ttl,
          .wait = wait_forever,
          .max_hold = o.max_hold,
          .stop_margin = o.stop_margin.value_or(o.ttl / 5),
          .fenced = true,
          .stop = std::move(stop)};
}

failure about_election_options(const failure& invalid) {
  constexpr std::string_view other_name = "lock_options";
  std::string text = invalid.message();
  text.erase(0, text.find(": ") + 2);  // the code's own text
  for (std::size_t at = 0; (at = text.find(other_name, at)) != std::string::npos;) {
    text.replace(at, other_name.size(), "election_options");
  }
  return {invalid.code(), std::move(text)};
}

std::vector<node_answer> failed_nodes(const lock_status& status) {
  std::vector<node_answer> failed;
  for (const node_lock_status& n : status.nodes) {
    if (core::vote_of(n.answer) == core::vote::fault) failed.push_back({n.node, n.answer, n.text});
  }
  return failed;
}

// A status that says whether there is a leader.
result<lock_status> query_leader(lock_manager& locks, std::string_view name) {
  // With a node down, a query that crosses a takeover is undecided although a quorum answers.
  constexpr int tries_max = 3;
  for (int tries = 1;; ++tries) {
    result<lock_status> status = locks.inspect(name);
    if (!status || status->known) return status;
    std::vector<node_answer> failed = failed_nodes(*status);
    if (tries == tries_max || status->nodes.size() - failed.size() < status->quorum) {
      return failure(errc::no_quorum, votes{}, std::move(failed));
    }
  }
}

result<std::string> leader_name(const result<lock_status>& status) {
  if (!status) return status.error();
  return std::string(status->holder());
}

void sleep_unless_stopped(const detail::runtime& rt, nanoseconds time,
                          const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any unused;
  rt.wait(unused, lock, stop, time, [] { return false; });
}

}  // namespace

// The scope of one run(). Its end uses up a resignation, and allows the next run().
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
    : locks_(locks), name_(name), options_(o) {
  // Checked here, since run() is often on a thread whose result nobody looks at until shutdown.
  const options& all = locks.runtime_->options();
  detail::check_resource(all.key_prefix, name).value();
  if (const auto config = detail::config_of(all, campaign_options(o, {})); !config) {
    throw lock_error(about_election_options(config.error()));
  }
  if (o.poll_interval < std::chrono::milliseconds{1} || o.poll_interval > std::chrono::hours{1}) {
    throw lock_error(
        {errc::invalid_argument, "election_options::poll_interval is not 1 ms to 1 h"});
  }
}

election::~election() {
  if (is_running_) detail::broken("an election was destroyed before its run() returned");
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
    result<lease> term = locks_.acquire(name_, campaign_options(options_, resigned));
    if (!term && term.error().code() == errc::cancelled) break;
    if (!term) return std::move(term).error();
    const auto is_leader = [&] { return !term->why(); };  // neither lost nor about to expire
    if (is_leader() && !resigned.stop_requested()) lead(*term, resigned);
    const bool is_finished = is_leader();
    static_cast<void>(term->release());  // if unconfirmed, the keys expire as after a crash
    if (is_finished) break;
  }
  return {};
}

void election::resign() noexcept {
  std::unique_lock lock(mutex_);
  std::stop_source resignation = resignation_;
  lock.unlock();  // the leader's stop callbacks run next, and may call resign()
  resignation.request_stop();
}

result<std::string> election::leader() const { return leader_name(query_leader(locks_, name_)); }

result<void> election::observe(const std::function<void(const result<std::string>&)>& on_change,
                               const std::stop_token& stop) const {
  if (!on_change) return failure(errc::invalid_argument, "observe() needs a function");
  const detail::runtime& rt = *locks_.runtime_;
  const clock::time_point start = rt.now();
  std::optional<std::string> reported;  // the leader's token; none after a failure
  for (bool is_first = true; !stop.stop_requested(); is_first = false) {
    const result<lock_status> status = query_leader(locks_, name_);
    std::optional<std::string> token;
    if (status) {
      token = status->token;
    } else if (const errc e = status.error().code();
               e != errc::no_quorum && e != errc::limit_reached) {
      return status.error();
    }
    if (is_first || token != reported) on_change(leader_name(status));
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
