// Tests how a client treats masters that can evict keys, in each topology (D10).

#include "sim/owners/replicated_set.h"
#include "sim/owners/scripted_world.h"

namespace redlock::sim {
namespace {

constexpr const char* evicting_memory = "maxmemory:4096\r\nmaxmemory_policy:volatile-lru\r\n";
constexpr const char* safe_memory = "maxmemory:4096\r\nmaxmemory_policy:noeviction\r\n";

class eviction : public scripted_world, public ::testing::WithParamInterface<topology> {
 protected:
  eviction() {
    if (GetParam() == topology::standalone) {
      node_ = endpoint_of(add_server().id, 0);
    } else {
      node_ = set_.emplace(run_, servers_, GetParam() == topology::cluster ? 3 : 0).as_endpoint();
    }
    for (server& s : servers_) {
      s.intercept = [this, &s, usual = s.intercept](testing::command_words words) {
        if (words[0] == "INFO" && (words[1] == "memory" || words[1] == "stats")) {
          return std::optional(info(s, words[1]));
        }
        return usual ? usual(words) : std::nullopt;
      };
    }
  }

  testing::resp_value info(const server& s, std::string_view section) {
    using testing::resp_value;
    ++questions_;
    if (!error_.empty()) return resp_value::error(error_);
    if (section == "stats") {
      return resp_value::bulk(hides_count_ ? ""
                                           : "# Stats\nevicted_keys:" + std::to_string(evicted_));
    }
    return resp_value::bulk(&s == cache_ ? evicting_memory : memory_);
  }

  void start_with(const char* memory) {
    memory_ = memory;
    start(node_);
    settle();
  }

  // Counts the node_up events that report a voting node. A master of a Sentinel group or cluster
  // starts guarded, so its first node_up event is not counted.
  std::size_t ups_of_voters() const {
    const auto votes = [](const std::string& text) { return text.find("and votes") != text.npos; };
    return static_cast<std::size_t>(std::ranges::count_if(node_ups_, votes));
  }

  std::optional<replicated_set> set_;
  endpoint node_;
  std::string memory_;
  std::string error_;
  const server* cache_ = nullptr;  // This server can evict, whatever `memory_` says.
  int evicted_ = 0;
  bool hides_count_ = false;
  int questions_ = 0;
};

TEST_P(eviction, gives_one_warning_and_locks_keep_working) {
  start_with(evicting_memory);
  EXPECT_TRUE(mentions(warnings(), "eviction: it can evict"));
  ASSERT_EQ(ups_of_voters(), locks_->nodes().size());
  EXPECT_TRUE(mentions(node_ups_[0], "volatile-lru"));
  EXPECT_EQ(try_lock(), "granted");
}

TEST_P(eviction, before_the_connection_is_in_the_first_event) {
  evicted_ = 1;
  start_with(evicting_memory);
  EXPECT_TRUE(mentions(node_ups_.at(0), "has evicted"));
}

TEST_P(eviction, is_followed_while_connected) {
  start_with(safe_memory);
  EXPECT_EQ(warnings(), "");
  memory_ = evicting_memory;
  settle();
  EXPECT_TRUE(mentions(node_ups_.back(), "it can evict"));
  for (evicted_ = 1; evicted_ < 3; ++evicted_) settle();
  EXPECT_TRUE(mentions(node_ups_.back(), "has evicted"));
  memory_ = safe_memory;
  settle();
  EXPECT_EQ(warnings(), "");
  // Each warning has had one event, and so has the end of the guard.
  EXPECT_EQ(ups_of_voters(), 4 * locks_->nodes().size());
}

TEST_P(eviction, that_goes_on_stops_new_locks_until_a_guard_after_its_end_but_no_lease) {
  start_with(evicting_memory);
  const result<lease> held = locks_->acquire(lock_keys[1], {.ttl = 1s});
  ASSERT_TRUE(held);
  for (int i = 0; i < 100; ++i) {
    ++evicted_;
    EXPECT_TRUE(mentions(try_lock(), "evicted"));
    pass(100 * ms);
  }
  pass(900 * ms);
  EXPECT_TRUE(mentions(try_lock(), "evicted"));
  pass(1'200 * ms);
  EXPECT_EQ(try_lock(), "granted");
  EXPECT_TRUE(held->held());
}

TEST_P(eviction, is_reported_in_place_of_a_key_that_may_be_a_discounted_vote) {
  start_with(evicting_memory);
  result<lease> held = locks_->acquire(lock_keys[0], {.ttl = 1s});
  ASSERT_TRUE(held);
  static_cast<void>(held->detach());
  EXPECT_TRUE(mentions(try_lock(), "held"));
  ++evicted_;
  EXPECT_TRUE(mentions(try_lock(), "no vote: evicted"));
}

TEST_P(eviction, is_noticed_at_once_if_the_policy_is_hidden) {
  start_with("");
  EXPECT_EQ(try_lock(), "granted");
  ++evicted_;
  EXPECT_TRUE(mentions(try_lock(), "evicted"));
}

TEST_P(eviction, is_noticed_five_seconds_after_it_was_turned_on_even_if_it_is_off_again) {
  start_with(safe_memory);
  EXPECT_EQ(try_lock(), "granted");
  ++evicted_;
  pass(5'001 * ms);
  EXPECT_TRUE(mentions(try_lock(), "evicted"));
}

TEST_P(eviction, is_noticed_although_a_health_check_has_seen_it_turned_off) {
  evicted_ = 1;
  start_with(evicting_memory);
  for (int phase = 0; phase < 6; ++phase) {
    memory_ = evicting_memory;
    pass((12'000 + 800 * phase) * ms);
    EXPECT_EQ(try_lock(), "granted");
    ++evicted_;
    memory_ = safe_memory;
    pass(4'500 * ms);
    EXPECT_TRUE(mentions(try_lock(), "evicted"));
  }
}

TEST_P(eviction, costs_the_vote_if_the_count_is_hidden) {
  hides_count_ = true;
  start_with(evicting_memory);
  EXPECT_TRUE(mentions(try_lock(), "INFO lacks evicted_keys"));
  memory_ = safe_memory;
  settle();
  EXPECT_EQ(try_lock(), "granted");
}

TEST_P(eviction, is_ruled_out_by_maxmemory_0_but_not_by_a_hidden_limit) {
  options_.require_noeviction = true;
  start_with("maxmemory:0\r\nmaxmemory_policy:allkeys-lru\r\n");
  EXPECT_EQ(warnings(), "");
  EXPECT_EQ(try_lock(), "granted");
  start_with("maxmemory_policy:allkeys-lru\r\n");
  EXPECT_TRUE(mentions(try_lock(), "allkeys-lru"));
}

TEST_P(eviction, costs_the_vote_while_it_lasts_if_noeviction_is_required) {
  options_.require_noeviction = true;
  start_with(evicting_memory);
  EXPECT_TRUE(node_ups_.empty());
  const result<lease> refused = locks_->acquire(lock_keys[0], {.ttl = 1s});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), errc::bad_configuration);
  memory_ = safe_memory;
  settle();
  EXPECT_EQ(try_lock(), "granted");
  memory_ = evicting_memory;
  settle();
  EXPECT_TRUE(mentions(try_lock(), "require_noeviction"));
}

TEST_P(eviction, that_cannot_be_checked_matters_only_if_noeviction_is_required) {
  for (const bool is_required : {false, true}) {
    options_.require_noeviction = is_required;
    error_.clear();
    start_with(safe_memory);
    error_ = "NOPERM";
    settle();
    EXPECT_TRUE(mentions(try_lock(), is_required ? "does not show" : "granted"));
    questions_ = 0;
    settle();
    EXPECT_TRUE(is_required || questions_ == 0) << "each denial is an entry in ACL LOG";
  }
}

TEST_P(eviction, warning_outlasts_a_transient_error) {
  start_with(evicting_memory);
  error_ = "BUSY";
  settle();
  EXPECT_TRUE(mentions(warnings(), "eviction"));
}

INSTANTIATE_TEST_SUITE_P(topologies, eviction,
                         ::testing::Values(topology::standalone, topology::sentinel,
                                           topology::cluster));

class eviction_on_a_replica : public eviction {};

TEST_P(eviction_on_a_replica, is_reported_while_it_is_the_master) {
  start_with(safe_memory);
  cache_ = set_->fail_over(0);
  settle();
  EXPECT_TRUE(mentions(node_ups_.back(), "it can evict"));
  ASSERT_NE(set_->fail_over(0), nullptr);
  settle();
  EXPECT_EQ(warnings(), "");
}

INSTANTIATE_TEST_SUITE_P(topologies, eviction_on_a_replica,
                         ::testing::Values(topology::sentinel, topology::cluster));

}  // namespace
}  // namespace redlock::sim
