// actor: a client of the library in a process of its own (actor_main.cc).

#ifndef REDLOCK_SUPPORT_ACTOR_H
#define REDLOCK_SUPPORT_ACTOR_H

#include <string>

#include "masters.h"
#include "process.h"

namespace redlock::live {

class actor {
 public:
  actor(const std::string& role, const std::string& argument, masters& nodes);

  [[nodiscard]] live::process& process() noexcept { return process_; }
  // Waits until it has printed this line, among others. False if it does not.
  [[nodiscard]] bool says(const std::string& line);

 private:
  live::process process_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_ACTOR_H
