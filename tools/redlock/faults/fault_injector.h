// fault_injector: applies faults to the servers of a sandbox, and to its routes.

#ifndef REDLOCK_TOOLS_FAULT_INJECTOR_H
#define REDLOCK_TOOLS_FAULT_INJECTOR_H

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "faults/fault.h"
#include "faults/random_faults.h"
#include "faults/relay_loop.h"
#include "sandbox/server.h"
#include "sandbox/standalone_masters.h"

namespace redlock::tool {

// Thread safety: one thread. The servers that it starts end with that thread.
class fault_injector {
 public:
  // `standalone` is empty for a Sentinel deployment or a cluster. Waits fail once `is_ending` is
  // true. The references must outlive the injector.
  fault_injector(std::deque<server>& servers, std::optional<standalone_options> standalone,
                 const std::atomic<bool>& is_ending)
      : servers_(servers), standalone_(standalone), is_ending_(is_ending) {}

  // Returns once the fault has taken effect. The result is a route's node list, or else empty.
  // Throws failed; with `usage`, nothing has changed.
  std::string apply(const fault& f);

  // Throws failed(usage) unless random faults can use all servers.
  [[nodiscard]] sandbox_shape shape();

 private:
  using numbers = std::vector<unsigned>;

  [[nodiscard]] server& server_at(unsigned number) { return servers_[number - 1]; }
  [[nodiscard]] numbers own_servers();
  void expect_standalone(const char* what) const;
  void expect_own(const numbers& all);
  void start(const numbers& all);
  void await(unsigned number, const char* goal, const std::function<bool(server&)>& is_done);
  void lose_keys(const fault& f);
  [[nodiscard]] std::string make_route(const std::string& name);
  void disturb_routes(const fault& f);
  void heal();

  std::deque<server>& servers_;
  const std::optional<standalone_options> standalone_;
  const std::atomic<bool>& is_ending_;
  std::optional<relay_loop> relays_;                          // from the first route on
  std::map<std::string, std::vector<std::uint16_t>> routes_;  // each with a relay for each server
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_FAULT_INJECTOR_H
