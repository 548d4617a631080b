// control_socket: how `redlock fault` asks the process of its sandbox. A connection carries one
// request and one reply. The socket is in the sandbox's directory, which only its user can enter.

#ifndef REDLOCK_TOOLS_CONTROL_SOCKET_H
#define REDLOCK_TOOLS_CONTROL_SOCKET_H

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "process/descriptor.h"

namespace redlock::tool {

// The environment variable with the sandbox's directory.
inline constexpr const char* sandbox_variable = "REDLOCK_SANDBOX";

// Returns the reply of the sandbox that this process runs in. Throws failed: the sandbox's refusal,
// `usage` outside a sandbox, or `unavailable` if the sandbox ends meanwhile.
[[nodiscard]] std::string ask_sandbox(const std::string& request);

// The sandbox's end. Thread safety: one thread at a time.
class control_socket {
 public:
  // Returns the reply to a request, or throws failed.
  using handler = std::function<std::string(const std::string&)>;

  // Throws failed(system).
  explicit control_socket(const std::filesystem::path& directory);

  // Answers requests, one at a time, until `wake` is readable. A silent caller holds up no other.
  void serve(int wake, const handler& answer);

 private:
  descriptor listener_;
  std::vector<descriptor> callers_;
};

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_CONTROL_SOCKET_H
