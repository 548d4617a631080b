// The thresholds are also those of docs/monitoring/alerts.yml.

#include "diagnostics/headroom.h"

#include <fmt/format.h>

#include <algorithm>

#include "output/text.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

constexpr std::chrono::seconds expiry_notice = std::chrono::days{30};
constexpr double memory_percent_max = 80;

// Automatic renewal usually replaces a certificate when a third of its lifetime is left.
bool expires_soon(const platform::certificate_dates& c, std::chrono::sys_seconds now) {
  return c.expiry - now <= std::min(expiry_notice, (c.expiry - c.start) / 4);
}

std::string expiry_text(const platform::certificate_dates& c, std::chrono::sys_seconds now) {
  const auto day = std::chrono::floor<std::chrono::days>(c.expiry);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time(c.expiry - day);
  return fmt::format("{} on {}-{:02}-{:02} at {:02}:{:02} UTC",
                     c.expiry < now ? "expired" : "expires", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     time.hours().count(), time.minutes().count());
}

void check_memory(const node_report& n, std::vector<finding>& found) {
  const memory_use m = memory_of(n);
  if (!m.used || !m.limit) return;
  const double percent = 100 * static_cast<double>(*m.used) / static_cast<double>(*m.limit);
  if (percent < memory_percent_max) return;
  const std::string uses = fmt::format("uses {:.0f} % of {}", percent,
                                       m.has_maxmemory ? "its maxmemory" : "its machine's memory");
  const std::string policy =
      n.info.contains("maxmemory_policy") ? n.info.at("maxmemory_policy") : "";
  if (m.has_maxmemory && policy != "noeviction") {
    found.push_back(
        {severity::weak, "memory", n.node, uses + ", and evicts keys when that is full",
         "give the locks a server of their own, or raise maxmemory; see docs/your-redis.md"});
    return;
  }
  found.push_back({severity::weak, "memory", n.node,
                   uses + ", and grants no locks when that is full",
                   fmt::format("free memory or {}, but neither flush it nor let it evict; see "
                               "docs/runbook.md#memory-is-nearly-full",
                               m.has_maxmemory ? "raise maxmemory" : "add more")});
}

}  // namespace

memory_use memory_of(const node_report& n) {
  const auto bytes = [&n](const char* name) -> std::optional<std::int64_t> {
    const std::int64_t count =
        n.info.contains(name) ? util::number_in<std::int64_t>(n.info.at(name)).value_or(0) : 0;
    return count > 0 ? std::optional(count) : std::nullopt;
  };
  // A hidden maxmemory may be far below the machine's memory, which is then no substitute.
  const bool is_unlimited = n.info.contains("maxmemory") && n.info.at("maxmemory") == "0";
  return {bytes("used_memory"), bytes(is_unlimited ? "total_system_memory" : "maxmemory"),
          !is_unlimited};
}

std::optional<platform::certificate_dates> client_certificate_in(
    const std::vector<node_report>& all) {
  for (const node_report& n : all) {
    if (n.certificates.client) return n.certificates.client;
  }
  return {};
}

std::vector<finding> diagnose_headroom(const std::vector<node_report>& all,
                                       std::chrono::sys_seconds now) {
  constexpr const char* renew = "renew it; see docs/runbook.md#a-certificate-expires-soon";
  std::vector<finding> found;
  for (const node_report& n : all) {
    if (const auto& c = n.certificates.server; c && expires_soon(*c, now)) {
      found.push_back({severity::weak, "certificate", n.node,
                       "has a certificate in its chain that " + expiry_text(*c, now), renew});
    }
    check_memory(n, found);
  }
  if (const auto c = client_certificate_in(all); c && expires_soon(*c, now)) {
    found.push_back({severity::weak, "client_certificate", "",
                     "the client certificate, or one in its chain, " + expiry_text(*c, now),
                     renew});
  }
  return found;
}

}  // namespace redlock::tool
