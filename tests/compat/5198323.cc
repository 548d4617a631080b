// A program written against release 5198323 (0.10.0), with the names that it added; the programs of
// the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include "addresses.h"
#include "both_releases.h"

static_assert(frozen::are_unique(&histogram::wide_sum));

int main() {
  // The new member is no part of the structured binding.
  const endpoint brief("redis://a:1?fence_retention=1h");
  const auto [host, port, tls, path, user, password, database, durable, kind, more, group,
              sentinel_user, sentinel_password, vote_count, limit, guard, map, sentinel_tls] =
      brief;
  CHECK(host == "a" && port == 1 && brief.fence_retention == 1h);
  CHECK(endpoint("redis://a:1?fence_retention=2d").fence_retention == 48h);
  CHECK(endpoint("redis://a:1").fence_retention == 0s);

  histogram sums;
  for (int i = 0; i < 4; ++i) sums.add(nanoseconds::max() / 2);
  const std::chrono::duration<double> wide = sums.wide_sum();
  CHECK(sums.sum() == nanoseconds::max() && wide > 1.9 * sums.sum());

  const char* const nodes = std::getenv("REDLOCK_NODES");
  CHECK(nodes != nullptr);
  options o{.nodes = parse_nodes(nodes), .node_timeout = 10s};
  for (endpoint& e : o.nodes) e.fence_retention = 1h;
  lock_manager locks(std::move(o));
  CHECK(locks.acquire("job", {.ttl = 60s, .wait = 30s, .fenced = true}).value().fence() > 0);
}
