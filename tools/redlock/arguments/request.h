// What the command line asks for, as plain values; command_line.h reads it, one function each does
// it.

#ifndef REDLOCK_TOOLS_REQUEST_H
#define REDLOCK_TOOLS_REQUEST_H

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "exit_code.h"
#include "faults/fault.h"
#include "process/job_options.h"
#include "redlock/options.h"
#include "sandbox/standalone_masters.h"

namespace redlock::tool {

struct run_request {
  options nodes;  // and what else holds for all locks
  lock_options lock;
  std::chrono::nanoseconds wait_for_quorum{0};
  std::chrono::nanoseconds kill_after = std::chrono::seconds{5};
  std::chrono::nanoseconds hold_at_least{0};  // from the grant, also when CMD has ended
  std::chrono::nanoseconds once_per{0};       // from the grant to the keys' expiry; 0: off
  std::chrono::nanoseconds max_hold{0};       // from the grant to SIGTERM; 0: no limit
  std::string owner;                          // lock_options::owner
  std::string label;                          // lock_options::label
  bool shared = false;                        // with others that ask for it so; of one resource
  std::vector<std::string> resources;         // all are locked, or none
  std::vector<std::string> command;
  bool signal_command_only = false;
  child_policy children = child_policy::wait_after_success;
  bool quiet = false;  // about warnings, and a lock that another client holds
  int conflict_exit_code = exit_code::not_acquired;
};

struct acquire_request {
  options nodes;
  lock_options lock;
  std::chrono::nanoseconds wait_for_quorum{0};
  std::string label;  // lock_options::label
  std::string resource;
  bool json = false;
};

struct renew_request {
  options nodes;
  lock_options lock;
  std::string resource;
  std::string token;
  bool json = false;
};

struct release_request {
  options nodes;
  std::string resource;
  std::string token;
  bool force = false;  // without a token: whatever lock keys there are
  bool yes = false;
};

struct status_request {
  options nodes;
  std::vector<std::string> resources;
  bool json = false;
};

struct list_request {
  options nodes;
  std::string pattern;  // of resources, as KEYS takes it
  bool json = false;
};

struct top_request {
  options nodes;
  std::string pattern;
  std::chrono::nanoseconds every = std::chrono::seconds{2};
  unsigned times = 0;  // 0: without end
};

struct nodes_request {
  enum class voters : std::uint8_t { unspecified, quorum, all };
  options nodes;
  voters required = voters::unspecified;
  std::chrono::nanoseconds wait{0};
  bool after_restart = false;
  bool prometheus = false;
  bool json = false;
};

struct doctor_request {
  options nodes;
  std::vector<endpoint> change_to;  // empty: diagnose the nodes
  bool rewrite_sentinel_files = false;
  bool json = false;
};

struct bench_request {
  options nodes;
  std::chrono::nanoseconds span = std::chrono::seconds{2};
  unsigned at_once = 64;
  std::set<std::size_t> sizes;  // the numbers of nodes to measure; empty: all
  std::string plot;             // a file; empty: none
  bool json = false;
};

struct sandbox_request {
  redlock::topology topology = redlock::topology::standalone;
  unsigned nodes = 0;                // masters: standalone ones, Sentinel groups or shards
  std::vector<std::string> command;  // empty: a shell
  standalone_options standalone;
};

struct fault_request {
  std::optional<fault> one;           // empty: random ones, which the other members describe
  std::optional<std::uint64_t> seed;  // empty: a new one
  std::chrono::nanoseconds span = std::chrono::minutes{1};
};

// Help or version, to be printed.
struct text_request {
  std::string text;
};

using request =
    std::variant<text_request, run_request, acquire_request, renew_request, release_request,
                 status_request, list_request, top_request, nodes_request, doctor_request,
                 bench_request, sandbox_request, fault_request>;

// Each gives the tool's exit code, or throws failed or what the library throws.
[[nodiscard]] int run(const run_request& r);
[[nodiscard]] int acquire(const acquire_request& r);
[[nodiscard]] int renew(const renew_request& r);
[[nodiscard]] int release(const release_request& r);
[[nodiscard]] int status(const status_request& r);
[[nodiscard]] int list(const list_request& r);
[[nodiscard]] int top(const top_request& r);
[[nodiscard]] int nodes(const nodes_request& r);
[[nodiscard]] int probe(const options& o);  // nodes --prometheus
[[nodiscard]] int doctor(const doctor_request& r);
[[nodiscard]] int bench(const bench_request& r);
[[nodiscard]] int sandbox(const sandbox_request& r);
[[nodiscard]] int inject(const fault_request& r);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_REQUEST_H
