// The safety rules that the Lua scripts enforce, on one in-memory node.

#include "testing/scripts_fixture.h"

namespace redlock::testing {
namespace {

// ---- Exclusive locks ----

TEST_F(scripts, a_refusal_names_the_holder_and_its_time_left) {  // C2, G5
  hold({alice});
  now += 4s;
  const node_reply reply = run(bob);
  EXPECT_EQ(reply.answer, refused);
  EXPECT_EQ(reply.text, alice.token());
  EXPECT_EQ(reply.key_left, 6s);
}

TEST_F(scripts, the_keys_of_other_programs_are_left_alone) {  // G5, R4
  for (const command& plant : {command{"SET", "lock", "x"}, command{"RPUSH", "lock", "x"},
                               command{"HSET", "lock", "x", "y"}}) {
    send(plant);
    EXPECT_EQ(acquire(alice), foreign) << plant[0];
    EXPECT_EQ(release(alice), foreign) << plant[0];
    EXPECT_EQ(ttl_ms(), -1) << plant[0];
    send({"DEL", "lock"});
  }
}

TEST_F(scripts, a_release_deletes_its_entries_and_no_more_beside_the_fields_of_another_program) {
  std::vector<script_client> many_readers;
  for (const char name : std::string_view("0123456789abcdef")) {
    many_readers.push_back(reader(name, name < '5' ? "x" : ""));
  }
  for (const std::vector<script_client>& holders : {{reader('a')},
                                                    {reader('a', "x"), reader('b')},
                                                    {writer('a', "x"), reader('b', "x")},
                                                    {permit('a', "1"), permit('b', "2")},
                                                    many_readers}) {
    for (const queueing how : {queueing::none, queueing::reserve, queueing::wake_and_reserve}) {
      for (const script_client& who : holders) hold({who});
      join(carol);
      send({"HSET", "lock", "mode", "write", "client:1", "1"});
      send({"PEXPIRE", "lock", "30000"});
      for (const script_client& who : holders) EXPECT_EQ(renew(who), yes);
      for (const script_client& who : holders) EXPECT_EQ(release(who, how), yes);
      // The summary may stay, since it is no holder.
      for (const char* field : {"!", "#"}) send({"HDEL", "lock", field});
      EXPECT_EQ(send({"HLEN", "lock"}).number, 2) << holders.size();
      EXPECT_EQ(ttl_ms(), 30000);
      EXPECT_EQ(acquire(bob), foreign);
      send({"DEL", "lock"});
    }
  }
  EXPECT_EQ(woken, "");
}

TEST_F(scripts, a_woken_waiter_takes_only_the_key_that_was_handed_to_it) {  // T2
  hold({alice});
  EXPECT_EQ(run(bob, {.handed = carol.token()}).answer, refused);
  EXPECT_EQ(run(bob, {.handed = alice.token()}).answer, yes);
}

// ---- Every kind of lock ----

struct scripts_of_each_kind : scripts, ::testing::WithParamInterface<script_client> {
  const script_client holder = GetParam();
  const script_client earlier = holder.at_attempt(9);
  const script_client later = holder.at_attempt(11);
};
INSTANTIATE_TEST_SUITE_P(all, scripts_of_each_kind,
                         ::testing::Values(alice, reader('a'), writer('a', "job"),
                                           permit('a', "1")));

TEST_P(scripts_of_each_kind, only_a_later_attempt_replaces_an_attempt) {  // T2, G6
  hold({holder});
  EXPECT_EQ(acquire(earlier), refused);
  EXPECT_EQ(acquire(later, 20s), yes);
  EXPECT_EQ(ttl_ms(), 20'000);
}

TEST_P(scripts_of_each_kind, nothing_shortens_a_hold) {  // T2, N1, E1
  hold({holder});
  EXPECT_EQ(acquire(holder, 1s), yes);
  EXPECT_EQ(renew(holder, 1s), yes);
  now += 9s;
  EXPECT_EQ(acquire(bob), refused);
}

TEST_P(scripts_of_each_kind, a_renewal_extends_only_its_own_live_token) {  // T2, N1
  hold({holder});
  EXPECT_EQ(renew(holder, 20s), yes);
  EXPECT_EQ(renew(later, 30s), foreign);
  EXPECT_EQ(ttl_ms(), 20'000);
  now += 21s;
  EXPECT_EQ(renew(holder), absent);
}

TEST_P(scripts_of_each_kind, a_release_removes_earlier_attempts_but_not_later_ones) {  // R4, E4
  hold({holder});
  EXPECT_EQ(release(earlier), foreign);
  EXPECT_EQ(release(later), yes);
  EXPECT_EQ(ttl_ms(), -2);
}

// ---- Readers and writers ----

TEST_F(scripts, readers_exclude_writers) {  // E3
  hold({reader('a'), reader('b')});
  EXPECT_EQ(acquire(carol), refused);
  EXPECT_EQ(acquire(writer('c', "job")), refused);
}

TEST_F(scripts, a_writer_admits_only_readers_of_its_owner) {  // E3
  hold({writer('a', "job")});
  EXPECT_EQ(acquire(reader('b')), refused);
  EXPECT_EQ(acquire(reader('c', "job")), yes);
}

TEST_F(scripts, a_waiting_writer_keeps_new_readers_out_until_it_gives_up) {  // E3
  hold({reader('a', "job")});
  leave_flag(bob);
  EXPECT_EQ(acquire(reader('c')), refused);
  EXPECT_EQ(acquire(reader('d', "job")), yes);
  release(bob);
  EXPECT_EQ(acquire(reader('c')), yes);
}

TEST_F(scripts, the_second_of_two_upgrades_would_deadlock) {  // E3
  hold({reader('a', "one"), reader('b', "two")});
  EXPECT_FALSE(run(writer('c', "one"), {.options = {.sets_flag = true}}).would_deadlock);
  EXPECT_TRUE(run(writer('d', "two"), {.options = {.sets_flag = true}}).would_deadlock);
}

TEST_F(scripts, a_reader_expires_alone_and_for_good) {  // E1, E2
  hold({reader('a')});
  EXPECT_EQ(acquire(reader('b'), 1s), yes);
  now += 2s;
  EXPECT_EQ(renew(reader('b')), absent);
  EXPECT_EQ(renew(reader('a')), yes);
}

TEST_F(scripts, a_short_reentry_does_not_shorten_the_lock) {  // E1
  hold({writer('a', "job")});
  EXPECT_EQ(acquire(writer('b', "job"), 1s), yes);
  EXPECT_EQ(ttl_ms(), 10'000);
}

// ---- Semaphores ----

TEST_F(scripts, a_taken_slot_is_refused_with_the_free_ones) {  // E7
  hold({permit('a', "2")});
  const node_reply reply = run(permit('b', "2"));
  EXPECT_EQ(reply.answer, refused);
  EXPECT_EQ(reply.free_permits, core::bit_of(1) | core::bit_of(3));
}

TEST_F(scripts, permits_exclude_readers_and_semaphores_of_another_size) {  // E7
  hold({permit('a', "1")});
  EXPECT_EQ(acquire(reader('b')), refused);
  EXPECT_EQ(acquire({'c', "p4", "2"}), refused);
}

TEST_F(scripts, a_short_permit_does_not_shorten_the_others) {  // E1
  hold({permit('a', "1")});
  EXPECT_EQ(acquire(permit('b', "2"), 1s), yes);
  EXPECT_EQ(ttl_ms(), 10'000);
}

TEST_F(scripts, the_first_permit_tells_released_readers_to_scan) {  // E7
  hold({permit('a', "1")});
  EXPECT_EQ(send({"HGET", "lock", "!"}).text, "p3");
}

TEST_F(scripts, a_release_frees_the_slots_of_earlier_attempts) {  // R4
  hold({permit('a', "1").at_attempt(9), permit('a', "2"), permit('b', "3")});
  const protocol::script_call call{.what = script::release,
                                   .options = {.may_have_other_permits = true}};
  EXPECT_EQ(run(permit('a', "2"), call).answer, yes);
  EXPECT_EQ(acquire(permit('c', "1")), yes);
}

TEST_F(scripts, only_a_woken_permit_passes_a_waiting_writer) {  // E7, E3
  hold({permit('a', "1")});
  leave_flag(bob);
  EXPECT_EQ(run(permit('c', "2"), {.options = {.ignores_flags = true}}).answer, yes);
  EXPECT_EQ(acquire(permit('d', "3")), refused);
}

// ---- Fencing tokens ----

TEST_F(scripts, the_counter_rises_with_each_grant_and_never_falls) {  // F1, F3
  send({"SET", "counter", "10"});
  EXPECT_EQ(fence(alice), 11U);
  EXPECT_EQ(fence(alice, 7, script::renew), 11U);
}

// The parameter is the kind of lock (F4).
struct a_counter : scripts, ::testing::WithParamInterface<script_client> {
  [[nodiscard]] std::uint64_t in(std::chrono::seconds time) const {
    return static_cast<std::uint64_t>((now + time) / 1us);
  }
  core::milliseconds life_after(protocol::script_call call, const script_client& who = GetParam()) {
    if (call.time == 0) call.time = in(0s);
    EXPECT_EQ(run(who, call).answer, yes);
    return core::milliseconds{send({"PTTL", "counter"}).number};
  }
};
INSTANTIATE_TEST_SUITE_P(of_each_kind, a_counter,
                         ::testing::Values(alice, reader('a'), writer('a', "job")));

TEST_P(a_counter, outlives_its_lock_by_a_week_by_default) {
  EXPECT_EQ(life_after({}), 7 * 24h + 10s);
}

TEST_P(a_counter, outlives_the_key_and_not_just_the_request) {
  const std::uint64_t own = in(0s);
  EXPECT_EQ(life_after({.ttl = 12h, .retention = 2h}), 14h);
  now += 1h;
  for (const script verb : {script::renew, script::acquire}) {
    EXPECT_EQ(life_after({.what = verb, .fence = own, .retention = 1h}), 12h);
  }
  if (GetParam().mode.empty()) return;
  EXPECT_EQ(life_after({.retention = 1h}, {'b', GetParam().mode, GetParam().owner}), 12h);
}

TEST_P(a_counter, outlives_a_key_that_replaces_a_shorter_one) {
  EXPECT_EQ(life_after({.retention = 1h}), 1h + 10s);
  now += 1s;
  EXPECT_EQ(life_after({.ttl = 12h, .retention = 1h}, GetParam().at_attempt(11)), 13h);
}

TEST_P(a_counter, lasts_longer_by_exactly_its_lead_even_with_the_lowest_hint) {
  for (const std::uint64_t hint : {in(0s), std::uint64_t{1}}) {
    for (const std::chrono::seconds lead : {-60s, 1s, 18'000s}) {
      send({"DEL", "lock"});
      send({"SET", "counter", std::to_string(in(lead)-1)});
      EXPECT_EQ(life_after({.time = hint, .retention = 1h}), 1h + 10s + std::max(lead, 0s));
    }
  }
}

TEST_F(scripts, an_upgrade_and_the_readers_after_it_get_new_fences) {  // E4
  now = 1s;  // so that small fences are recent
  EXPECT_EQ(fence(reader('a', "job")), 1U);
  EXPECT_EQ(fence(writer('b', "job")), 2U);
  release(writer('b', "job"));
  EXPECT_EQ(fence(reader('c')), 3U);
  EXPECT_EQ(fence(reader('d')), 3U);
}

struct a_shared_fence : scripts, ::testing::WithParamInterface<const char*> {
  a_shared_fence() {
    now = 1s;  // so that small fences are recent
    send({"SET", "counter", "10"});
  }
  static script_client entry(char name) { return {name, GetParam(), "job"}; }
};
INSTANTIATE_TEST_SUITE_P(of_writers_and_readers, a_shared_fence, ::testing::Values("w", "r"));

TEST_P(a_shared_fence, is_not_published_by_a_refill_below_the_counter) {  // E4
  EXPECT_EQ(fence(entry('a'), 7), 10U);
  EXPECT_EQ(fence(entry('b')), 11U);
  EXPECT_EQ(fence(entry('c'), 7), 11U);
  EXPECT_EQ(fence(entry('d')), 11U);
}

TEST_P(a_shared_fence, is_inherited_only_if_it_equals_the_counter) {  // E4
  EXPECT_EQ(fence(entry('a')), 11U);
  send({"SET", "counter", "20"});
  EXPECT_EQ(fence(entry('b')), 21U);
}

TEST_P(a_shared_fence, follows_a_raise) {  // E4, F2
  EXPECT_EQ(fence(entry('a')), 11U);
  EXPECT_EQ(fence(entry('a'), 15, script::renew), 15U);
  EXPECT_EQ(fence(entry('b')), 15U);
}

// A node without a counter. The parameter is the kind of entry.
struct an_inherited_fence : scripts, ::testing::WithParamInterface<script_client> {
  static script_client entry(char name) { return {name, GetParam().mode, GetParam().owner}; }
  [[nodiscard]] std::uint64_t ago(std::chrono::microseconds age) const {
    return static_cast<std::uint64_t>((now - age) / 1us);
  }
  std::uint64_t draw(char name, std::uint64_t hint) {
    return run(entry(name), {.ttl = 1h, .time = hint}).fence;
  }
  void raise(char name, std::uint64_t to) { ASSERT_EQ(fence(entry(name), to, script::renew), to); }
};
INSTANTIATE_TEST_SUITE_P(of_each_kind, an_inherited_fence,
                         ::testing::Values(writer('a', "job"), reader('a'), reader('a', "job")),
                         [](const auto& one) { return one.param.mode + one.param.owner; });

TEST_P(an_inherited_fence, is_never_one_that_was_drawn_too_low) {  // E4, F1
  EXPECT_EQ(draw('a', 1), 1U);
  EXPECT_EQ(draw('b', 1), 2U);
  EXPECT_EQ(draw('c', ago(7001ms)), ago(7001ms));
  EXPECT_EQ(draw('d', ago(0s)), ago(0s));
}

TEST_P(an_inherited_fence, may_have_been_seven_seconds_old_when_it_was_drawn) {  // E4, F1
  EXPECT_EQ(draw('a', ago(7s)), ago(7s));
  EXPECT_EQ(draw('b', ago(0s)), ago(7s));
}

TEST_P(an_inherited_fence, may_come_from_a_recent_counter_and_a_low_hint) {  // E4
  send({"SET", "counter", std::to_string(ago(1s))});
  EXPECT_EQ(draw('a', 1), ago(1s) + 1);
  EXPECT_EQ(draw('b', ago(0s)), ago(1s) + 1);
}

TEST_P(an_inherited_fence, may_be_of_any_age) {  // E4
  const std::uint64_t first = draw('a', ago(0s));
  now += 30min;
  EXPECT_EQ(draw('b', ago(0s)), first);
  EXPECT_EQ(run(entry('c'), {.time = ago(0s), .options = {.flags_for_next = true}}).fence, first);
}

TEST_P(an_inherited_fence, may_be_of_any_age_after_a_refill) {  // E4
  EXPECT_EQ(fence(entry('a'), ago(30min)), ago(30min));
  EXPECT_EQ(draw('b', ago(0s)), ago(30min));
}

TEST_P(an_inherited_fence, may_be_of_any_age_after_the_raise_of_a_set) {  // E4, S3
  const std::uint64_t first = draw('a', ago(0s));
  now += 30min;
  raise('a', first + 5);
  EXPECT_EQ(draw('b', ago(0s)), first + 5);
}

TEST_P(an_inherited_fence, may_have_been_corrected_by_a_raise) {  // E4, F1
  EXPECT_EQ(draw('a', 1), 1U);
  raise('a', ago(1s));
  now += 30min;
  EXPECT_EQ(draw('b', ago(0s)), ago(30min + 1s));
}

TEST_P(an_inherited_fence, may_have_been_corrected_by_a_refill) {  // E4, F2
  EXPECT_EQ(draw('a', 1), 1U);
  EXPECT_EQ(fence(entry('a'), ago(1s)), ago(1s));
  EXPECT_EQ(draw('b', ago(0s)), ago(1s));
}

TEST_P(an_inherited_fence, may_have_been_corrected_in_a_hash_with_an_index) {  // E4, E8
  script_client other = entry('c');
  for (other.number = 1; other.number <= 12; ++other.number) ASSERT_NE(fence(other), 0U);
  EXPECT_EQ(draw('a', 1), 13U);
  raise('a', ago(1s));
  EXPECT_TRUE(send({"HGET", "lock", "!"}).text.ends_with(std::to_string(ago(1s)) + "#"));
  EXPECT_EQ(draw('b', ago(0s)), ago(1s));
}

// A paused client corrects its hint to the time when its attempt began.
TEST_P(an_inherited_fence, is_never_one_that_was_corrected_too_late) {  // E4, F1
  EXPECT_EQ(draw('a', 1), 1U);
  raise('a', ago(7001ms));
  EXPECT_EQ(draw('b', ago(0s)), ago(0s));
}

// Other owners' readers may have had the same fence, which a writer's must exceed.
TEST_F(scripts, a_writer_does_not_inherit_the_fence_that_a_reader_refills) {  // E4
  EXPECT_EQ(fence(writer('a', "job")), 1U);
  EXPECT_EQ(fence(reader('b', "job"), 7), 7U);
  EXPECT_EQ(fence(writer('c', "job")), 8U);
}

TEST_F(scripts, the_queue_probe_succeeds_and_leaves_no_key) {
  EXPECT_EQ(send({"EVAL", protocol::script_text::probe, "1", "queue"}).number, 1);
  EXPECT_EQ(send({"PTTL", "queue"}).number, -2);
}

TEST_F(scripts, fail_their_test_if_they_let_the_server_print_a_number) {
  for (const char* bad :
       {"return redis.pcall('PEXPIRE', 'k', 1)", "return 'a' .. 1 .. 'b'", "return #KEYS ..\n'a'",
        "return string.format('%d %s', 1, 2)", "return table.concat({1})", "return tostring(1)"}) {
    const resp_value reply = send_unchanged({"EVAL", with_odd_number_printing(bad), "0"});
    EXPECT_TRUE(reply.text.starts_with(printed_number_error)) << bad << ": " << reply.text;
  }
}

// ---- Promotions ----

TEST_F(scripts, a_promotion_record_counts_only_with_a_past_time_of_this_identity) {  // D7
  const command record{"EVAL", protocol::script_text::record_identity, "1", "k", "run repl"};
  for (const char* bad : {"", "run repl", "run repl -5", "run repl 1e3", "run other 1000",
                          "other repl 1000", "run repl 99999999999999"}) {
    send({"SET", "k", bad, "EX", "1"});
    EXPECT_EQ(send(record).number, 0) << bad;
    now += 5s;
    EXPECT_EQ(send(record).number, 4999) << bad;
  }
}

// ---- Markers ----

TEST_F(scripts, an_outdated_marker_of_this_process_is_replaced_only_after_the_wait) {  // V12
  const auto write = [this](const char* identity) {
    send({"EVAL", protocol::script_text::write_marker, "2", "k", "next", identity, "1600"});
    return send({"GET", "k"}).text;
  };
  EXPECT_EQ(write("run a 1"), "run a 1 1900000000000");
  now += 1s;
  EXPECT_EQ(write("run b 1"), "run a 1 1900000000000");
  now += 2s;
  EXPECT_EQ(write("run c 1"), "run a 1 1900000000000") << "the proposal was for b";
  now += 1599ms;
  EXPECT_EQ(write("run c 1"), "run a 1 1900000000000");
  now += 1h + 401ms;
  EXPECT_EQ(write("run c 1"), "run c 1 1900000003000");
  EXPECT_EQ(write("other c 1"), "other c 1 1900003605000");
  send({"SET", "next", "other d 1 5"});
  EXPECT_EQ(write("other d 1"), "other c 1 1900003605000") << "the proposal predates the marker";
}

TEST_F(scripts, only_the_expected_marker_is_carried_over_and_only_in_time) {  // V11
  const auto carry = [this](const char* marker, const char* deadline = "1900000000000") {
    send({"SET", "k", marker});
    send({"EVAL", protocol::script_text::carry_marker, "2", "k", "next", "run b 2", "1", "77",
          deadline});
    return send({"GET", "k"}).text;
  };
  EXPECT_EQ(carry("run a 1 77"), "run b 2 77");
  EXPECT_EQ(carry("run a 1 77", "1899999999999"), "run a 1 77");
  for (const char* other : {"run a 1 78", "run a 3 77", "other a 1 77", "run a 77", ""}) {
    EXPECT_EQ(carry(other), other);
  }
}

}  // namespace
}  // namespace redlock::testing
