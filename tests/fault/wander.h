// wander: a client that takes, renews, loses and gives back locks at random, until the ledger says
// that it is over.

#ifndef REDLOCK_FAULT_WANDER_H
#define REDLOCK_FAULT_WANDER_H

#include <chrono>
#include <memory>
#include <vector>

#include "client_plan.h"
#include "forked_child.h"
#include "ledger.h"
#include "random.h"
#include "redlock/redlock.h"

namespace redlock::fault {

// Ends the process with a message where the library breaks a promise that only its user can see.
// One thread.
class wanderer {
 public:
  wanderer(const client_plan& plan, book& shared);
  void run();

 private:
  using milliseconds = std::chrono::milliseconds;

  void round();
  using numbers = std::vector<std::uint32_t>;  // of resources
  [[nodiscard]] numbers draw_resources();
  [[nodiscard]] std::uint32_t draw_owner(bool fenced);
  void count_grant(grant_kind kind);
  void upgrade(const lease& read, std::uint32_t resource, const lock_options& o,
               std::uint32_t owner);
  void hold(lease held, const numbers& resources, milliseconds ttl, std::uint32_t most,
            std::uint32_t owner);
  void enter_again(const lease& held, const std::string& resource, const lock_options& o);
  [[nodiscard]] bool write(const lease& held, const numbers& resources);
  void give_back(lease held, const numbers& resources, const lock_options& o);
  void keep_lost(clock::time_point valid_until);
  void expect_signal(const lease& lost);
  void close_manager();

  [[nodiscard]] phase now() const { return static_cast<phase>(shared_.now.load()); }

  const client_plan plan_;
  book& shared_;
  page& page_;
  random random_;
  const redlock::options options_;
  std::unique_ptr<lock_manager> locks_;
  forked_child child_;
};

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_WANDER_H
