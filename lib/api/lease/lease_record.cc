// Metrics are always counted. Events are built only if options::on_event is set.

#include "api/lease/lease_record.h"

#include <algorithm>
#include <utility>

#include "core/safety/ballot.h"

namespace redlock::detail {
namespace {

// How often a long wait is checked for a new cause. A check builds a failure, and a manager can
// have tens of thousands of waiters. This also limits the events of a cause that keeps changing.
constexpr core::nanoseconds check_cause_every = std::chrono::seconds{5};

}  // namespace

// The cause of a wait, without the names and times that change while it stays the same.
struct wait_cause {
  errc code = errc::no_quorum;
  std::uint32_t faults = 0;  // One bit for each answer that stands in the way of a quorum.

  friend bool operator==(const wait_cause&, const wait_cause&) = default;
};

namespace {

wait_cause cause_of_wait(const failure& why) noexcept {
  wait_cause cause{why.code()};
  if (why.code() == errc::held_by_other) return cause;
  for (const node_answer& n : why.nodes()) {
    if (core::vote_of(n.answer) == core::vote::fault) {
      cause.faults |= 1U << static_cast<unsigned>(n.answer);
    }
  }
  return cause;
}

// Another program's key is no leader, and may never go away.
bool is_behind_a_holder(const failure& why) noexcept {
  return why.code() == errc::held_by_other &&
         std::ranges::count(why.nodes(), answer::foreign, &node_answer::answer) == 0;
}

}  // namespace

// Reports an acquire that has waited long, and again whenever its age has doubled or its cause has
// changed. Made and destroyed on the loop thread.
class lease_record::wait_reporter final : private client::timer {
 public:
  wait_reporter(lease_record& r, const client::session& session, core::time_point first)
      : record_(r), session_(session), doubles_at_(first) {
    timers().set(*this, first);
  }
  wait_reporter(const wait_reporter&) = delete;
  wait_reporter& operator=(const wait_reporter&) = delete;
  ~wait_reporter() { timers().clear(*this); }

 private:
  void on_time(core::time_point now) noexcept override {
    const core::nanoseconds waited = now - record_.entry_.since;
    failure why = for_waiter(session_.why_waiting());
    const wait_cause cause = cause_of_wait(why);
    const bool has_doubled = now >= doubles_at_;
    if (has_doubled) doubles_at_ = now + waited;
    if (std::exchange(reported_, cause) != cause || has_doubled) {
      const bool stands_by = record_.entry_.type == lock_type::election && is_behind_a_holder(why);
      record_.report(event_kind::waiting, waited, {}, stands_by ? as_standby(why) : std::move(why));
    }
    timers().set(*this, std::min(doubles_at_, now + check_cause_every));
  }
  [[nodiscard]] client::timer_queue& timers() noexcept {
    return record_.runtime_.driver().loop().timers();
  }

  lease_record& record_;
  const client::session& session_;
  core::time_point doubles_at_;  // When the next regular report is due.
  wait_cause reported_;
};

lease_record::lease_record(runtime& rt, const std::vector<std::string>& resources)
    : runtime_(rt), entry_(resources, rt.now()) {}

// The entry is still in the inventory if the loop closed before it could report the end.
lease_record::~lease_record() {
  if (entry_.stage != lock_inventory::stage::unlisted)
    runtime_.inventory().remove(entry_, runtime_.now(), [] {});
}

void lease_record::watch(const client::session& session, core::nanoseconds age) {
  if (!status().reports()) return;
  waiting_ = std::make_unique<wait_reporter>(*this, session, entry_.since + age);
}

void lease_record::stop_waiting() noexcept { waiting_.reset(); }

void lease_record::began(lock_type type, std::string&& label) {
  entry_.label = util::compact_string(std::move(label));
  runtime_.inventory().add_waiter(entry_, type);
}

void lease_record::relabel(std::string_view label) {
  runtime_.inventory().relabel(entry_, util::compact_string(std::string(label)));
}

void lease_record::waiting(const failure& why) {
  report(event_kind::waiting, age(), {}, for_waiter(why));
}

void lease_record::granted(std::uint64_t fence, core::time_point valid_until) {
  const core::time_point now = runtime_.now();
  const core::nanoseconds took = now - entry_.since;
  runtime_.inventory().grant(entry_, fence, now);
  report(event_kind::granted, took, valid_until, {});
}

void lease_record::gave_up(errc why) {
  if (entry_.type == lock_type::election && why != errc::cancelled && why != errc::shut_down) {
    runtime_.inventory().keep_election(entry_.resources.front());
  }
  runtime_.inventory().remove(entry_, runtime_.now(),
                              [&] { status().count([&](metrics& m) { ++m.failures[why]; }); });
}

void lease_record::renewed(core::time_point valid_until_before) {
  is_renewed_ = true;
  const core::nanoseconds slack = valid_until_before - runtime_.now();
  status().count([&](metrics& m) {
    ++m.renewals;
    m.renewal_slack.add(std::max(core::nanoseconds{0}, slack));
  });
}

void lease_record::not_renewed(const failure& why, core::time_point valid_until) {
  status().count([](metrics& m) { ++m.failed_renewals; });
  if (!std::exchange(is_renewed_, false) || !is_held()) return;
  report(event_kind::renewal_failed, age(), valid_until, why);
}

void lease_record::expiring(std::optional<failure> why, core::time_point valid_until) {
  if (!is_held()) return;
  report(event_kind::expiring, age(), valid_until, std::move(why));
}

void lease_record::not_released() {
  status().count([](metrics& m) { ++m.unconfirmed_releases; });
}

void lease_record::ended(failure why, loss how) {
  const core::time_point now = runtime_.now();
  const core::nanoseconds lasted = now - entry_.since;
  const bool is_lost = why.code() == errc::lost;
  runtime_.inventory().remove(entry_, now, [&] {
    if (!is_lost) return;
    status().count([&](metrics& m) {
      ++(how == loss::ran_out    ? m.ran_out
         : how == loss::disowned ? m.disowned
                                 : m.reached_max_hold);
    });
  });
  report(is_lost ? event_kind::lost : event_kind::released, lasted, {},
         why.code() == errc::not_held ? std::nullopt : std::optional(std::move(why)));
}

void lease_record::report(event_kind what, core::nanoseconds lasted, core::time_point valid_until,
                          std::optional<failure> why) {
  if (!status().reports()) return;
  status().report({.kind = what,
                   .resources = entry_.resources,
                   .lasted = lasted,
                   .left = std::max(core::nanoseconds{0}, valid_until - runtime_.now()),
                   .why = std::move(why)});
}

}  // namespace redlock::detail
