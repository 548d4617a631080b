// Redis counts its open migrations. Valkey lists them together with the finished ones.

#include "diagnostics/atomic_migration.h"

#include <algorithm>

#include "diagnostics/each_node.h"
#include "output/text.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

atomic_migration refused(const reply& error, const char* rule) {
  return {.refusal = error.text, .rule = error.text.starts_with("NOPERM") ? rule : ""};
}

atomic_migration migration_on_redis(detail::node_connection& to) {
  const reply info = to.ask({words{"CLUSTER", "INFO"}}).front();
  if (info.is == reply::type::error) return refused(info, "+cluster|info");
  return {.is_open =
              util::number_in<std::int64_t>(fields_of(info)["cluster_slot_migration_active_tasks"])
                  .value_or(0) != 0};
}

atomic_migration migration_on_valkey(detail::node_connection& to) {
  const reply jobs = to.ask({words{"CLUSTER", "GETSLOTMIGRATIONS"}}).front();
  if (jobs.is == reply::type::error) return refused(jobs, "+cluster|getslotmigrations");
  const auto is_running = [](const reply& job) {
    const std::string state = pairs_of(job)["state"];
    return state != "success" && state != "failed" && state != "cancelled";
  };
  return {.is_open = std::ranges::any_of(jobs.items, is_running)};
}

}  // namespace

atomic_migration find_atomic_migration(detail::node_connection& to) {
  const reply info = to.ask({words{"INFO", "server"}}).front();
  if (info.is == reply::type::error) return refused(info, "+info");
  auto fields = fields_of(info);
  if (version_in(fields["valkey_version"]) >= std::pair{9, 0}) return migration_on_valkey(to);
  if (version_in(fields["redis_version"]) >= std::pair{8, 4}) return migration_on_redis(to);
  return {};
}

}  // namespace redlock::tool
