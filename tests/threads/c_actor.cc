// Uses a manager of the C API, and frees its handles in any order, each on a thread of its own.

#include <poll.h>

#include "actors.h"
#include "redlock/redlock_c.h"

namespace redlock::threads {
namespace {

void expect_ok(redlock_status status) {
  if (status != REDLOCK_OK) violated(std::string("a C call fails: ") + redlock_status_name(status));
}

redlock_manager* new_c_manager(const std::string& uri) {
  redlock_options* o = nullptr;
  redlock_manager* manager = nullptr;
  expect_ok(redlock_options_new(&o, nullptr));
  expect_ok(redlock_options_set_text(o, "nodes", uri.data(), uri.size(), nullptr));
  expect_ok(redlock_options_set_int(o, "restart_guard", 0, nullptr));
  expect_ok(redlock_options_set_int(o, "node_timeout_ms", 14'000, nullptr));
  expect_ok(redlock_manager_new(o, &manager, nullptr));
  redlock_options_free(o);
  return manager;
}

// Returns null if the acquire was too slow for the short TTL.
redlock_lease* acquire_short_lease(redlock_manager* manager, const std::string& resource) {
  redlock_options* o = nullptr;
  redlock_lease* held = nullptr;
  expect_ok(redlock_options_new(&o, nullptr));
  expect_ok(redlock_options_set_int(o, "ttl_ms", 40, nullptr));
  expect_ok(redlock_options_set_int(o, "renew_every_ms", 0, nullptr));
  const redlock_status status =
      redlock_acquire(manager, resource.data(), resource.size(), o, nullptr, &held, nullptr);
  redlock_options_free(o);
  return status == REDLOCK_OK ? held : nullptr;
}

void count_and_free(void* count, redlock_status /*status*/, const char* /*message*/,
                    redlock_lease* held) {
  redlock_lease_free(held);
  ++*static_cast<std::atomic<int>*>(count);
}

void end_c_lease(redlock_lease* held, int stop_fd) {
  if (held != nullptr && one_in(2)) {
    redlock_lease_release(held, nullptr);
    pollfd stop{.fd = stop_fd, .events = POLLIN, .revents = 0};
    if (::poll(&stop, 1, 10'000) != 1) violated("the stop descriptor stays silent after a release");
  }
  redlock_lease_free(held);
}

}  // namespace

void use_the_c_api(trial& r) {
  const open_call call("the C API");
  redlock_manager* const manager = new_c_manager(r.nodes()[0].uri());
  redlock_lease* const held = acquire_short_lease(manager, r.new_resource(false));
  int stop_fd = -1;
  if (held != nullptr) expect_ok(redlock_lease_stop_fd(held, &stop_fd, nullptr));

  // The campaign and the acquire compete for one lock.
  const std::string name = r.new_resource(true);
  redlock_cancel* cancel = nullptr;
  redlock_election* candidate = nullptr;
  std::atomic<int> callbacks = 0;
  expect_ok(redlock_cancel_new(&cancel, nullptr));
  expect_ok(redlock_election_new(manager, name.data(), name.size(), nullptr, &candidate, nullptr));
  expect_ok(redlock_campaign_async(candidate, cancel, count_and_free, &callbacks, nullptr));
  expect_ok(redlock_acquire_async(manager, name.data(), name.size(), nullptr, cancel,
                                  count_and_free, &callbacks, nullptr));

  const auto moment = clock::now() + (one_in(2) ? 0ms : 1ms * redlock_lease_remaining_ms(held));
  const auto at_the_moment = [moment](auto f) {
    return in_a_thread([=] {
      sleep_until_about(moment);
      f();
    });
  };
  const std::jthread enders[] = {
      at_the_moment([&] {
        redlock_manager_free(manager);
        if (callbacks != 2) violated("redlock_manager_free() returns without two callbacks");
      }),
      at_the_moment([&] {
        expect_ok(redlock_cancel_request(cancel, nullptr));
        redlock_cancel_free(cancel);
      }),
      at_the_moment([&] { redlock_election_free(candidate); }),
      at_the_moment([&] { end_c_lease(held, stop_fd); })};
}

}  // namespace redlock::threads
