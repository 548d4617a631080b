// The library's gauges for the nodes, followed by those that only the probe has.

#include "output/probe_text.h"

#include "diagnostics/clock_offset.h"
#include "diagnostics/headroom.h"
#include "redlock/detail/prometheus_families.h"

namespace redlock::tool {
namespace {

using detail::metric_family;

// The library's other metrics would describe only the probe's own short life.
std::vector<metric_family> vote_gauges(std::size_t quorum, const std::vector<node_votes>& nodes) {
  metrics m;
  m.quorum = quorum;
  m.voters = voters(nodes);
  for (const node_status& n : nodes) m.nodes.emplace_back().status = n;
  std::vector<metric_family> all = detail::families_of(m, {});
  std::erase_if(all, [](const metric_family& f) {
    const bool is_about_nodes = f.name == "redlock_quorum" || f.name == "redlock_voters" ||
                                f.name.starts_with("redlock_node_");
    return !is_about_nodes || f.type != detail::metric_type::gauge;
  });
  return all;
}

double unix_time(std::chrono::sys_seconds t) {
  return static_cast<double>(t.time_since_epoch().count());
}

}  // namespace

std::string probe_text(std::size_t quorum, const std::vector<node_votes>& nodes,
                       const std::vector<node_report>& reports, std::chrono::sys_seconds now) {
  metric_family used{"redlock_node_memory_used_bytes", "The memory that the master uses."};
  metric_family limit{"redlock_node_memory_limit_bytes",
                      "The master's maxmemory, or else its machine's memory."};
  metric_family offset{"redlock_node_clock_offset_seconds",
                       "How far the master's clock is ahead of the others; negative if behind."};
  metric_family expiry{"redlock_node_certificate_expiry_timestamp_seconds",
                       "The earliest expiry in the master's verified chain."};
  metric_family start{"redlock_node_certificate_start_timestamp_seconds",
                      "The start of the master's certificate that expires first."};
  metric_family own_expiry{"redlock_client_certificate_expiry_timestamp_seconds",
                           "The earliest expiry in the chain of the probe's client certificate."};
  metric_family own_start{"redlock_client_certificate_start_timestamp_seconds",
                          "The start of the probe's certificate that expires first."};
  metric_family finished{"redlock_probe_timestamp_seconds", "When the probe finished."};
  for (const node_report& n : reports) {
    const detail::metric_labels node{{"node", n.node}};
    const memory_use memory = memory_of(n);
    if (memory.used) used.series.push_back({node, static_cast<double>(*memory.used)});
    if (memory.limit) limit.series.push_back({node, static_cast<double>(*memory.limit)});
    if (const auto off = clock_offset_of(n, reports)) {
      offset.series.push_back({node, std::chrono::duration<double>(off->ahead).count()});
    }
    if (const auto& c = n.certificates.server) {
      expiry.series.push_back({node, unix_time(c->expiry)});
      start.series.push_back({node, unix_time(c->start)});
    }
  }
  if (const auto c = client_certificate_in(reports)) {
    own_expiry.series.push_back({{}, unix_time(c->expiry)});
    own_start.series.push_back({{}, unix_time(c->start)});
  }
  finished.series.push_back({{}, unix_time(now)});
  return detail::prometheus_text(vote_gauges(quorum, nodes)) +
         detail::prometheus_text(
             {used, limit, offset, expiry, start, own_expiry, own_start, finished});
}

}  // namespace redlock::tool
