// outage: kills or freezes random servers, until it is destroyed. A server dies with the thread
// that has started it, so only the main thread may have one.

#ifndef REDLOCK_THREADS_OUTAGE_H
#define REDLOCK_THREADS_OUTAGE_H

#include <vector>

#include "dice.h"
#include "support/masters.h"

namespace redlock::threads {

class outage {
 public:
  explicit outage(live::masters& nodes) {
    for (live::redis_server& node : nodes) {
      if (one_in(4)) continue;
      const bool dies = one_in(2);
      dies ? node.kill() : node.stop();
      (dies ? dead_ : frozen_).push_back(&node);
    }
  }
  outage(const outage&) = delete;
  outage& operator=(const outage&) = delete;
  ~outage() {
    for (live::redis_server* node : frozen_) node->cont();
    for (live::redis_server* node : dead_) node->start();
  }

 private:
  std::vector<live::redis_server*> dead_;
  std::vector<live::redis_server*> frozen_;
};

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_OUTAGE_H
