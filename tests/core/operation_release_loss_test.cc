// A release reports a loss that its replies prove, and no other (R7).

#include "core/conversation.h"

namespace redlock::core {
namespace {

struct a_release_of_a_held_lease : ::testing::Test {
  void hold_and_release(conversation& c) {
    c.acquire();
    c.answer_all(answer::yes);
    c.release();
  }
  static lock_config fair() {
    lock_config t = plain_config();
    t.fair = true;
    return t;
  }
  // Returns "open" while the release still waits.
  static std::string_view verdict(const conversation& c) {
    if (c.op().where() == lock_operation::state::releasing) return "open";
    return c.op().error() == errc::lost ? "lost" : "released";
  }

  conversation three{plain_config()};
  conversation led{fair(), led_by(1)};
};

TEST_F(a_release_of_a_held_lease, waits_for_no_third_node_if_no_key_is_missing) {
  hold_and_release(three);
  three.answer(0, answer::yes);
  three.answer(1, answer::yes);
  EXPECT_EQ(verdict(three), "released");
}

TEST_F(a_release_of_a_held_lease, awaits_the_reply_that_decides) {
  for (const auto& [last, end] : {std::pair(answer::yes, "released"),
                                  {answer::absent, "lost"},
                                  {answer::foreign, "lost"},
                                  {answer::error, "released"}}) {
    conversation c(plain_config());
    hold_and_release(c);
    c.answer(0, answer::foreign);
    c.answer(1, answer::yes);
    EXPECT_EQ(verdict(c), "open");
    c.answer(2, last);
    EXPECT_EQ(verdict(c), end);
  }
}

TEST_F(a_release_of_a_held_lease, awaits_no_reply_that_cannot_prove_a_loss) {
  conversation five(plain_config(5));
  hold_and_release(five);
  five.answer(0, answer::absent);
  for (const node_id n : node_set{1, 2, 3}) five.answer(n, answer::yes);
  EXPECT_EQ(verdict(five), "released");
}

TEST_F(a_release_of_a_held_lease, takes_a_silent_node_to_have_the_key) {
  hold_and_release(three);
  three.answer(0, answer::absent);
  three.answer(1, answer::yes);
  three.pass(50ms);
  EXPECT_EQ(verdict(three), "released");
}

TEST_F(a_release_of_a_held_lease, reports_a_proved_loss_beside_a_silent_node) {
  hold_and_release(three);
  three.answer(0, answer::absent);
  three.answer(1, answer::absent);
  three.pass(50ms);
  EXPECT_EQ(verdict(three), "lost");
}

TEST_F(a_release_of_a_held_lease, tells_a_hand_over_from_a_loss) {
  struct row {
    answer on_lead;
    std::uint32_t waiting;
    std::string_view end;
  };
  for (const row& r : {row{answer::yes, 1, "released"}, row{answer::yes, 0, "lost"},
                       row{answer::foreign, 1, "lost"}}) {
    conversation c(fair(), led_by(1));
    hold_and_release(c);
    c.answer(0, answer::foreign);
    c.answer(2, answer::foreign);
    EXPECT_EQ(verdict(c), "open");
    c.answer_waiting(1, r.on_lead, r.waiting);
    EXPECT_EQ(verdict(c), r.end);
  }
}

TEST_F(a_release_of_a_held_lease, allows_for_a_hand_over_by_a_silent_lead) {
  hold_and_release(led);
  led.answer(0, answer::foreign);
  led.answer(2, answer::foreign);
  led.pass(50ms);
  EXPECT_EQ(verdict(led), "released");
}

TEST_F(a_release_of_a_held_lease, expects_no_hand_over_by_a_lead_that_never_had_the_key) {
  led.acquire();
  led.answer(1, answer::refused);
  led.answer(0, answer::yes);
  led.answer(2, answer::yes);
  led.answer_all(answer::refused);
  led.release();
  led.answer_waiting(1, answer::foreign, 1);
  led.answer(0, answer::foreign);
  led.answer(2, answer::yes);
  EXPECT_EQ(verdict(led), "lost");
}

TEST_F(a_release_of_a_held_lease, takes_no_evidence_from_a_second_copy) {
  conversation one(plain_config(1));
  hold_and_release(one);
  one.set_reach(node_availability{.connecting = {0}, .reconnecting = {0}});
  one.answer(0, answer::unreachable);
  one.set_reach(all_up(1));
  ASSERT_TRUE(one.unanswered(0).front().is_resent);
  EXPECT_EQ(verdict(one), "open");
  one.answer(0, answer::absent);
  EXPECT_EQ(verdict(one), "released");
}

TEST_F(a_release_of_a_held_lease, takes_no_evidence_from_a_guarded_node) {
  hold_and_release(three);
  three.guard(0);
  three.answer_all(answer::absent);
  EXPECT_EQ(verdict(three), "lost");

  hold_and_release(led);
  led.guard(0);
  led.guard(2);
  led.answer_all(answer::absent);
  EXPECT_EQ(verdict(led), "released");
}

TEST_F(a_release_of_a_held_lease, takes_no_evidence_from_after_its_validity) {
  three.acquire();
  three.answer_all(answer::yes);
  three.pass(980ms);
  three.renew();
  three.release();
  three.pass(20ms);
  three.answer_all(answer::absent);
  EXPECT_EQ(verdict(three), "released");
}

}  // namespace
}  // namespace redlock::core
