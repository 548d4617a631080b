// prometheus_families: turns one manager's metrics into those of prometheus-cpp. For prometheus.h.

#ifndef REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H
#define REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H

#include <prometheus/metric_family.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "redlock/metrics.h"

namespace redlock::detail {

class prometheus_families {
 public:
  using metric = prometheus::ClientMetric;
  using family = prometheus::MetricFamily;
  using label = metric::Label;

  // Every metric gets `labels`, which must outlive this object.
  explicit prometheus_families(const std::vector<label>& labels) noexcept : labels_(labels) {}

  // Always returns the same families in the same order.
  [[nodiscard]] std::vector<family> of(const metrics& m,
                                       const std::vector<local_lock>& elections) const {
    std::vector<family> all;
    add_locks(m, all);
    add_nodes(m, all);
    add_elections(elections, all);
    return all;
  }

 private:
  void add_locks(const metrics& m, std::vector<family>& all) const {
    family acquires = counters("acquires", "Acquires that have ended, by result.");
    acquires.metric.push_back(count(m.grants, {{"result", "granted"}}));
    // Also those that never came, so that the first one is seen as an increase.
    std::map<errc, std::uint64_t> failures = m.failures;
    for (const errc why : {errc::held_by_other, errc::no_quorum, errc::too_slow, errc::lost,
                           errc::cancelled, errc::shut_down, errc::invalid_argument,
                           errc::would_deadlock, errc::limit_reached, errc::bad_configuration}) {
      failures.try_emplace(why, 0);
    }
    for (const auto& [why, times] : failures) {
      acquires.metric.push_back(count(times, {{"result", std::string(to_string(why))}}));
    }
    all.push_back(std::move(acquires));
    all.push_back(counters("attempts", "How often the nodes were asked for a lock.", m.attempts));
    all.push_back(
        counters("rollbacks", "Attempts that failed and left keys to take back.", m.rollbacks));
    family renewals = counters("renewals", "Renewals, by result.");
    renewals.metric = {count(m.renewals, {{"result", "confirmed"}}),
                       count(m.failed_renewals, {{"result", "failed"}})};
    all.push_back(std::move(renewals));
    family losses = counters("losses", "Leases that were lost, by reason.");
    losses.metric = {count(m.ran_out, {{"reason", "ran_out"}}),
                     count(m.disowned, {{"reason", "disowned"}}),
                     count(m.reached_max_hold, {{"reason", "max_hold"}})};
    all.push_back(std::move(losses));
    all.push_back(counters("unconfirmed_releases", "Releases that no quorum has confirmed.",
                           m.unconfirmed_releases));
    all.push_back(gauges("acquiring", "Acquires that go on, most of them waiting.", m.acquiring));
    all.push_back(gauges("leases", "Leases that are held.", m.leases));
    all.push_back(
        age("oldest_hold", "The age of the oldest lease, except in elections.", m.oldest_hold));
    all.push_back(
        age("longest_wait", "The age of the oldest acquire, except in elections.", m.longest_wait));
    all.push_back(gauges("quorum", "How many nodes must agree.", m.quorum));
    all.push_back(gauges("voters", "Nodes that can vote, in the lane with the fewest.", m.voters));
    all.push_back(durations("acquire", "From the call to the grant.", m.time_to_lock));
    all.push_back(durations("hold", "From the grant to the end of a lease.", m.hold_time));
    all.push_back(durations("renewal_slack", "What was left of a lease when it was renewed.",
                            m.renewal_slack));
    all.push_back(
        gauges("admission_queue", "Attempts that wait for room on the nodes.", m.admission_queue));
    all.push_back(durations("admission_delay",
                            "The time that attempts waited for room on the nodes.",
                            m.admission_delay));
  }

  void add_nodes(const metrics& m, std::vector<family>& all) const {
    family up = gauges("node_up", "1 if the node is connected, and not known to refuse writes.");
    family votes = gauges("node_votes", "1 if it also has a vote on acquires.");
    family warnings = gauges("node_warning", "1 for each warning that the node has, by code.");
    family connects = counters("node_connects", "Connections that were set up.");
    family timeouts = counters("node_timeouts", "Commands that were not answered in time.");
    family errors = counters("node_errors", "Errors that the node replied, by code.");
    family replies = durations("node_reply", "From a command to its reply.");
    for (const node_metrics& n : m.nodes) {
      const label node{"node", n.status.node};
      const bool is_up = n.status.state == node_state::up;
      up.metric.push_back(value(is_up ? 1 : 0, {node}));
      votes.metric.push_back(
          value(is_up && n.status.no_vote == no_vote_reason::none ? 1 : 0, {node}));
      for (const node_warning& w : n.status.warnings) {
        warnings.metric.push_back(value(1, {node, {"code", w.code}}));
      }
      connects.metric.push_back(count(n.status.connects, {node}));
      timeouts.metric.push_back(count(n.timeouts, {node}));
      // An alert watches these codes. Starting them at 0 makes their first error an increase.
      std::map<std::string, std::uint64_t> by_code = n.errors;
      for (const char* code : {"OOM", "MISCONF", "NOREPLICAS"}) by_code.try_emplace(code, 0);
      for (const auto& [code, times] : by_code) {
        errors.metric.push_back(count(times, {node, {"code", code}}));
      }
      replies.metric.push_back(spread(n.reply_time, {node}));
    }
    for (family* f : {&up, &votes, &connects, &timeouts, &errors, &replies, &warnings}) {
      all.push_back(std::move(*f));
    }
  }

  void add_elections(const std::vector<local_lock>& elections, std::vector<family>& all) const {
    family candidates = gauges("election_candidates", "Campaigns in progress, by election.");
    family leaders = gauges("election_leaders", "Terms that are held, by election.");
    for (const local_lock& e : elections) {
      candidates.metric.push_back(of_election(e.resource, e.waiters));
      leaders.metric.push_back(of_election(e.resource, e.leases));
    }
    all.push_back(std::move(candidates));
    all.push_back(std::move(leaders));
  }

  // A user's own label may be named `election`. It is then renamed, as Prometheus would do.
  metric of_election(std::string_view name, std::uint64_t now) const {
    metric m = value(now, {});
    for (label& l : m.label) {
      if (l.name == "election") l.name = "exported_election";
    }
    m.label.push_back({"election", as_label_value(name)});
    return m;
  }

  // A name is any bytes, but one that is not UTF-8 would make Prometheus reject the whole page.
  static std::string as_label_value(std::string_view name) {
    constexpr std::string_view digit = "0123456789abcdef";
    std::string text;
    for (const char c : name) {
      const auto byte = static_cast<unsigned char>(c);
      if (byte >= 0x20 && byte < 0x7f && c != '\\') {
        text += c;
      } else {
        text += {'\\', 'x', digit[byte >> 4U], digit[byte & 15U]};
      }
    }
    return text;
  }

  static family named(const std::string& name, const char* help, prometheus::MetricType type) {
    return {"redlock_" + name, help, type, {}};
  }
  static family counters(const std::string& name, const char* help) {
    return named(name + "_total", help, prometheus::MetricType::Counter);
  }
  family counters(const std::string& name, const char* help, std::uint64_t only) const {
    family f = counters(name, help);
    f.metric = {count(only, {})};
    return f;
  }
  static family gauges(const std::string& name, const char* help) {
    return named(name, help, prometheus::MetricType::Gauge);
  }
  family gauges(const std::string& name, const char* help, std::uint64_t only) const {
    family f = gauges(name, help);
    f.metric = {value(only, {})};
    return f;
  }
  family age(const std::string& name, const char* help, std::chrono::nanoseconds only) const {
    family f = gauges(name + "_seconds", help);
    f.metric = {labelled({})};
    f.metric.front().gauge.value = std::chrono::duration<double>(only).count();
    return f;
  }
  static family durations(const std::string& name, const char* help) {
    return named(name + "_seconds", help, prometheus::MetricType::Histogram);
  }
  family durations(const std::string& name, const char* help, const histogram& only) const {
    family f = durations(name, help);
    f.metric = {spread(only, {})};
    return f;
  }

  metric labelled(std::vector<label> own) const {
    metric m;
    m.label = labels_;
    for (label& l : own) m.label.push_back(std::move(l));
    return m;
  }
  metric count(std::uint64_t times, std::vector<label> own) const {
    metric m = labelled(std::move(own));
    m.counter.value = static_cast<double>(times);
    return m;
  }
  metric value(std::uint64_t now, std::vector<label> own) const {
    metric m = labelled(std::move(own));
    m.gauge.value = static_cast<double>(now);
    return m;
  }
  metric spread(const histogram& h, std::vector<label> own) const {
    using seconds = std::chrono::duration<double>;
    metric m = labelled(std::move(own));
    m.histogram.sample_count = h.total();
    m.histogram.sample_sum = h.wide_sum().count();
    std::uint64_t so_far = 0;
    for (std::size_t i = 0; i < h.counts().size(); ++i) {
      so_far += h.counts()[i];
      const double bound = i < histogram::bounds.size() ? seconds(histogram::bounds[i]).count()
                                                        : std::numeric_limits<double>::infinity();
      m.histogram.bucket.push_back({so_far, bound});
    }
    return m;
  }

  const std::vector<label>& labels_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_PROMETHEUS_FAMILIES_H
