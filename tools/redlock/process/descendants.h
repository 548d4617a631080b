// Finds the descendants and ancestors of this process through /proc, and signals them.

#ifndef REDLOCK_TOOLS_DESCENDANTS_H
#define REDLOCK_TOOLS_DESCENDANTS_H

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redlock::tool {

struct process {
  // Numbered as in /proc, which may belong to an outer PID namespace: do not pass these to kill().
  pid_t id = 0;
  pid_t parent = 0;

  pid_t group = 0;            // numbered as in our own namespace
  std::uint64_t started = 0;  // clock ticks since boot; tells apart two users of one id
  std::uint64_t ignored = 0;  // bit n - 1 stands for signal n, up to 31
  std::string name;
  bool is_child = false;
  bool is_zombie = false;
  bool is_stopped = false;

  [[nodiscard]] bool is(const process& p) const { return id == p.id && started == p.started; }
  [[nodiscard]] bool ignores(int signal) const { return ((ignored >> (signal - 1)) & 1U) != 0; }
};

// Parents come before their children, and zombies are included. A process for which `skip` is true
// is left out with all its descendants. Empty without /proc. May miss processes forked meanwhile.
[[nodiscard]] std::vector<process> descendants(const std::function<bool(const process&)>& skip);

// The parent first. Empty without /proc. Their `group` is numbered as in /proc.
[[nodiscard]] std::vector<process> ancestors();

// Whether a signal has stopped a process of our group. False without /proc.
[[nodiscard]] bool own_group_has_stopped_member();

// The group of the parent of the process in `group` that has this name, or 0. Both groups are
// numbered as in our own namespace.
[[nodiscard]] pid_t group_of_parent(std::string_view name, pid_t group);

// Finds a process with this name and a child in `group`, and returns its parent's group, or 0.
[[nodiscard]] pid_t group_above(std::string_view name, pid_t group);

enum class delivery : std::uint8_t { sent, gone, refused };

// Checks that the process's id was not reused. A zombie that refuses the signal counts as gone.
[[nodiscard]] delivery send_signal(const process& to, int signal);

// A descendant in this process group that we may not signal. kill() reports success for a group if
// it has reached any member.
[[nodiscard]] std::optional<pid_t> refusing_member(pid_t group);

// Whether this process has a child that it has not reaped: in that process group, or in any for 0.
[[nodiscard]] bool has_child(pid_t group = 0) noexcept;

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_DESCENDANTS_H
