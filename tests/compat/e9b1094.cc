// A program written against release e9b1094 (0.6.0). It uses the public names that this release
// added; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#include <redlock/redlock_c.h>

#include <future>
#include <string>
#include <vector>

#include "addresses.h"
#include "both_releases.h"

namespace {

void use_labels() {
  static_assert(label_bytes_max == client_name_bytes_max);
  redlock::testing::cluster nodes;
  nodes.manual_time();
  lock_manager locks(nodes.options());
  const lock_options o{.ttl = 20s, .fenced = true, .label = "job 7"};
  const lease held = locks.acquire("r", o).value();
  CHECK(held.token().ends_with("@job 7"));

  const std::vector<local_lock> all = locks.locks();
  CHECK(all.size() == 1 && all.front().label == "job 7");
  const auto& [resource, type, leases, held_for, fence, waiters, longest_wait] = all.front();
  CHECK(resource == "r" && leases == 1 && fence == held.fence());
  const auto& [ttl, wait, max_attempts, policy, retry_delay, retry_max, spin_interval, spin_budget,
               spin_tries, short_hold, long_hold, retry_pause, retry_context, renewal, max_hold,
               min_validity, stop_margin, fenced, owner, permits, stop] = o;
  CHECK(ttl == 20s && fenced && owner.empty());

  const std::string too_long(label_bytes_max + 1, 'x');
  CHECK(locks.acquire("s", {.label = too_long}).error().code() == errc::invalid_argument);
}

void count_holders(void* context, redlock_status status, const char* /*message*/,
                   redlock_inspection* seen) {
  CHECK(status == REDLOCK_OK);
  const std::size_t holders = redlock_inspection_holders(seen);
  redlock_inspection_free(seen);
  static_cast<std::promise<std::size_t>*>(context)->set_value(holders);
}

// The nodes are those of the enclosing sandbox.
void use_inspections_in_c() {
  redlock_options* of_manager = nullptr;
  redlock_options* of_lock = nullptr;
  redlock_manager* locks = nullptr;
  redlock_lease* held = nullptr;
  CHECK(redlock_options_new(&of_manager, nullptr) == REDLOCK_OK);
  CHECK(redlock_options_set_int(of_manager, "node_timeout_ms", 10'000, nullptr) == REDLOCK_OK);
  CHECK(redlock_manager_new(of_manager, &locks, nullptr) == REDLOCK_OK);
  CHECK(redlock_options_new(&of_lock, nullptr) == REDLOCK_OK);
  CHECK(redlock_options_set_text(of_lock, "label", "job 8", 5, nullptr) == REDLOCK_OK);
  CHECK(redlock_options_set_int(of_lock, "wait_ms", 30'000, nullptr) == REDLOCK_OK);
  CHECK(redlock_acquire(locks, "c", 1, of_lock, nullptr, &held, nullptr) == REDLOCK_OK);

  redlock_inspection* seen = nullptr;
  std::size_t length = 0;
  CHECK(redlock_inspect(locks, "c", 1, &seen, nullptr) == REDLOCK_OK);
  CHECK(redlock_inspection_holders(seen) == 1 && redlock_inspection_remaining_ms(seen, 0) > 0);
  CHECK(redlock_inspection_holder(seen, 0, &length) == std::string("job 8") && length == 5);
  redlock_inspection_free(seen);

  std::promise<std::size_t> holders;
  const redlock_inspection_callback callback = count_holders;
  CHECK(redlock_inspect_async(locks, "free", 4, callback, &holders, nullptr) == REDLOCK_OK);
  CHECK(holders.get_future().get() == 0);

  redlock_lease_free(held);
  redlock_manager_free(locks);
  redlock_options_free(of_lock);
  redlock_options_free(of_manager);
}

}  // namespace

int main() {
  use_labels();
  use_inspections_in_c();
}
