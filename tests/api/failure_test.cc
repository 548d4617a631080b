// failure: codes, their words and conditions, and the one line that tells people everything.

#include "redlock/failure.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <type_traits>

#include "redlock/status.h"

namespace redlock {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

struct expected_code {
  errc code;
  int value;
  std::string_view name;
  std::string_view sentence;
  std::errc condition;
};

// As failure.h says.
constexpr expected_code codes[] = {
    {errc::held_by_other, 1, "held_by_other", "held by other", std::errc::device_or_resource_busy},
    {errc::no_quorum, 2, "no_quorum", "no quorum of the nodes gave an answer",
     std::errc::host_unreachable},
    {errc::too_slow, 3, "too_slow", "granted too late to be of use", std::errc::timed_out},
    {errc::lost, 4, "lost", "the lease was lost", std::errc::owner_dead},
    {errc::not_held, 5, "not_held", "the lease is not held", std::errc::operation_not_permitted},
    {errc::cancelled, 6, "cancelled", "cancelled by the caller", std::errc::operation_canceled},
    {errc::shut_down, 7, "shut_down", "the lock_manager was closed", std::errc::connection_aborted},
    {errc::invalid_argument, 8, "invalid_argument", "invalid argument",
     std::errc::invalid_argument},
    {errc::would_deadlock, 9, "would_deadlock",
     "it would wait for itself: a blocking call on the thread of options::loop, or one of two "
     "readers that both want to write",
     std::errc::resource_deadlock_would_occur},
    {errc::limit_reached, 10, "limit_reached", "a limit of this client is reached",
     std::errc::resource_unavailable_try_again},
    {errc::bad_configuration, 11, "bad_configuration", "too many nodes are misconfigured",
     std::errc::wrong_protocol_type},
};

constexpr votes split{.nodes = 5, .quorum = 3, .yes = 1, .refused = 2, .faults = 2};

node_answer guarded(const char* node, no_vote_reason guard, std::chrono::nanoseconds left) {
  return {node, answer::guarded, std::string(to_string(guard)), left, {.no_vote = guard}};
}

node_answer guarded(const char* node, owner_guard guard, std::chrono::nanoseconds left) {
  return {node, answer::guarded, std::string(to_string(guard)), left, {.ownership = guard}};
}

node_answer timed_out(const char* node, std::chrono::nanoseconds round_trip) {
  return {.node = node,
          .answer = answer::timed_out,
          .cause = {.limit = detail::reply_limit{50ms, 50ms}, .round_trip = round_trip}};
}

TEST(Failure, HasANameASentenceAndAConditionForEveryCode) {
  for (const expected_code& e : codes) {
    EXPECT_EQ(static_cast<int>(e.code), e.value);
    EXPECT_EQ(to_string(e.code), e.name);
    const std::error_code code = e.code;
    EXPECT_EQ(code.value(), e.value);
    EXPECT_EQ(code.message(), e.sentence);
    EXPECT_EQ(code, e.condition) << e.name;
    EXPECT_EQ(failure(e.code).message(), e.sentence);
  }
}

TEST(Failure, MeetsNoConditionButItsOwn) {
  for (const expected_code& one : codes) {
    for (const expected_code& other : codes) {
      EXPECT_EQ(std::error_code(one.code) == other.condition, one.code == other.code);
    }
  }
}

TEST(Failure, HasACategoryOfItsOwn) {
  EXPECT_STREQ(category().name(), "redlock");
  EXPECT_EQ(make_error_code(errc::lost).category(), category());
  EXPECT_NE(make_error_code(errc::lost), std::error_code(4, std::generic_category()));
  static_assert(std::is_error_code_enum_v<errc>);
}

TEST(Failure, SaysThatItDoesNotKnowACodeThatIsNone) {
  for (const int e : {0, -1, 12, 1000}) {
    EXPECT_EQ(category().message(e), "unknown redlock error");
    EXPECT_EQ(to_string(static_cast<errc>(e)), "unknown");
    EXPECT_EQ(category().default_error_condition(e), std::error_condition(e, category()));
  }
}

TEST(Failure, HasANameForEveryAnswer) {
  std::set<std::string_view> seen;
  for (auto a = static_cast<int>(answer::yes); a <= static_cast<int>(answer::unsent); ++a) {
    seen.insert(to_string(static_cast<answer>(a)));
  }
  EXPECT_EQ(seen, (std::set<std::string_view>{"yes", "refused", "absent", "foreign", "guarded",
                                              "duplicate", "replica", "denied", "error",
                                              "timed_out", "unreachable", "unsent"}));
  EXPECT_EQ(to_string(static_cast<answer>(200)), "unknown");
}

TEST(Failure, TellsTheWholeVoteInOneLine) {
  const failure why(errc::no_quorum, split,
                    {{"10.0.0.1:6379", answer::yes},
                     {"10.0.0.2:6379", answer::refused, "1f2e.1@web-7:811"},
                     {"[::1]:6379", answer::refused},
                     {"unix:/run/redis.sock", answer::error, "LOADING Redis is loading"},
                     {"10.0.0.5:6379", answer::timed_out}});
  EXPECT_EQ(why.message(),
            "no quorum (1 of 5 nodes said yes, 3 needed): unix:/run/redis.sock: LOADING Redis is "
            "loading, so wait; 10.0.0.5:6379: no reply in time; 10.0.0.2:6379: held by web-7:811; "
            "[::1]:6379: refused; run `redlock doctor`");
}

TEST(Failure, LeadsWithTheCommonestFaultAndGroupsEqualAnswers) {
  EXPECT_EQ(failure(errc::no_quorum, {.nodes = 5, .quorum = 3, .yes = 1, .faults = 4},
                    {{"a:1", answer::unreachable, "no route"},
                     {"b:1", answer::unreachable, "reset"},
                     {"c:1", answer::yes},
                     {"d:1", answer::error, "odd"},
                     {"e:1", answer::unreachable, "reset"}})
                .message(),
            "no quorum (4 of 5 nodes gave no vote): b:1, e:1: reset; a:1: no route; d:1: odd; run "
            "`redlock doctor`");
}

TEST(Failure, BlamesABadConfigurationOnTheMisconfiguredNodes) {
  EXPECT_EQ(failure(errc::bad_configuration, {.nodes = 3, .quorum = 3, .faults = 3},
                    {{"a:1", answer::unreachable},
                     {"b:1", answer::unreachable},
                     {"c:1", answer::denied, "WRONGPASS"}})
                .message(),
            "no quorum (3 of 3 nodes gave no vote): c:1: WRONGPASS, so correct the login; a:1, "
            "b:1: unreachable");
}

TEST(Failure, GroupsAnswersThatDifferOnlyInTimesOrAttempts) {
  EXPECT_EQ(failure(errc::lost, votes{},
                    {timed_out("a:1", 61ms),
                     timed_out("b:1", 104ms),
                     guarded("c:1", no_vote_reason::promoted, 8s),
                     guarded("d:1", no_vote_reason::promoted, 5s),
                     {"e:1", answer::foreign, "7b.1@web"},
                     {"f:1", answer::foreign, "7b.2@web"}})
                .message(),
            "the lease was lost: a:1, b:1: no reply within 50 ms, and earlier replies took 104 ms; "
            "e:1, f:1: held by web; c:1, d:1: no vote: promoted; run `redlock doctor`");
}

// The other two were not asked: nobody can say what they would have said.
TEST(Failure, SaysHowManyAreLeftWhereTheRestWasNotAsked) {
  const failure why(errc::no_quorum, {.nodes = 5, .quorum = 3, .faults = 3},
                    {{"a:1", answer::unreachable}});
  EXPECT_EQ(
      why.message(),
      "no quorum (at least 3 of 5 nodes gave no vote): a:1: unreachable; run `redlock doctor`");
  const failure early(errc::no_quorum, {.nodes = 5, .quorum = 3, .faults = 2}, {});
  EXPECT_NE(early.message().find("0 of 5 nodes said yes, 3 needed"), std::string::npos)
      << "they were, and have not answered yet";
}

TEST(a_timeout, names_the_round_trip_and_the_option_only_if_replies_were_too_slow_before) {
  const auto message_for = [](const node_answer& n) {
    return failure(errc::no_quorum, {}, {n}).message();
  };
  EXPECT_EQ(message_for(timed_out("a:1", 2ms)),
            "no quorum: a:1: no reply within 50 ms; likely causes: a frozen or busy server, the "
            "network, a proxy");
  node_answer slow = timed_out("a:1", 70ms);
  EXPECT_TRUE(message_for(slow).ends_with(
      "earlier replies took 70 ms; likely causes: too short a node_timeout, overload"));
  slow.cause.limit = {.node_timeout = 1s, .effective = 50ms};
  EXPECT_TRUE(message_for(slow).ends_with("too short a lock_options::ttl, overload"));
}

TEST(a_failure, does_not_ascribe_the_evidence_of_one_node_to_another) {
  const auto refused = [](const char* node, const char* text) {
    return node_answer{node, answer::denied, text, {}, {detail::node_trouble::certificate}};
  };
  EXPECT_EQ(failure(errc::bad_configuration, {},
                    {refused("a:1", "TLS: expired"), refused("b:1", "TLS: name mismatch")})
                .message(),
            "no quorum: a:1: TLS: expired; b:1: TLS: name mismatch, so correct the certificates or "
            "TLS options");
  EXPECT_EQ(failure(errc::no_quorum, {}, {timed_out("a:1", 1ms), timed_out("b:1", 70ms)}).message(),
            "no quorum: a:1: no reply within 50 ms; b:1: no reply within 50 ms, and earlier "
            "replies took 70 ms; run `redlock doctor`");
}

TEST(a_failure, names_dead_masters_once_although_they_are_witnesses_too) {
  node_answer third = guarded("c:1", owner_guard::unconfirmed, 0s);
  third.text += "; no majority agrees: a:1, b:1: refused";
  EXPECT_EQ(
      failure(errc::no_quorum, {}, {{"a:1", answer::unreachable, "cannot connect: refused"}, third})
          .message(),
      "no quorum: a:1: cannot connect: refused; c:1: no vote: unconfirmed; run `redlock doctor`");
}

TEST(a_closed_connection, gets_likely_causes_and_no_order) {
  const failure why(errc::no_quorum, {},
                    {{"a:1", answer::unreachable, "closed", {}, {detail::node_trouble::closed}}});
  EXPECT_EQ(why.message(),
            "no quorum: a:1: closed; likely causes: a restart, a proxy, CLIENT KILL");
}

TEST(a_missing_key, is_not_blamed_on_a_flush_if_the_client_knows_a_likelier_cause) {
  const auto message_for = [](const node_answer& n, const char* explanation = "") {
    return failure(errc::lost, {.nodes = 1, .quorum = 1, .refused = 1}, {n}, explanation).message();
  };
  node_answer absent{"a:1", answer::absent};
  absent.cause.is_for_token = true;
  EXPECT_EQ(message_for(absent),
            "the lease was lost: a:1: the key is missing; likely causes: its TTL ran out, an "
            "earlier release, a wrong token");
  absent = {"a:1", answer::absent, "restarted"};
  absent.cause.no_vote = no_vote_reason::restarted;
  EXPECT_EQ(message_for(absent),
            "the lease was lost: a:1: the key is missing on a guarded node: restarted");
  EXPECT_TRUE(message_for({"a:1", answer::absent}, "its time ran out")
                  .ends_with("ran out; a:1: the key is missing"));
}

TEST(a_loss, has_a_text_that_does_not_repeat_the_loss) {
  EXPECT_EQ(detail::cause_text(failure(errc::lost, "why").about("r")), "r: why");
  EXPECT_EQ(detail::cause_text(errc::lost), "");
  EXPECT_EQ(detail::cause_text(errc::shut_down), failure(errc::shut_down).message());
}

TEST(Failure, TellsNobodysToken) {  // it is a password to the lock
  const failure why(errc::lost, votes{}, {{"a:1", answer::foreign, "7b77.1@vm:23"}});
  EXPECT_EQ(why.message().find("7b77"), std::string::npos) << why.message();
  EXPECT_NE(why.message().find("a:1: held by vm:23"), std::string::npos) << why.message();
}

TEST(Failure, SaysWhoHoldsItAndForHowLong) {
  const std::string holder = "1f2e.1@web-7:811";
  EXPECT_EQ(failure(errc::held_by_other, split,
                    {{"a:1", answer::refused, "5.2@other", 70s},
                     {"b:1", answer::refused, holder, 9501ms},
                     {"c:1", answer::yes},
                     {"d:1", answer::refused, holder, 9512ms},
                     {"e:1", answer::timed_out}})
                .message(),
            "held by web-7:811, for up to 9.6 s unless renewed; e:1: no reply in time");
  EXPECT_EQ(
      failure(errc::held_by_other, split, {{"a:1", answer::refused, "\x1b[31m", 11s}}).message(),
      "held by \\x1b[31m, for up to 11 s unless renewed")
      << "another library's";
  EXPECT_EQ(failure(errc::held_by_other, split, {{"a:1", answer::refused, holder}}).message(),
            "held by web-7:811");
  EXPECT_EQ(
      failure(errc::held_by_other, split, {{"a:1", answer::foreign, "no expiry"}}).message(),
      "held by other (1 of 5 nodes said yes, 3 needed): a:1: a foreign key: no expiry, so find the "
      "program that owns the key");
}

TEST(a_failure, advises_to_turn_the_guard_off_only_for_local_standalone_nodes) {
  const auto advises = [](const char* node, auto guard) {
    const failure why(errc::no_quorum, votes{.nodes = 2, .quorum = 2, .faults = 2},
                      {guarded("127.0.0.1:1", guard, 5s), guarded(node, guard, 5s)});
    return why.message().find("restart_guard") != std::string::npos;
  };
  for (const char* node : {"127.3.0.1:1", "[::1]:1", "LocalHost:1", "unix:/run/redis.sock"}) {
    EXPECT_TRUE(advises(node, no_vote_reason::restarted)) << node;
  }
  for (const char* node : {"10.0.0.1:1", "127.example:1", "localhost.example:1", "unix:6379"}) {
    EXPECT_FALSE(advises(node, no_vote_reason::restarted)) << node;
  }
  node_answer has_worked = guarded("127.0.0.1:1", no_vote_reason::restarted, 5s);
  has_worked.cause.had_quorum = true;
  EXPECT_TRUE(failure(errc::no_quorum, {.nodes = 1, .quorum = 1, .faults = 1}, {has_worked})
                  .message()
                  .ends_with("so retry then, or set lock_options::wait"));
  EXPECT_FALSE(advises("127.0.0.1:2", no_vote_reason::promoted));
  EXPECT_FALSE(advises("127.0.0.1:2", owner_guard::new_owner));
}

TEST(Failure, SaysForHowLongNodesWithoutAVoteKeepLocksFromBeing) {
  constexpr votes fresh{.nodes = 3, .quorum = 2, .yes = 0, .refused = 0, .faults = 3};
  EXPECT_EQ(failure(errc::no_quorum, fresh,
                    {guarded("a:1", no_vote_reason::restarted, 61s),
                     guarded("b:1", no_vote_reason::restarted, 5s),
                     guarded("c:1", no_vote_reason::restarted, 58500ms)})
                .message(),
            "3 of 3 nodes have just started: no new locks for another 59 s, so retry then, or "
            "set lock_options::wait");
  EXPECT_EQ(failure(errc::no_quorum, fresh,
                    {guarded("a:1", no_vote_reason::promoted, 8s),
                     guarded("b:1", no_vote_reason::restarted, 5s),
                     {"c:1", answer::unreachable, "refused"}})
                .message(),
            "no quorum (3 of 3 nodes gave no vote): c:1: refused; a:1: no vote for up to 8.0 s: "
            "promoted; b:1: no vote for up to 5.0 s: restarted; run `redlock doctor`");
  EXPECT_EQ(failure(errc::no_quorum, fresh,
                    {guarded("a:1", no_vote_reason::promoted, 8s),
                     {"b:1", answer::timed_out},
                     {"c:1", answer::timed_out}})
                .message(),
            "no quorum (3 of 3 nodes gave no vote): b:1, c:1: no reply in time; a:1: no vote for "
            "up to 8.0 s: promoted; run `redlock doctor`");
}

TEST(a_failure, promises_no_time_if_a_node_can_be_restored) {
  EXPECT_EQ(failure(errc::no_quorum, {.nodes = 3, .quorum = 2, .faults = 2},
                    {guarded("127.0.0.1:1", no_vote_reason::restarted, 61s),
                     {"127.0.0.1:2", answer::unreachable, "refused"}})
                .message(),
            "no quorum (at least 2 of 3 nodes gave no vote): 127.0.0.1:2: refused; 127.0.0.1:1: "
            "no vote for up to 61 s: restarted; run `redlock doctor`");
}

TEST(a_failure, promises_no_time_that_each_new_process_would_start_again) {
  for (const no_vote_reason guard : {no_vote_reason::unverified, no_vote_reason::clock_stepped}) {
    const std::string message = failure(errc::no_quorum, {.nodes = 1, .quorum = 1, .faults = 1},
                                        {guarded("a:1", guard, 61s)})
                                    .message();
    EXPECT_EQ(message.find("for another"), message.npos) << message;
    EXPECT_EQ(message.find("so retry"), message.npos) << message;
  }
}

// The texts of a cluster's masters differ, since each names the announced address.
TEST(a_failure, gives_a_remedy_once_for_all_nodes_that_need_it) {
  const auto full = [](const std::string& node) {
    return node_answer{node,
                       answer::unreachable,
                       "at " + node + ": ERR max number of clients",
                       {},
                       {detail::node_trouble::max_clients}};
  };
  const failure why(errc::no_quorum, {.nodes = 5, .quorum = 3, .faults = 5},
                    {full("a:1"),
                     {"b:1", answer::error, "OOM no"},
                     full("c:1"),
                     {"d:1", answer::error, "MISCONF no"},
                     full("e:1")});
  EXPECT_EQ(why.message(),
            "no quorum (5 of 5 nodes gave no vote): a:1, and likewise c:1, e:1: at a:1: ERR max "
            "number of clients, so close idle connections or raise maxclients; b:1: OOM no, so "
            "free memory or raise maxmemory; d:1: MISCONF no, so repair the server's persistence");
}

// One cause gives different answers, depending on whether a node was connected at that moment.
TEST(a_failure, names_a_known_cause_once_in_whichever_state_it_found_the_nodes) {
  for (const errc code : {errc::no_quorum, errc::bad_configuration}) {
    const auto message = [code](answer first, answer second) {
      const detail::answer_cause cause{detail::node_trouble::permission};
      return failure(code, {.nodes = 3, .quorum = 2, .faults = 2},
                     {{"a:1", first, "the marker {q56}owner: ERR no", {}, cause},
                      {"b:1", second, "the marker {g09}owner: ERR no", {}, cause}})
          .message();
    };
    const std::string once = message(answer::denied, answer::denied);
    EXPECT_NE(once.find("a:1, and likewise b:1: the marker"), once.npos) << once;
    for (const answer other : {answer::error, answer::unreachable}) {
      EXPECT_EQ(message(answer::denied, other), once);
      EXPECT_EQ(message(other, answer::denied), once);
    }
  }
}

TEST(a_failure, starts_with_a_known_cause_before_a_node_that_is_reconnecting) {
  const failure why(errc::no_quorum, votes{},
                    {{"a:1", answer::unreachable, "closed", {}, {detail::node_trouble::closed}},
                     {"b:1", answer::error, "BUSY", {}, {detail::node_trouble::busy_script}}});
  EXPECT_EQ(why.message(),
            "no quorum: b:1: BUSY, so wait for the script, or have its owner end it; a:1: closed; "
            "run `redlock doctor`");
}

TEST(a_failure, suspects_the_clock_of_the_client_first_only_if_several_clocks_have_jumped) {
  const auto suspects = [](const node_answer& second) {
    const failure why(errc::no_quorum, {.nodes = 3, .quorum = 2, .faults = 2},
                      {guarded("a:1", no_vote_reason::clock_stepped, 60s), second});
    return why.message().find("causes: a pause of the client's clock") != std::string::npos;
  };
  EXPECT_TRUE(suspects(guarded("b:1", no_vote_reason::clock_stepped, 60s)));
  EXPECT_FALSE(suspects(guarded("b:1", no_vote_reason::restarted, 60s)));
  EXPECT_FALSE(suspects({"b:1", answer::unreachable}));
}

TEST(a_failure, suspects_a_slow_wall_clock_if_one_server_has_all_votes) {
  const auto suspects = [](std::vector<node_answer> nodes) {
    const auto count = static_cast<std::uint8_t>(nodes.size());
    const failure why(errc::no_quorum, {.nodes = count, .quorum = count, .faults = count},
                      std::move(nodes));
    return why.message().find("a lag of the client's clock") != std::string::npos;
  };
  const node_answer a = guarded("a:1", no_vote_reason::clock_stepped, 60s);
  EXPECT_TRUE(suspects({a}));
  EXPECT_TRUE(suspects({a, a, a})) << "a cluster with one master";
  EXPECT_FALSE(suspects({a, a, guarded("b:1", no_vote_reason::clock_stepped, 60s)}));
}

TEST(a_loss_by_a_clock_step, names_the_clock_of_the_client_too) {
  const failure why(errc::lost, votes{}, {guarded("a:1", no_vote_reason::clock_stepped, 5s)});
  EXPECT_NE(why.message().find("client's clock"), std::string::npos) << why.message();
}

TEST(a_failure, chooses_its_advice_by_the_cause_and_not_by_the_text) {
  const auto message_for = [](const node_answer& n) {
    return failure(errc::no_quorum, {.nodes = 1, .quorum = 1, .faults = 1}, {n}).message();
  };
  node_answer reworded = guarded("a:1", owner_guard::unconfirmed, 0s);
  reworded.text = "other words";
  EXPECT_NE(message_for(reworded).find("doctor"), std::string::npos);
  const node_answer imitation{"a:1", answer::guarded, "unconfirmed"};
  EXPECT_EQ(message_for(imitation).find("doctor"), std::string::npos);
}

TEST(Failure, PutsItsDetailAfterTheVote) {
  EXPECT_EQ(failure(errc::invalid_argument, "the port is 0").message(),
            "invalid argument: the port is 0");
  EXPECT_EQ(
      failure(errc::no_quorum, split, {}, "while renewing").message(),
      "no quorum of the nodes gave an answer (1 of 5 nodes said yes, 3 needed): while renewing");
}

// The last round of a lease that ends by the clock, or with its manager, may have gone well.
TEST(Failure, CountsNoVotesOfALeaseThatEndedButNamesTheNodesThatDidNotSayYes) {
  constexpr votes all{.nodes = 3, .quorum = 2, .yes = 3};
  for (const errc e : {errc::lost, errc::not_held, errc::shut_down}) {
    EXPECT_EQ(failure(e, all, {{"a:1", answer::yes, ""}}).message(), failure(e).message());
  }
  EXPECT_EQ(
      failure(errc::lost, split, {{"a:1", answer::absent, ""}, {"b:1", answer::yes, ""}}).message(),
      "the lease was lost: a:1: the key is missing; likely causes: a forced release, a flush, an "
      "eviction");
}

// What a node said yes to may be an acquire, a renewal or a release.
TEST(Failure, SaysOfEveryKindOfRoundHowManyNodesSaidYes) {
  for (const errc e : {errc::held_by_other, errc::no_quorum, errc::too_slow, errc::cancelled,
                       errc::bad_configuration}) {
    EXPECT_EQ(failure(e, split, {}).message(),
              failure(e).message() + " (1 of 5 nodes said yes, 3 needed)");
  }
}

TEST(Failure, NeverLetsAServerWriteToTheTerminal) {
  const failure why(errc::no_quorum, split,
                    {{"a\r\nb:1", answer::refused, "x\0y\x1b[31m"s},
                     {"c:1", answer::error, "\x7f\x80\xff\tcaf\xc3\xa9"}},
                    "first\nsecond");
  const std::string text = why.message();
  EXPECT_EQ(text,
            "no quorum (1 of 5 nodes said yes, 3 needed): c:1: \\x7f\\x80\\xff\\x09caf\\xc3\\xa9; "
            "a\\x0d\\x0ab:1: held by x\\x00y\\x1b[31m; run `redlock doctor`; first\\x0asecond");
  for (int byte = 0; byte < 256; ++byte) {
    const std::string one(1, static_cast<char>(byte));
    for (const char c : failure(errc::lost, one).message()) {
      EXPECT_TRUE(c >= ' ' && c <= '~') << "of byte " << byte;
    }
  }
}

TEST(Failure, KeepsWhatItWasMadeOf) {
  const failure why(errc::too_slow, split, {{"a:1", answer::unsent, "text"}});
  EXPECT_EQ(why.code(), errc::too_slow);
  EXPECT_EQ(why.votes(), split);
  ASSERT_EQ(why.nodes().size(), 1U);
  EXPECT_EQ(why.nodes()[0].node, "a:1");
  EXPECT_EQ(why.nodes()[0].answer, answer::unsent);
  EXPECT_EQ(why.nodes()[0].text, "text");
  EXPECT_EQ(std::error_code(why), errc::too_slow);
  const failure bare = errc::lost;
  EXPECT_EQ(bare.votes(), votes{});
  EXPECT_TRUE(bare.nodes().empty());
}

TEST(LockError, CarriesItsFailureAsCodeAndAsText) {
  const lock_error error(failure(errc::held_by_other, split, {{"a:1", answer::refused, "me"}}));
  EXPECT_EQ(error.code(), errc::held_by_other);
  EXPECT_EQ(error.code(), std::errc::device_or_resource_busy);
  EXPECT_EQ(error.why().votes(), split);
  EXPECT_EQ(error.what(), error.why().message()) << "nothing is said twice";
  EXPECT_STREQ(lock_error(errc::lost).what(), "the lease was lost");
  const lock_error copy = error;  // NOLINT(performance-unnecessary-copy-initialization)
  EXPECT_STREQ(copy.what(), error.what());
  static_assert(std::is_base_of_v<std::system_error, lock_error>);
}

TEST(Failure, MentionsNoVoteAndNoGrantThatDidNotHappen) {
  EXPECT_EQ(failure(errc::cancelled, {.nodes = 3, .quorum = 2}, {}).message(),
            "cancelled by the caller");
  EXPECT_EQ(failure(errc::too_slow, "it was not renewed").message(),
            "too slow: it was not renewed");
}

}  // namespace
}  // namespace redlock
