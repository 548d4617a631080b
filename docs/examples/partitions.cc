// Spreads resources over several independent sets of masters. Each argument lists one set:
//
//   example_partitions a1,a2,a3 b1,b2,b3
//
// All clients must list the same sets in the same order, and use the same hash. std::hash will not
// do, since it may differ between standard libraries and runs. A lock on several resources must
// stay in one set, so this example hashes only the tenant in "tenant/account/7".
//
// Never change the mapping while clients run: old and new clients would ask different masters, and
// both would get the lock. Adding, removing or reordering sets changes it, but replacing a node
// within a set does not. To change it:
// 1. Make all clients release the resources that move, and stop acquiring them.
// 2. Wait for the longest TTL, so that the leases of paused or unreachable clients expire. No
//    client with the old mapping may renew or acquire these resources again.
// 3. With fencing, check that the new masters' clocks, in microseconds since 1970, are past the
//    highest fence so far. The new set has no counters, so its fences start from the clock.
// 4. Give all clients the new mapping, and resume.
//
// The modulo below moves at least half of the tenants when a set is added. To move one tenant at a
// time, use an explicit table.

#include <redlock/redlock.h>

#include <cstdint>
#include <cstdio>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace {

// 64-bit FNV-1a. std::hash may differ between standard libraries, and even between runs.
constexpr std::uint64_t stable_hash(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : text) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return hash;
}
static_assert(stable_hash("foobar") == 0x85944171f73967e8);

// Only the tenant is hashed, so that its resources can be locked together.
std::string_view tenant_of(std::string_view resource) {
  return resource.substr(0, resource.find('/'));
}

class partitioned_locks {
 public:
  // REQUIRES: at least one list.
  explicit partitioned_locks(const std::vector<std::string>& node_lists) {
    for (const std::string& list : node_lists) {
      managers_.emplace_back(redlock::options{.nodes = redlock::parse_nodes(list)});
    }
  }

  [[nodiscard]] std::size_t partition_of(std::string_view resource) const {
    const std::uint64_t hash = stable_hash(tenant_of(resource));
    return (hash ^ (hash >> 32)) % managers_.size();  // FNV's low bits alone mix poorly
  }

  // Compares tenants, not partitions, so that a valid set stays valid with more partitions.
  redlock::result<redlock::lease> acquire(std::span<const std::string> resources,
                                          const redlock::lock_options& how = {}) {
    if (resources.empty()) return redlock::failure(redlock::errc::invalid_argument, "no resource");
    for (const std::string& resource : resources) {
      if (tenant_of(resource) != tenant_of(resources.front())) {
        return redlock::failure(redlock::errc::invalid_argument, "the set spans several tenants");
      }
    }
    return managers_[partition_of(resources.front())].acquire(resources, how);
  }

 private:
  std::deque<redlock::lock_manager> managers_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fputs("usage: example_partitions NODES...\n", stderr);
    return 64;
  }
  partitioned_locks locks({argv + 1, argv + argc});

  for (const std::string tenant : {"acme", "globex", "initech", "umbrella"}) {
    const std::vector accounts{tenant + "/account/1", tenant + "/account/2"};
    const auto lease = locks.acquire(accounts, {.wait = std::chrono::seconds{10}, .fenced = true});
    if (!lease) {
      std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
      return 69;
    }
    std::printf("%s: partition %zu\n", tenant.c_str(), locks.partition_of(tenant));
  }

  const std::vector<std::string> mixed{"acme/account/1", "globex/account/1"};
  const auto refused = locks.acquire(mixed);
  if (refused) return 70;
  std::printf("refused: %s\n", refused.error().message().c_str());
  return 0;
}
