// Reads every /proc/PID/stat: the `children` files are optional in the kernel, and skip entries
// while processes exit.

#include "process/descendants.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "output/text.h"
#include "process/descriptor.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

std::optional<process> read_stat(int directory, const std::string& path) {
  const descriptor file(::openat(directory, path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 2048> buffer{};
  const ssize_t size = file ? ::read(file.fd(), buffer.data(), buffer.size()) : -1;
  if (size <= 0) return std::nullopt;
  std::string_view text(buffer.data(), static_cast<std::size_t>(size));

  // The name may contain spaces, newlines and parentheses.
  const auto open = text.find(" (");
  const auto close = text.rfind(") ");
  if (open == text.npos || close == text.npos) return std::nullopt;
  process p;
  p.id = util::number_in<pid_t>(text.substr(0, open)).value_or(0);
  p.name = text.substr(open + 2, close - open - 2);
  text.remove_prefix(close + 2);

  std::array<std::string_view, 34> field;  // numbered as in proc(5)
  for (std::size_t i = 3; i < field.size(); ++i) {
    const auto space = text.find(' ');
    if (space == text.npos) return std::nullopt;
    field[i] = text.substr(0, space);
    text.remove_prefix(space + 1);
  }
  p.is_zombie = field[3] == "Z";
  p.is_stopped = field[3] == "T";
  p.parent = util::number_in<pid_t>(field[4]).value_or(0);
  p.group = util::number_in<pid_t>(field[5]).value_or(0);
  p.started = util::number_in<std::uint64_t>(field[22]).value_or(0);
  p.ignored = util::number_in<std::uint64_t>(field[33]).value_or(0);
  return p;
}

// The id of the process's group in each PID namespace, from that of /proc inwards.
std::vector<pid_t> group_ids(const std::string& id) {
  constexpr std::string_view label = "NSpgid:";
  std::ifstream status("/proc/" + id + "/status");
  for (std::string line; std::getline(status, line);) {
    if (!line.starts_with(label)) continue;
    std::istringstream ids(line.substr(label.size()));
    return {std::istream_iterator<pid_t>(ids), std::istream_iterator<pid_t>()};
  }
  return {};
}

// How many levels our PID namespace is below that of /proc.
std::size_t namespace_depth() {
  static const std::size_t levels = group_ids("self").size();
  return levels == 0 ? 0 : levels - 1;
}

// Translates the group from the numbering of /proc to that of our namespace.
pid_t local_group(const process& p) {
  const auto depth = namespace_depth();
  if (depth == 0) return p.group;
  const auto ids = group_ids(std::to_string(p.id));
  return depth < ids.size() ? ids[depth] : 0;
}

std::multimap<pid_t, process> processes_by_parent() {
  std::multimap<pid_t, process> all;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    if (util::number_in<std::int64_t>(entry->path().filename().native()).value_or(0) == 0) continue;
    if (const auto p = read_stat(AT_FDCWD, entry->path() / "stat")) all.emplace(p->parent, *p);
  }
  return all;
}

}  // namespace

std::vector<process> descendants(const std::function<bool(const process&)>& skip) {
  const auto self = read_stat(AT_FDCWD, "/proc/self/stat");
  if (!self) return {};
  auto all = processes_by_parent();
  std::vector<process> found{*self};
  for (std::size_t i = 0; i < found.size(); ++i) {
    while (auto child = all.extract(found[i].id)) {
      process& p = child.mapped();
      // Its parent's id was reused during the scan.
      if (p.started < found[i].started) continue;
      p.is_child = i == 0;
      p.group = local_group(p);
      if (!skip(p)) found.push_back(std::move(p));
    }
  }
  found.erase(found.begin());
  return found;
}

std::vector<process> ancestors() {
  constexpr std::size_t depth_max = 1000;  // reused ids could form a cycle
  std::vector<process> found;
  std::optional<process> p = read_stat(AT_FDCWD, "/proc/self/stat");
  while (p && found.size() < depth_max) {
    p = read_stat(AT_FDCWD, fmt::format("/proc/{}/stat", p->parent));
    if (p) found.push_back(*p);
  }
  return found;
}

bool own_group_has_stopped_member() {
  const auto self = read_stat(AT_FDCWD, "/proc/self/stat");
  return self && std::ranges::any_of(processes_by_parent(), [&](const auto& entry) {
           return entry.second.is_stopped && entry.second.group == self->group;
         });
}

pid_t group_of_parent(std::string_view name, pid_t group) {
  for (const auto& [parent_id, p] : processes_by_parent()) {
    if (p.name != name || local_group(p) != group) continue;
    const auto parent = read_stat(AT_FDCWD, fmt::format("/proc/{}/stat", parent_id));
    // A fresh fork is still in its parent's group.
    if (parent && parent->group != p.group) return local_group(*parent);
  }
  return 0;
}

pid_t group_above(std::string_view name, pid_t group) {
  const auto all = processes_by_parent();
  const auto is_member = [group](const auto& child) { return local_group(child.second) == group; };
  for (const auto& [parent_id, p] : all) {
    if (p.name != name) continue;
    const auto [first, last] = all.equal_range(p.id);
    if (std::none_of(first, last, is_member)) continue;
    const auto parent = read_stat(AT_FDCWD, fmt::format("/proc/{}/stat", parent_id));
    if (parent) return local_group(*parent);
  }
  return 0;
}

delivery send_signal(const process& to, int signal) {
  // The open directory keeps referring to one process, whatever becomes of its id.
  const descriptor directory(
      ::open(fmt::format("/proc/{}", to.id).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return delivery::gone;
  const auto now = read_stat(directory.fd(), "stat");
  if (!now || !now->is(to)) return delivery::gone;
  if (::syscall(SYS_pidfd_send_signal, directory.fd(), signal, nullptr, 0) == 0) {
    return delivery::sent;
  }
  // Old kernels and some container runtimes lack that call.
  if (errno != ESRCH && namespace_depth() == 0 && ::kill(to.id, signal) == 0) return delivery::sent;
  return errno == ESRCH || now->is_zombie ? delivery::gone : delivery::refused;
}

std::optional<pid_t> refusing_member(pid_t group) {
  for (const process& p : descendants([](const process&) { return false; })) {
    if (p.group == group && send_signal(p, 0) == delivery::refused) return p.id;
  }
  return std::nullopt;
}

bool has_child(pid_t group) noexcept {
  siginfo_t info{};
  return ::waitid(group == 0 ? P_ALL : P_PGID, static_cast<id_t>(group), &info,
                  WEXITED | WNOHANG | WNOWAIT) == 0;
}

}  // namespace redlock::tool
