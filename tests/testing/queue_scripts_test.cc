// Queues, reservations and flags in the Lua scripts.

#include "protocol/reader.h"
#include "testing/scripts_fixture.h"

namespace redlock::testing {
namespace {

TEST_F(scripts, a_release_reserves_the_lock_for_the_first_waiter) {  // W2
  hold({alice});
  join(bob);
  join(carol);
  release(alice, queueing::wake_and_reserve);
  EXPECT_EQ(woken, "b");
  EXPECT_EQ(acquire(carol), refused);
  EXPECT_EQ(take_turn(bob), yes);
}

TEST_F(scripts, a_woken_waiter_that_leaves_passes_its_turn_on) {  // W9
  hold({alice});
  join(bob);
  join(carol);
  release(alice, queueing::wake_and_reserve);
  run(bob, {.what = script::leave});
  EXPECT_EQ(woken, "bc");
}

TEST_F(scripts, consecutive_readers_are_woken_together) {  // E5
  hold({alice});
  for (const script_client& who : {reader('d'), reader('e'), bob, reader('f')}) join(who);
  release(alice, queueing::wake_and_reserve);
  EXPECT_EQ(woken, "de");
}

TEST_F(scripts, a_released_slot_is_offered_to_one_waiter) {  // E5, E7
  hold({permit('a', "1"), permit('b', "2"), permit('c', "3")});
  join(permit('d', ""));
  join(permit('e', ""));
  release(permit('b', "2"), queueing::wake_only);
  EXPECT_EQ(woken, "d");
  EXPECT_EQ(offered_slot, 2);
  EXPECT_EQ(join(permit('f', "")), refused) << "a newcomer must not take it";
}

TEST_F(scripts, a_writer_is_woken_by_the_last_release) {  // E5
  hold({permit('a', "1"), permit('b', "2")});
  join(carol);
  release(permit('a', "1"), queueing::wake_only);
  EXPECT_EQ(woken, "");
  release(permit('b', "2"), queueing::wake_only);
  EXPECT_EQ(woken, "c");
}

TEST_F(scripts, no_reader_is_woken_past_a_waiting_writer_while_others_read) {  // E3
  hold({reader('a'), reader('b')});
  leave_flag(carol);
  join(reader('d'));
  release(reader('a'), queueing::wake_only);
  EXPECT_EQ(woken, "");
}

TEST_F(scripts, a_dead_waiter_does_not_block_the_queue) {  // E5
  hold({reader('a'), reader('b')});
  run(carol, {.what = script::join});  // without a subscription
  join(reader('d'));
  release(reader('a'), queueing::wake_only);
  EXPECT_EQ(woken, "d");
}

struct scripts_that_hand_over : scripts, ::testing::WithParamInterface<script_client> {
  const script_client holder = GetParam();
  static script_client another(char name) {
    return GetParam().is_permit() ? script_client{name, "p1", "1"}
                                  : writer(name, name == 'b' ? "b" : "c");
  }
};
INSTANTIATE_TEST_SUITE_P(all, scripts_that_hand_over,
                         ::testing::Values(alice, reader('a'), writer('a', "job"),
                                           script_client{'a', "p1", "1"}));

TEST_P(scripts_that_hand_over, reserve_the_lock_on_the_lead_and_elsewhere) {  // W2, E5
  for (const queueing how : {queueing::wake_and_reserve, queueing::reserve}) {
    hold({holder});
    join(another('b'));
    release(holder, how);
    EXPECT_TRUE(run(another('c')).is_reserved);
    EXPECT_EQ(take_turn(another('b')), yes);
    EXPECT_EQ(take_turn(another('c')), refused);
    release(another('b'));
    EXPECT_EQ(ttl_ms(), -2);
  }
  EXPECT_EQ(woken, "b");
}

TEST_P(scripts_that_hand_over, leave_a_reservation_that_expires_or_is_dropped) {  // W3
  hold({holder});
  release(holder, queueing::reserve);
  EXPECT_EQ(ttl_ms(), 100);
  release(holder, queueing::drop_reservation);
  EXPECT_EQ(ttl_ms(), -2);
}

TEST_P(scripts_that_hand_over, let_the_woken_waiter_arrive_before_the_release) {  // T2
  hold({holder});
  EXPECT_EQ(run(another('b'), {.handed = holder.at_attempt(9).token()}).answer, refused);
  EXPECT_EQ(run(another('b'), {.handed = holder.token()}).answer, yes);
  release(holder, queueing::reserve);
  EXPECT_EQ(renew(another('b')), yes);
}

TEST_P(scripts_that_hand_over, pass_on_an_unused_turn) {  // W9
  hold({holder});
  join(another('b'));
  join(another('c'));
  release(holder, queueing::wake_and_reserve);
  run(another('b'), {.what = script::leave});
  EXPECT_EQ(woken, "bc");
}

TEST_P(scripts_that_hand_over, wake_no_second_waiter_after_overtaking) {  // W13
  hold({another('b')});  // the attempt of the woken waiter
  join(another('c'));
  const node_reply reply = run(holder, {.what = script::release,
                                        .queueing = queueing::wake_and_reserve,
                                        .options = {.overtook = true}});
  EXPECT_GT(reply.waiting, 0U);
  EXPECT_EQ(woken, "");
}

TEST_P(scripts_that_hand_over, wake_a_waiter_past_another_key_only_on_request) {  // W3, W13
  for (const script_client& other : {bob, another('b')}) {  // a string, then a hash
    woken.clear();
    hold({other});
    join(another('c'));
    protocol::script_call call{.what = script::release, .queueing = queueing::wake_and_reserve};
    EXPECT_EQ(run(holder, call).waiting, 1U);
    EXPECT_EQ(woken, "");
    call.options.ignores_stale_key = true;
    now += 200ms;
    run(holder, call);
    EXPECT_EQ(woken, "c");
    release(other);
  }
}

TEST_P(scripts_that_hand_over, hand_over_only_a_token_that_they_delete) {  // R7
  const protocol::script_call call{.what = script::release,
                                   .queueing = queueing::wake_and_reserve,
                                   .options = {.ignores_stale_key = true}};
  const auto token_handed_to_a_waiter = [&] {
    woken.clear();
    join(another('c'));
    now += 200ms;
    run(holder, call);
    EXPECT_EQ(woken, "c");
    send({"DEL", "lock"});
    return offered_token;
  };
  hold({holder});
  const std::string token = token_handed_to_a_waiter();
  EXPECT_NE(token_handed_to_a_waiter(), token) << "a missing key";
  for (const script_client& other : {bob, another('b')}) {
    hold({other});
    EXPECT_NE(token_handed_to_a_waiter(), token) << "another key";
  }
}

TEST_P(scripts_that_hand_over, pass_a_reserved_token_on_only_for_its_releaser) {  // R7, W10
  for (const script_client& leaver : {another('b'), holder}) {
    hold({holder});
    join(another('c'));
    release(holder, queueing::reserve);
    run(leaver, {.what = script::leave});
    EXPECT_EQ(offered_token == holder.token(), leaver.name == holder.name) << leaver.name;
    EXPECT_EQ(take_turn(another('c')), yes);
    release(another('c'));
  }
}

TEST_F(scripts, a_leave_without_an_entry_passes_a_reservation_on) {  // W9
  hold({alice});
  join(carol);
  release(alice, queueing::reserve);
  now += 99ms;
  run(bob, {.what = script::leave});
  EXPECT_EQ(woken, "c");
  EXPECT_EQ(ttl_ms(), 100);
}

TEST_P(scripts_that_hand_over, wake_no_waiter_past_a_new_key) {  // W3, W13
  for (const script_client& other : {bob, another('b')}) {
    woken.clear();
    hold({other});
    join(another('c'));
    now += 199ms;
    protocol::script_call call{.what = script::release,
                               .queueing = queueing::wake_and_reserve,
                               .options = {.ignores_stale_key = true}};
    EXPECT_EQ(run(holder, call).waiting, 1U);
    EXPECT_EQ(woken, "");
    call.ttl = 5s;  // the other key's TTL is longer, so its age is unknown
    run(holder, call);
    EXPECT_EQ(woken, "c");
    release(other);
  }
}

TEST_F(scripts, a_key_without_expiry_is_never_new) {  // W3
  send({"SET", "lock", "foreign"});
  join(bob);
  run(alice, {.what = script::release,
              .ttl = 50ms,
              .queueing = queueing::wake_and_reserve,
              .options = {.ignores_stale_key = true}});
  EXPECT_EQ(woken, "b");
}

TEST_F(scripts, a_release_that_overtook_leaves_the_rejoined_waiter_in_the_queue) {  // W7, W13
  hold({bob});  // its attempt, which it is about to roll back
  join(bob);
  run(alice, {.what = script::release,
              .queueing = queueing::wake_and_reserve,
              .options = {.overtook = true}});
  EXPECT_EQ(woken, "");
  release(bob);
  EXPECT_EQ(join(carol), refused);
}

TEST_F(scripts, a_waiter_that_takes_anothers_slot_leaves_it_its_own) {  // E5, W13
  hold({permit('a', "1"), permit('b', "2"), permit('c', "3")});
  join(permit('d', ""));
  join(permit('e', ""));
  release(permit('a', "1"), queueing::wake_and_reserve);
  release(permit('b', "2"), queueing::wake_and_reserve);
  EXPECT_EQ(take_turn(permit('d', "2")), yes);
  EXPECT_EQ(acquire(permit('f', "1")), refused);
  EXPECT_EQ(take_turn(permit('e', "1")), yes);
  release(permit('d', "2"));
  EXPECT_EQ(acquire(permit('f', "2")), yes);
}

TEST_F(scripts, a_reservation_outlasts_another_holder_of_the_last_slot) {  // E5, W13
  hold({permit('a', "1"), permit('b', "2"), permit('c', "3")});
  join(permit('d', ""));
  release(permit('a', "1"), queueing::wake_and_reserve);
  EXPECT_EQ(take_turn(permit('e', "1")), yes);
  release(permit('e', "1"));
  EXPECT_EQ(acquire(permit('f', "1")), refused);
  EXPECT_EQ(take_turn(permit('d', "1")), yes);
}

TEST_P(scripts_that_hand_over, keep_a_reservation_until_its_waiter_returns_it) {  // W7
  hold({holder});
  join(another('b'));
  release(holder, queueing::wake_and_reserve);
  run(another('b'), {.what = script::join, .queueing = queueing::join_front});
  EXPECT_TRUE(run(another('c')).is_reserved) << "the join crossed the wake-up";
}

TEST_F(scripts, a_waiter_trades_its_reserved_slot_for_the_first_place) {  // W7
  hold({permit('a', "1"), permit('b', "2"), permit('c', "3")});
  join(permit('d', ""));
  join(permit('e', ""));
  release(permit('a', "1"), queueing::wake_and_reserve);
  const node_reply reply = run(
      permit('d', ""),
      {.what = script::join, .queueing = queueing::join_front, .options = {.returns_turn = true}});
  EXPECT_EQ(reply.waiting, 0U);
  EXPECT_EQ(reply.free_permits, core::bit_of(1));
}

TEST_F(scripts, a_release_wakes_no_second_waiter_past_a_reservation) {  // W13
  hold({alice});
  join(bob);
  join(carol);
  release(alice, queueing::wake_and_reserve);
  protocol::script_call call{.what = script::release,
                             .queueing = queueing::wake_and_reserve,
                             .options = {.ignores_stale_key = true}};
  EXPECT_EQ(run({'d'}, call).waiting, 2U);
  EXPECT_EQ(woken, "b");
  call.options.has_turn = true;  // the woken waiter, whose acquire did not reach this node
  run(bob, call);
  EXPECT_EQ(woken, "bc");
}

TEST_P(scripts_that_hand_over, prompt_the_first_waiter_after_a_rollback) {  // W9
  hold({holder});
  join(another('b'));
  run(holder, {.what = script::release,
               .queueing = queueing::wake_only,
               .options = {.prompts_waiter = true}});
  EXPECT_EQ(join(another('c')), refused);
  EXPECT_EQ(prompted, "bb");
  EXPECT_EQ(woken, "");
  EXPECT_EQ(join(another('b')), absent);
}

TEST_P(scripts_that_hand_over, release_on_a_server_out_of_memory) {
  hold({holder});
  join(another('b'));
  node.state().is_out_of_memory = true;
  EXPECT_EQ(release(holder, queueing::wake_and_reserve), yes);
  EXPECT_EQ(woken, "b");
}

TEST_F(scripts, another_programs_value_is_no_reservation) {  // T2
  send({"SET", "lock", "~secret", "PX", "1000"});
  EXPECT_EQ(take_turn(alice), refused);
}

TEST_F(scripts, a_writer_is_not_woken_while_a_woken_reader_is_on_its_way) {  // E5
  hold({alice});
  for (const script_client& who : {reader('d'), reader('e'), bob}) join(who);
  release(alice, queueing::wake_and_reserve);
  EXPECT_TRUE(is_other_mode_next);
  for (const char name : {'d', 'e'}) {
    EXPECT_EQ(woken, "de");
    EXPECT_EQ(take_turn(reader(name)), yes);
    release(reader(name), queueing::wake_and_reserve);
  }
  EXPECT_EQ(woken, "deb");
}

TEST_F(scripts, a_woken_reader_sets_a_flag_for_the_writer_behind_it) {  // E5
  EXPECT_EQ(run(reader('a'), {.options = {.flags_for_next = true}}).answer, yes);
  EXPECT_EQ(acquire(reader('b')), refused);
  now += 250ms;
  EXPECT_EQ(acquire(reader('b')), yes);
}

TEST_F(scripts, a_reserved_slot_keeps_out_only_other_kinds_of_lock) {  // E7
  hold({permit('a', "1")});
  release(permit('a', "1"), queueing::reserve);
  EXPECT_EQ(acquire({'b', "p4", "2"}), refused);
  EXPECT_EQ(acquire(permit('c', "2")), yes);
  EXPECT_EQ(run(permit('d', "1")).free_permits, core::bit_of(3));
}

TEST_F(scripts, readers_and_another_semaphore_drain_a_busy_one_without_blocking_each_other) {  // E3
  hold({permit('a', "1")});
  leave_flag(reader('b'));
  EXPECT_EQ(acquire(permit('d', "2")), refused);
  leave_flag({'c', "p4", "1"});
  release(permit('a', "1"));
  EXPECT_EQ(acquire(reader('b')), yes);
  EXPECT_EQ(acquire(reader('e')), refused);
  release(reader('b'));
  EXPECT_EQ(acquire({'c', "p4", "1"}), yes);
}

TEST_F(scripts, an_upgrader_goes_first_and_is_woken_by_the_last_other_reader) {  // E6
  hold({reader('a', "job"), reader('d')});
  join(bob);
  join(writer('c', "job"));
  release(reader('d'), queueing::wake_and_reserve);
  EXPECT_EQ(woken, "c");
}

TEST_F(scripts, a_reentry_attempt_needs_its_owner_and_names_the_holding_one) {  // E6
  const protocol::script_call reentry{.options = {.reenters_only = true}};
  EXPECT_EQ(run(writer('a', "job"), reentry).answer, refused);
  hold({writer('a', "job")});
  EXPECT_EQ(run(writer('b', "job"), reentry).answer, yes);
  const node_reply reply = run(writer('c', "other"), reentry);
  ASSERT_EQ(reply.owners.size(), 1U);
  EXPECT_EQ(protocol::text_of(*reply.owners[0]), "job");
}

TEST_F(scripts, an_upgrade_keeps_the_reservation_of_a_woken_reader) {  // W13
  hold({writer('e', "x")});
  join(reader('a', "job"));
  join(reader('d'));
  release(writer('e', "x"), queueing::wake_and_reserve);
  ASSERT_EQ(woken, "ad");
  hold({reader('a', "job"), writer('c', "job")});
  join(bob);
  release(reader('a', "job"), queueing::wake_and_reserve);
  release(writer('c', "job"), queueing::wake_and_reserve);
  EXPECT_EQ(woken, "ad");
  EXPECT_EQ(run(bob, {}).answer, refused);
}

}  // namespace

}  // namespace redlock::testing
