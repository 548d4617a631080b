// The table of a manager's metrics: their names, help texts, labels and values.

#include "redlock/detail/prometheus_families.h"

#include <limits>
#include <set>
#include <string_view>

#include "util/utf8.h"

namespace redlock::detail {
namespace {

class metric_table {
 public:
  metric_table(const metrics& m, const std::vector<local_lock>& elections) {
    add_locks(m);
    add_nodes(m.nodes);
    add_elections(elections);
  }

  [[nodiscard]] std::vector<metric_family> take() && { return std::move(all_); }

 private:
  using seconds = std::chrono::duration<double>;

  void add_locks(const metrics& m) {
    counter("acquires", "Acquires that have ended, by result.");
    add(m.grants, {{"result", "granted"}});
    // Each result starts at 0, so that its first occurrence is an increase.
    std::map<errc, std::uint64_t> failures = m.failures;
    for (const errc why : {errc::held_by_other, errc::no_quorum, errc::too_slow, errc::lost,
                           errc::cancelled, errc::shut_down, errc::invalid_argument,
                           errc::would_deadlock, errc::limit_reached, errc::bad_configuration}) {
      failures.try_emplace(why, 0);
    }
    for (const auto& [why, times] : failures) add(times, {{"result", std::string(to_string(why))}});
    counter("attempts", "How often the nodes were asked for a lock.").add(m.attempts);
    counter("rollbacks", "Attempts that failed and left keys to take back.").add(m.rollbacks);
    counter("renewals", "Renewals, by result.");
    add(m.renewals, {{"result", "confirmed"}});
    add(m.failed_renewals, {{"result", "failed"}});
    counter("losses", "Leases that were lost, by reason.");
    add(m.ran_out, {{"reason", "ran_out"}});
    add(m.disowned, {{"reason", "disowned"}});
    add(m.reached_max_hold, {{"reason", "max_hold"}});
    counter("unconfirmed_releases", "Releases that no quorum has confirmed.")
        .add(m.unconfirmed_releases);
    gauge("acquiring", "Acquires that go on, most of them waiting.").add(m.acquiring);
    gauge("leases", "Leases that are held.").add(m.leases);
    gauge("oldest_hold_seconds", "The age of the oldest lease, except in elections.")
        .add(m.oldest_hold);
    gauge("longest_wait_seconds", "The age of the oldest acquire, except in elections.")
        .add(m.longest_wait);
    gauge("quorum", "How many nodes must agree.").add(m.quorum);
    gauge("voters", "Nodes that can vote, in the lane with the fewest.").add(m.voters);
    durations("acquire", "From the call to the grant.").add(m.time_to_lock);
    durations("hold", "From the grant to the end of a lease.").add(m.hold_time);
    durations("renewal_slack", "What was left of a lease when it was renewed.")
        .add(m.renewal_slack);
    gauge("admission_queue", "Attempts that wait for room on the nodes.").add(m.admission_queue);
    durations("admission_delay", "The time that attempts waited for room on the nodes.")
        .add(m.admission_delay);
  }

  void add_nodes(const std::vector<node_metrics>& nodes) {
    const auto is_up = [](const node_metrics& n) { return n.status.state == node_state::up; };
    gauge("node_up", "1 if the node is connected, and not known to refuse writes.");
    for (const node_metrics& n : nodes) add(is_up(n) ? 1 : 0, {{"node", n.status.node}});
    gauge("node_votes", "1 if it also has a vote on acquires.");
    for (const node_metrics& n : nodes) {
      add(is_up(n) && n.status.no_vote == no_vote_reason::none ? 1 : 0, {{"node", n.status.node}});
    }
    gauge("node_guard", "1 while the node is guarded, by reason.");
    for (const node_metrics& n : nodes) {
      if (n.status.no_vote == no_vote_reason::none) continue;
      add(1, {{"node", n.status.node}, {"reason", std::string(to_string(n.status.no_vote))}});
    }
    counter("node_connects", "Connections that were set up.");
    for (const node_metrics& n : nodes) add(n.status.connects, {{"node", n.status.node}});
    counter("node_timeouts", "Commands that were not answered in time.");
    for (const node_metrics& n : nodes) add(n.timeouts, {{"node", n.status.node}});
    counter("node_errors", "Errors that the node replied, by code.");
    for (const node_metrics& n : nodes) {
      // An alert watches these codes. Starting them at 0 makes their first error an increase.
      std::map<std::string, std::uint64_t> errors = n.errors;
      for (const char* code : {"OOM", "MISCONF", "NOREPLICAS"}) errors.try_emplace(code, 0);
      for (const auto& [code, times] : errors) {
        add(times, {{"node", n.status.node}, {"code", code}});
      }
    }
    durations("node_reply", "From a command to its reply.");
    for (const node_metrics& n : nodes) add(n.reply_time, {{"node", n.status.node}});
    gauge("node_warning", "1 for each warning that the node has, by code.");
    for (const node_metrics& n : nodes) {
      for (const node_warning& w : n.status.warnings) {
        add(1, {{"node", n.status.node}, {"code", w.code}});
      }
    }
  }

  void add_elections(const std::vector<local_lock>& elections) {
    gauge("election_candidates", "Campaigns in progress, by election.");
    for (const local_lock& e : elections) add(e.waiters, {{"election", as_ascii(e.resource)}});
    gauge("election_leaders", "Terms that are held, by election.");
    for (const local_lock& e : elections) add(e.leases, {{"election", as_ascii(e.resource)}});
  }

  // A name is any bytes, but one that is not UTF-8 would make Prometheus reject the whole page.
  // All versions must spell it alike, since an alert adds up the leaders of all candidates.
  static std::string as_ascii(std::string_view name) {
    std::string text;
    for (const char c : name) {
      text += c >= ' ' && c <= '~' && c != '\\' ? std::string(1, c) : util::hex_escape(c);
    }
    return text;
  }

  // Each of these begins a family, and add() appends a series to the latest one.
  metric_table& counter(const std::string& name, const char* help) {
    return begin(name + "_total", help, metric_type::counter);
  }
  metric_table& gauge(const std::string& name, const char* help) {
    return begin(name, help, metric_type::gauge);
  }
  metric_table& durations(const std::string& name, const char* help) {
    return begin(name + "_seconds", help, metric_type::histogram);
  }
  metric_table& begin(const std::string& name, const char* help, metric_type type) {
    all_.push_back({"redlock_" + name, help, type});
    return *this;
  }

  void add(std::uint64_t count, metric_labels labels = {}) {
    all_.back().series.push_back({std::move(labels), static_cast<double>(count)});
  }
  void add(seconds age) { all_.back().series.push_back({{}, age.count()}); }
  void add(const histogram& h, metric_labels labels = {}) {
    metric_series series{std::move(labels), h.sum().count()};
    std::uint64_t so_far = 0;
    for (std::size_t i = 0; i < h.counts().size(); ++i) {
      so_far += h.counts()[i];
      const double bound = i < histogram::bounds.size() ? seconds(histogram::bounds[i]).count()
                                                        : std::numeric_limits<double>::infinity();
      series.buckets.push_back({bound, so_far});
    }
    all_.back().series.push_back(std::move(series));
  }

  std::vector<metric_family> all_;
};

bool is_label_name(std::string_view name) {
  constexpr std::string_view allowed =
      "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  return !name.empty() && name.front() > '9' && !name.starts_with("__") &&
         name.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace

std::vector<metric_family> families_of(const metrics& m, const std::vector<local_lock>& elections,
                                       const metric_labels& common) {
  // A user's own label may be named `election`. It is then renamed, as Prometheus would do.
  metric_labels renamed = common;
  for (auto& [name, value] : renamed) {
    if (name == "election") name = "exported_election";
  }
  std::vector<metric_family> all = metric_table(m, elections).take();
  for (metric_family& family : all) {
    const metric_labels& first = family.name.starts_with("redlock_election_") ? renamed : common;
    for (metric_series& s : family.series) {
      s.labels.insert(s.labels.begin(), first.begin(), first.end());
    }
  }
  return all;
}

std::string fault_in_labels(const metric_labels& common) {
  std::set<std::string_view> taken{"result", "reason", "node", "code", "le"};
  for (const auto& [name, value] : common) {
    if (is_label_name(name) && taken.insert(name).second) continue;
    return "the label name '" + name +
           "' must be unique, consist of letters, digits and '_', start with neither a digit "
           "nor __, and differ from result, reason, node, code and le";
  }
  return {};
}

}  // namespace redlock::detail
