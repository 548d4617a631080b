// Runs the Lua scripts on one in-memory node. A script fails its test if it leaves it to the server
// to print a number.

#ifndef REDLOCK_TESTS_TESTING_SCRIPTS_FIXTURE_H
#define REDLOCK_TESTS_TESTING_SCRIPTS_FIXTURE_H

#include <gtest/gtest.h>

#include <optional>

#include "protocol/parsed.h"
#include "protocol/replies.h"
#include "testing/memory_node.h"
#include "testing/script_command.h"
#include "testing/server_quirks.h"

namespace redlock::testing {

using namespace std::chrono_literals;
using core::queueing;
using protocol::node_reply;
using protocol::script;
using enum answer;

inline const script_client alice{'a'};
inline const script_client bob{'b'};
inline const script_client carol{'c'};
inline script_client reader(char name, const char* owner = "") { return {name, "r", owner}; }
inline script_client writer(char name, const char* owner) { return {name, "w", owner}; }
inline script_client permit(char name, const char* slot) { return {name, "p3", slot}; }

struct scripts : ::testing::Test, memory_node::peer {
  resp_value send(command words) {
    if (words[0] == "EVAL") {
      if (sample_fields_max) words[1] = with_short_samples(words[1], *sample_fields_max);
      words[1] = with_odd_number_printing(words[1]);
    }
    resp_value reply = send_unchanged(words);
    EXPECT_FALSE(reply.text.starts_with(printed_number_error)) << reply.text;
    return reply;
  }
  resp_value send_unchanged(const command& words) {
    return node.execute(*this, std::vector<std::string_view>(words.begin(), words.end()), now);
  }
  // The texts in the reply are valid until the next call.
  node_reply run(const script_client& who, protocol::script_call call = {}) {
    if (call.ttl == 0s) call.ttl = 10s;
    std::string bytes;
    send(who.complete(call)).append_to(bytes);
    return protocol::read_reply(who.script_for(call.what, call.time != 0), *last.emplace(bytes))
        .value();
  }

  answer acquire(const script_client& who, core::milliseconds ttl = 10s) {
    return run(who, {.ttl = ttl}).answer;
  }
  answer renew(const script_client& who, core::milliseconds ttl = 10s) {
    return run(who, {.what = script::renew, .ttl = ttl}).answer;
  }
  answer release(const script_client& who, queueing how = queueing::none) {
    return run(who, {.what = script::release, .queueing = how}).answer;
  }
  answer join(const script_client& who) {
    send({"SUBSCRIBE", std::string("redlock-wake:") + who.name});
    return run(who, {.what = script::join}).answer;
  }
  answer take_turn(const script_client& who) {
    return run(who, {.options = {.ignores_flags = true, .has_turn = true}}).answer;
  }
  void hold(std::initializer_list<script_client> all) {
    for (const script_client& who : all) ASSERT_EQ(acquire(who), yes);
  }
  void leave_flag(const script_client& who) {
    ASSERT_EQ(run(who, {.options = {.sets_flag = true}}).answer, refused);
  }
  // A new grant if `own` is 0, otherwise a refill or a renewal.
  std::uint64_t fence(const script_client& who, std::uint64_t own = 0,
                      script verb = script::acquire) {
    return run(who, {.what = verb, .time = 1, .fence = own}).fence;
  }
  std::int64_t ttl_ms() { return send({"PTTL", "lock"}).number; }

  void push(std::string bytes) override {
    const std::string message = protocol::parsed(bytes).strings().at(2);
    if (const auto wakeup = protocol::read_wakeup(message)) {
      (wakeup->is_prompt ? prompted : woken) += wakeup->base.front();
      offered_token = wakeup->handed;
      offered_slot = wakeup->free_permit;
      is_other_mode_next = wakeup->is_other_mode_next;
    }
  }

  script_engine engine;
  memory_node node{engine};
  std::chrono::nanoseconds now = 1'900'000'000s;
  std::optional<int> sample_fields_max;  // limits the replies of HRANDFIELD
  std::optional<protocol::parsed> last;
  std::string woken;  // the clients' names, in order
  std::string prompted;
  std::string offered_token;  // the token in the latest wake-up
  int offered_slot = 0;
  bool is_other_mode_next = false;
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_SCRIPTS_FIXTURE_H
