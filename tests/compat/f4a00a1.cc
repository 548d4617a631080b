// A program written against release f4a00a1 (0.9.0). That release added no public name, so this
// relies on a warning that it added; the programs of the earlier releases use the names.
// Frozen: if this stops compiling or passing, fix the library.

#include <algorithm>

#include "addresses.h"
#include "both_releases.h"

int main() {
  const auto [host, port, tls, path, user, password, database, durable, kind, more, group,
              sentinel_user, sentinel_password, vote_count, limit, guard, map, sentinel_tls] =
      endpoint("redis://a:1?ttl_limit=10s");
  CHECK(host == "a" && port == 1 && limit == 10s && guard && !sentinel_tls);

  const char* const nodes = std::getenv("REDLOCK_NODES");
  CHECK(nodes != nullptr);

  // A release that finds the keys of a valid lease gone raises the warning lost_keys.
  lock_manager locks({.nodes = parse_nodes(nodes), .node_timeout = 10s});
  const auto has_warning = [](const node_status& n) {
    return std::ranges::count(n.warnings, "lost_keys", &node_warning::code) > 0;
  };
  const auto end = clock::now() + 60s;
  while (std::ranges::none_of(locks.nodes(), has_warning)) {
    CHECK(clock::now() < end);
    lease held = locks.acquire("job", {.ttl = 60s, .wait = 30s}).value();
    CHECK(std::system("redlock release --force --yes --node-timeout 10s job") != -1);  // NOLINT
    static_cast<void>(held.release());
  }
}
