// fault_service: the thread of a sandbox that answers `redlock fault`, and the requests to it.

#ifndef REDLOCK_TOOLS_FAULT_SERVICE_H
#define REDLOCK_TOOLS_FAULT_SERVICE_H

#include <atomic>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>

#include "faults/control_socket.h"
#include "faults/fault.h"
#include "faults/random_faults.h"
#include "process/descriptor.h"
#include "sandbox/server.h"
#include "sandbox/standalone_masters.h"

namespace redlock::tool {

// These ask the sandbox that this process runs in, and throw as ask_sandbox() does. fault_injector
// describes the results.
std::string inject_into_sandbox(const fault& f);
[[nodiscard]] sandbox_shape shape_of_sandbox();

// While it exists, only its thread may use the servers. That thread also reaps them, so a pid is
// never signalled after its process has been waited for.
class fault_service {
 public:
  // `standalone` is as for fault_injector. Throws failed(system).
  fault_service(const std::filesystem::path& directory, std::deque<server>& servers,
                std::optional<standalone_options> standalone);
  fault_service(const fault_service&) = delete;
  fault_service& operator=(const fault_service&) = delete;
  ~fault_service();

  // Call this when a child has ended. Thread safety: any thread.
  void notice_ends() noexcept { wake_.set(); }

 private:
  void serve(control_socket socket, std::deque<server>& servers,
             std::optional<standalone_options> standalone) noexcept;

  event wake_;
  std::atomic<bool> is_ending_ = false;
  std::thread thread_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_FAULT_SERVICE_H
