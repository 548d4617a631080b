#include "diagnostics/probe.h"

#include <cstdlib>
#include <future>
#include <memory>
#include <mutex>
#include <thread>

#include "diagnostics/each_node.h"
#include "diagnostics/node_reports.h"
#include "exit_code.h"
#include "output/probe_text.h"
#include "output/streams.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

struct probe_results {
  std::vector<node_votes> nodes;     // empty until all scratch locks have been tried
  std::vector<node_report> reports;  // of the masters that have answered or failed
};

// Thread safety: so_far() from any thread, also during run().
class probe_run {
 public:
  void run(const options& o) {
    const vote_map map = find_votes(o);
    // These run meanwhile, since the locks of a large, distant cluster can use up the time limit.
    auto reading = std::async(std::launch::async, [&] {
      for_each_server(o, map, [&](std::size_t i, detail::node_connection& to) {
        read_master(map.servers[i].name, to);
      });
    });
    std::vector<node_votes> tried = try_each_node(o, map, node_count(o));
    {
      const std::lock_guard lock(mutex_);
      results_.nodes = std::move(tried);
    }
    reading.get();
  }

  [[nodiscard]] probe_results so_far() const {
    const std::lock_guard lock(mutex_);
    return results_;
  }

 private:
  void read_master(const std::string& name, detail::node_connection& to) {
    node_report n;
    n.node = name;
    try {
      n.info = fields_of(to.ask({words{"INFO", "memory"}}).front());
      read_clock(n, to);
    } catch (const std::runtime_error& why) {
      n.error = why.what();
    }
    n.certificates = to.certificates();
    const std::lock_guard lock(mutex_);
    results_.reports.push_back(std::move(n));
  }

  mutable std::mutex mutex_;
  probe_results results_;
};

}  // namespace

int probe(const options& o) {
  // The thread is detached, since nothing can interrupt a name lookup or the reading of a file.
  const auto running = std::make_shared<probe_run>();
  std::packaged_task<void()> task([running, o] { running->run(o); });
  std::future<void> done = task.get_future();
  std::thread(std::move(task)).detach();
  const bool is_late =
      done.wait_for(5 * (o.connect_timeout + o.node_timeout)) == std::future_status::timeout;
  if (!is_late) done.get();

  probe_results seen = running->so_far();
  // A slow probe is no outage. A client's view needs no scratch locks, and never blocks.
  if (seen.nodes.empty()) seen.nodes = await_nodes(lock_manager(o), o);
  std::ranges::sort(seen.reports, {}, &node_report::node);
  print(probe_text(quorum_of(o), seen.nodes, seen.reports,
                   std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now())));
  for (const node_status& n : seen.nodes) {
    if (!n.last_error.empty()) warn(printable(n.node + ": " + n.last_error));
  }
  if (!is_late) return exit_code::ok;
  warn("some checks did not finish in time, and are left out");
  flush_errors();
  std::_Exit(exit_code::ok);  // exit() would destroy static objects that the thread may still use
}

}  // namespace redlock::tool
