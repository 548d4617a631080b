// short_ttls: while it lives, no lock of this process may last longer than so (rule D6), and a node
// that may have forgotten locks votes again the sooner. For lock_managers made and gone meanwhile.

#ifndef REDLOCK_SUPPORT_SHORT_TTLS_H
#define REDLOCK_SUPPORT_SHORT_TTLS_H

#include <chrono>

#include "short_guards/short_guards.h"

namespace redlock::live {

class short_ttls {
 public:
  explicit short_ttls(std::chrono::milliseconds most) noexcept { detail::shorten_ttl_limit(most); }
  short_ttls(const short_ttls&) = delete;
  short_ttls& operator=(const short_ttls&) = delete;
  ~short_ttls() { detail::shorten_ttl_limit(before_); }

 private:
  const std::chrono::milliseconds before_ = detail::ttl_limit();
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_SHORT_TTLS_H
