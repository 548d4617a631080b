// Tests how a ttl_limit shortens the guard of a new deployment, in each topology (D11).

#include "sim/owners/replicated_set.h"
#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

class a_new_deployment : public scripted_world, public ::testing::WithParamInterface<topology> {
 protected:
  a_new_deployment() {
    detail::shorten_ttl_limit(60s);
    if (GetParam() == topology::standalone) {
      add_server().restart(0);
      node_ = endpoint_of(0, 0);
    } else {
      node_ = set_.emplace(run_, servers_, GetParam() == topology::cluster ? 3 : 0).as_endpoint();
    }
  }

  std::optional<replicated_set> set_;
  endpoint node_;
};

TEST_P(a_new_deployment, grants_locks_up_to_its_ttl_limit_once_that_has_passed) {
  node_.ttl_limit = 10s;
  start(node_);
  pass((GetParam() == topology::standalone ? 11'100 : 14'200) * ms);
  EXPECT_NE(try_lock(), "granted");
  pass(2'000 * ms);
  EXPECT_EQ(try_lock(), "granted");
  const result<lease> longer = locks_->acquire(lock_keys[1], {.ttl = 10'001ms});
  EXPECT_TRUE(!longer && longer.error().code() == errc::invalid_argument);
  EXPECT_EQ(warnings(), "");
}

TEST_P(a_new_deployment, keeps_its_guard_for_a_client_that_has_only_a_short_max_ttl) {
  options_.max_ttl = 10s;
  start(node_);
  pass(59'000 * ms);
  EXPECT_NE(try_lock(), "granted");
}

TEST_P(a_new_deployment, warns_two_clients_whose_limits_differ) {
  start(node_);
  settle();
  options_.nodes[0].ttl_limit = 10s;
  const lock_manager strict(options_);
  pass(2'000 * ms);
  EXPECT_TRUE(mentions(warnings(), "another client has a ttl_limit of 10 s"));
  EXPECT_EQ(strict.nodes().at(0).warnings.size(), 1U);
}

TEST_P(a_new_deployment, votes_at_once_with_a_warning_if_its_restart_guard_is_off) {
  node_.restart_guard = false;
  start(node_);
  EXPECT_EQ(try_lock(), "granted");
  EXPECT_TRUE(mentions(warnings(), "restart_guard: "));
}

INSTANTIATE_TEST_SUITE_P(in, a_new_deployment,
                         ::testing::Values(topology::standalone, topology::sentinel,
                                           topology::cluster));

}  // namespace
}  // namespace redlock::sim
