// Closes the descriptors that a forked process has inherited.

#include "process/descriptor.h"

#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "output/text.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

// close_range(), which musl does not declare. Linux before 5.9 and some sandboxes refuse the call.
void close_from(int first) {
#ifdef SYS_close_range
  if (::syscall(SYS_close_range, first, ~0U, 0) == 0) return;
#endif
  std::vector<int> open;  // the listing has a descriptor too, so nothing is closed during it
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    open.push_back(util::number_in<int>(entry->path().filename().native()).value_or(0));
  }
  for (const int fd : open) {
    if (fd >= first) ::close(fd);
  }
}

}  // namespace

void close_all_but(std::initializer_list<int> kept) {
  const int last = std::max(kept);
  for (int fd = 0; fd < last; ++fd) {
    if (std::ranges::find(kept, fd) == kept.end()) ::close(fd);
  }
  close_from(last + 1);
}

}  // namespace redlock::tool
