// A holder keeps an anonymous file open. Its first line is the number of permits, and each further
// one names a resource and its holder.

#include "process/ancestor_locks.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "output/text.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

constexpr const char* held_file_name = "redlock-held";

// Printable text contains neither a tab nor a line end.
std::string held_line(std::string_view resource, std::string_view holder) {
  return printable(resource) + '\t' + printable(holder);
}

// The permits with which the process shows this lock. Empty if it does not, or is another user's.
std::optional<std::int64_t> permits_shown(const process& p, std::string_view resource,
                                          std::string_view holder) {
  const std::string wanted = held_line(resource, holder);
  namespace fs = std::filesystem;
  const std::string link = fmt::format("/memfd:{} (deleted)", held_file_name);
  std::error_code error;
  for (fs::directory_iterator entry(fmt::format("/proc/{}/fd", p.id), error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code closed;
    if (fs::read_symlink(entry->path(), closed).native() != link) continue;
    std::ifstream file(entry->path());
    std::string permits;
    std::getline(file, permits);
    for (std::string line; std::getline(file, line);) {
      if (holder.empty() ? line.starts_with(wanted) : line == wanted)
        return util::number_in<std::int64_t>(permits).value_or(0);
    }
  }
  return {};
}

// Containers can share a host name, and each has a process 1.
bool is_named_in(std::string_view holder, const process& p) {
  std::array<char, 256> host{};
  if (p.id == 1 || ::gethostname(host.data(), host.size() - 1) != 0) return false;
  const std::string name = fmt::format("{}:{}", host.data(), p.id);
  const auto continues_it = [holder](std::size_t i) {
    return i < holder.size() &&
           (std::isalnum(static_cast<unsigned char>(holder[i])) != 0 || holder[i] == '-');
  };
  const std::size_t at = holder.find(name);
  return at != holder.npos && (at == 0 || !continues_it(at - 1)) && !continues_it(at + name.size());
}

}  // namespace

descriptor show_to_descendants(std::span<const std::string> resources, std::string_view holder,
                               std::uint32_t permits) {
  std::string text = fmt::format("{}\n", permits);
  for (const std::string& resource : resources) text += held_line(resource, holder) + '\n';
  descriptor file(::memfd_create(held_file_name, MFD_CLOEXEC));
  if (file && ::write(file.fd(), text.data(), text.size()) < 0) file.close();
  return file;
}

std::optional<process> ancestor_holding(std::string_view resource, std::string_view holder,
                                        std::uint32_t permits) {
  std::uint32_t permits_held = 0;
  for (const process& p : ancestors()) {
    const std::optional<std::int64_t> shown = permits_shown(p, resource, holder);
    if (!shown && !is_named_in(holder, p)) continue;
    if (shown.value_or(permits) != permits || ++permits_held >= permits) return p;
  }
  return {};
}

}  // namespace redlock::tool
