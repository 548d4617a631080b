// setup: what a server is asked first, and what its answers make of it; from bytes alone.

#include "protocol/handshake.h"

#include <gtest/gtest.h>

#include <map>

#include "protocol/parsed.h"
#include "protocol/wire.h"

namespace redlock::protocol {
namespace {

constexpr const char* no_script = "-NOSCRIPT No matching script.\r\n";
constexpr core::time_point t0{core::milliseconds{1000}};

// A master that answers as Redis does, but for what a test changes.
class setup_of : public testing::Test {
 protected:
  using step = handshake::step;

  setup_of() {
    settings_.key_prefix = "p:";
    settings_.records_promotion = true;
    settings_.node_timeout = core::milliseconds{50};
    settings_.connection_name = "me:1";
  }

  static std::string digest_of_copy(std::string_view text) {
    for (std::size_t i = 0; i < script_cache::size; ++i) {
      if (text == script_cache::text_at(i)) return std::string(digest_of(script_cache::text_at(i)));
    }
    return "another digest";
  }
  [[nodiscard]] bool all_scripts_are(script_cache::state s) const {
    for (std::size_t i = 0; i < script_cache::size; ++i) {
      if (server_.scripts.at(i) != s) return false;
    }
    return true;
  }

  std::string answer_to(const std::string& command) {
    if (const auto own = answers_.find(command); own != answers_.end()) return own->second;
    if (command == "INFO server") return bulk("redis_version:7.0.15\r\nrun_id:abc\r\n");
    if (command == "INFO replication") return bulk("role:master\r\n");
    if (command == "INFO memory") return bulk("maxmemory_policy:noeviction\r\n");
    if (command == "EVALSHA") return ":0\r\n";
    if (command == "SCRIPT LOAD") return bulk(digest_of_copy(asked_.back()[2]));
    if (command == "INFO persistence") return bulk("loading:0\r\naof_enabled:1\r\n");
    if (command == "TIME") return bulks({"12", "500000"});
    if (command == "EVAL") return ":0\r\n";
    if (command == "CONFIG GET") return bulks({"appendonly", "yes", "appendfsync", "always"});
    return "+OK\r\n";
  }

  // Until it ends; a reply each millisecond.
  step run() {
    std::string out;
    handshake_.begin(out, who_, where_, settings_, t0);
    first_write_ = out.size();
    second_write_ = 0;
    core::time_point now = t0 + distance_;
    while (!out.empty()) {
      const std::vector<std::string> words = take_command(out);
      std::string name = words[0];
      if (name == "INFO" || name == "SCRIPT" || name == "CONFIG") name += " " + words[1];
      asked_.push_back(words);
      now += core::milliseconds{1};
      const step next = handshake_.on_reply(*parsed(answer_to(name)), now);
      if (next == step::known) known_as_ = server_.who.run_id;
      if (next == step::follow_up) {
        handshake_.follow_up(out);
        second_write_ = out.size();
      }
      if (next == step::failed || next == step::done) return next;
    }
    ADD_FAILURE() << "it has not ended";
    return step::more;
  }

  // Cuts the first one off.
  static std::vector<std::string> take_command(std::string& bytes) {
    const auto number = [&](char mark) {
      EXPECT_EQ(bytes.at(0), mark);
      const std::size_t end = bytes.find('\r');
      const std::size_t n = std::stoul(bytes.substr(1, end - 1));
      bytes.erase(0, end + 2);
      return n;
    };
    std::vector<std::string> words(number('*'));
    for (std::string& word : words) {
      const std::size_t length = number('$');
      word = bytes.substr(0, length);
      bytes.erase(0, length + 2);
    }
    return words;
  }

  handshake_options settings_;
  credentials who_;
  endpoint where_{"redis://127.0.0.1:7000/3"};
  std::map<std::string, std::string> answers_;
  std::vector<std::vector<std::string>> asked_;
  std::string known_as_;
  core::milliseconds distance_{0};
  std::size_t first_write_ = 0, second_write_ = 0;  // bytes
  server_info server_;
  handshake handshake_{server_};
};

TEST_F(setup_of, a_master_ends_with_all_that_is_to_be_known_of_it) {
  ASSERT_EQ(run(), step::done);
  EXPECT_EQ(asked_.front(), std::vector<std::string>{"PING"});
  EXPECT_EQ(asked_[5], (std::vector<std::string>{"SELECT", "3"}));
  EXPECT_EQ(known_as_, "abc");
  EXPECT_TRUE(server_.who.is_verified());
  EXPECT_EQ(server_.who.eviction, "noeviction");
  EXPECT_EQ(server_.round_trip, core::milliseconds{1});
  EXPECT_EQ(server_.clock.shown, core::milliseconds{12'500});
  EXPECT_EQ(server_.clock.sent, t0);
  EXPECT_GT(server_.clock.received, t0 + core::milliseconds{6});
  EXPECT_TRUE(all_scripts_are(script_cache::state::cached));
  EXPECT_LT(first_write_, 2500U);
  EXPECT_EQ(second_write_, 0U);
  EXPECT_TRUE(server_.allows_queues);
  EXPECT_FALSE(server_.durable);
  EXPECT_EQ(server_.warning, "");
}

TEST_F(setup_of, another_connection_knows_nothing_of_the_one_before) {
  ASSERT_EQ(run(), step::done);
  answers_["INFO server"] = answers_["INFO replication"] = "-NOPERM no permissions\r\n";
  answers_["EVAL"] = "-NOPERM no permissions\r\n";
  ASSERT_EQ(run(), step::done);
  EXPECT_FALSE(server_.who.is_verified());
  EXPECT_EQ(known_as_, "") << "who it is has to be forgotten, too";
  EXPECT_FALSE(server_.allows_queues);
  EXPECT_NE(server_.warning, "");
  answers_.clear();
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(server_.allows_queues);
  EXPECT_EQ(server_.warning, "");
}

TEST_F(setup_of, a_server_with_a_password_begins_with_it) {
  who_ = {.username = "u", .password = "s3cret"};
  ASSERT_EQ(run(), step::done);
  EXPECT_EQ(asked_.front(), (std::vector<std::string>{"AUTH", "u", "s3cret"}));
  who_.username.clear();
  asked_.clear();
  ASSERT_EQ(run(), step::done);
  EXPECT_EQ(asked_.front(), (std::vector<std::string>{"AUTH", "s3cret"}));
}

TEST_F(setup_of, nobody_repeats_a_password) {
  who_.password = "s3cret";
  for (const char* said : {"-ERR s3cret\r\n", ":1\r\n", "$6\r\ns3cret\r\n"}) {
    answers_["AUTH"] = said;
    ASSERT_EQ(run(), step::failed) << said;
    EXPECT_EQ(handshake_.error().message.find("s3cret"), std::string::npos)
        << handshake_.error().message;
  }
}

TEST_F(setup_of, a_server_that_is_no_node_fails_and_says_why) {
  struct {
    const char* command;
    std::string reply;
    answer down_reason;
  } const cases[] = {
      {"PING", "-NOAUTH Authentication required.\r\n", answer::denied},
      {"PING", "$4\r\nHTTP\r\n", answer::unreachable},
      {"INFO server", "-LOADING Redis is loading the dataset in memory\r\n", answer::unreachable},
      {"INFO replication", bulk("role:slave\r\nmaster_host:h\r\nmaster_port:1\r\n"),
       answer::replica},
      {"SELECT", "-ERR DB index is out of range\r\n", answer::denied},
      {"TIME", "-NOPERM no permissions to run the 'time' command\r\n", answer::denied},
      {"TIME", "+OK\r\n", answer::unreachable},
  };
  for (const auto& [command, reply, down_reason] : cases) {
    answers_ = {{command, reply}};
    ASSERT_EQ(run(), step::failed) << command;
    EXPECT_EQ(handshake_.error().down_reason, down_reason) << command;
    EXPECT_NE(handshake_.error().message, "") << command;
  }
}

TEST_F(setup_of, a_server_without_the_scripts_loads_them_in_a_second_write) {  // B5
  answers_["EVALSHA"] = no_script;
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::cached));
  EXPECT_GT(second_write_, 100'000U);
}

TEST_F(setup_of, a_distant_server_loads_no_scripts_if_a_round_has_time_for_their_texts) {  // B5
  answers_["EVALSHA"] = no_script;
  distance_ = core::milliseconds{220};
  settings_.node_timeout = core::milliseconds{1000};
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::missing));
  EXPECT_EQ(second_write_, 0U);
  settings_.node_timeout = core::milliseconds{500};
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::cached));
}

TEST_F(setup_of, a_server_that_loads_no_scripts_gets_them_with_their_first_calls) {  // B5
  for (const char* probed : {no_script, "-OOM command not allowed\r\n"}) {
    for (const char* loaded : {"-NOPERM no permissions\r\n", "-OOM command not allowed\r\n"}) {
      answers_ = {{"EVALSHA", probed}, {"SCRIPT LOAD", loaded}};
      ASSERT_EQ(run(), step::done);
      EXPECT_TRUE(all_scripts_are(script_cache::state::missing));
      EXPECT_EQ(second_write_, 0U);
    }
  }
}

TEST_F(setup_of, a_server_that_runs_no_digests_gets_the_text_with_every_call) {  // B5
  answers_["EVALSHA"] = "-NOPERM User u has no permissions to run the 'evalsha' command\r\n";
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::text_only));
  EXPECT_EQ(second_write_, 0U);
  answers_ = {{"EVALSHA", no_script}, {"SCRIPT LOAD", bulk("a digest of its own")}};
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::text_only));
}

TEST_F(setup_of, a_proxy_that_needs_a_key_in_every_call_gets_digests_if_it_loads_scripts) {
  answers_["EVALSHA"] = "-ERR wrong number of arguments\r\n";
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::cached));
  answers_["SCRIPT LOAD"] = "-ERR unsupported command\r\n";
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(all_scripts_are(script_cache::state::text_only));
}

TEST_F(setup_of, a_server_that_is_not_ready_for_any_one_command_fails_and_says_so) {
  where_.durable = true;
  for (const std::string code : {"LOADING", "BUSY", "MASTERDOWN", "TRYAGAIN"}) {
    for (const std::string_view command :
         {"PING", "AUTH", "CLIENT", "INFO server", "SELECT", "EVALSHA", "SCRIPT LOAD", "GET",
          "TIME", "EVAL", "INFO persistence", "CONFIG GET"}) {
      who_.password = command == "PING" ? "" : "s3cret";
      answers_ = {{std::string(command), std::string("-").append(code).append(" for now\r\n")}};
      ASSERT_EQ(run(), step::failed) << command << ' ' << code;
      const connect_error& r = handshake_.error();
      EXPECT_EQ(r.down_reason, answer::unreachable) << r.message;
      EXPECT_TRUE(r.message.starts_with("the server is not ready: ")) << r.message;
      EXPECT_NE(r.message.find(code), std::string::npos) << r.message;
    }
  }
}

TEST_F(setup_of, a_server_that_loads_its_data_is_not_judged_by_its_info) {  // D3
  where_.durable = true;
  answers_["INFO persistence"] = bulk("loading:1\r\naof_enabled:0\r\n");
  ASSERT_EQ(run(), step::failed);
  EXPECT_NE(handshake_.error().message.find("LOADING"), std::string::npos);
}

TEST_F(setup_of, only_a_refusal_of_the_credentials_is_called_authentication) {
  const auto why = [&](const char* password, const char* reply) {
    who_.password = password;
    answers_["PING"] = answers_["AUTH"] = reply;
    EXPECT_EQ(run(), step::failed);
    return handshake_.error().message.substr(0, handshake_.error().message.find(':'));
  };
  EXPECT_EQ(why("", "-NOAUTH Authentication required.\r\n"), "authentication");
  EXPECT_EQ(why("s3cret", "-WRONGPASS invalid username-password pair\r\n"), "authentication");
  EXPECT_EQ(why("", "-NOPERM no permissions to run the 'ping' command\r\n"), "PING");
  EXPECT_EQ(why("", "-ERR max number of clients reached\r\n"), "PING");
  EXPECT_EQ(why("s3cret", "-ERR max number of clients reached\r\n"), "AUTH");
}

TEST_F(setup_of, a_server_is_durable_if_its_operator_says_so_and_it_does_not_object) {  // D3
  where_.durable = true;
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(server_.durable);
  answers_["CONFIG GET"] = bulks({"appendonly", "yes", "appendfsync", "everysec"});
  ASSERT_EQ(run(), step::done);
  EXPECT_FALSE(server_.durable);
  EXPECT_NE(server_.warning.find("everysec"), std::string::npos);
  answers_["CONFIG GET"] = "-NOPERM no permissions\r\n";
  ASSERT_EQ(run(), step::done);
  EXPECT_TRUE(server_.durable);
}

TEST_F(setup_of, io_threads_or_errors_of_the_load_contradict_durable) {  // D3
  where_.durable = true;
  const auto objection = [this](const char* command, const std::string& reply) {
    answers_ = {{command, reply}, {"EVAL", "-NOPERM no permissions\r\n"}};
    EXPECT_EQ(run(), step::done);
    EXPECT_EQ(second_write_, 0U);
    EXPECT_EQ(server_.durable, server_.not_durable.empty());
    EXPECT_EQ(server_.durable, server_.warning.find("remove durable=1") == std::string::npos);
    return server_.not_durable;
  };
  EXPECT_EQ(objection("CONFIG GET", bulks({"io-threads", "10"})), "io-threads is 10");
  EXPECT_EQ(objection("INFO server", bulk("io_threads_active:1\r\n")), "io_threads_active is 1");
  EXPECT_EQ(objection("INFO stats", bulk("a:1\r\nunexpected_error_replies:20\r\n")),
            "unexpected_error_replies is 20");
  EXPECT_EQ(objection("CONFIG GET", bulks({"io-threads", "1"})), "");
  EXPECT_EQ(objection("CONFIG GET", "*0\r\n"), "");
  EXPECT_EQ(objection("INFO server", bulk("io_threads_active:0\r\n")), "");
  EXPECT_EQ(objection("INFO stats", bulk("unexpected_error_replies:0\r\n")), "");
  EXPECT_EQ(objection("INFO stats", bulk("total_error_replies:5\r\n")), "");
  EXPECT_EQ(objection("INFO stats", "-NOPERM no permissions\r\n"), "");
}

TEST_F(setup_of, the_errors_of_a_load_are_read_after_its_end) {  // D3
  where_.durable = true;
  ASSERT_EQ(run(), step::done);
  const auto info = [this](const char* section) {
    return std::ranges::find(asked_, std::vector<std::string>{"INFO", section}) - asked_.begin();
  };
  EXPECT_LT(info("persistence"), info("stats"));
}

TEST_F(setup_of, a_server_without_the_flag_may_have_io_threads) {
  answers_["INFO server"] = bulk("io_threads_active:1\r\n");
  ASSERT_EQ(run(), step::done);
  EXPECT_EQ(server_.warning, "");
}

TEST_F(setup_of, database_0_needs_no_select) {
  where_.database = 0;
  answers_["SELECT"] = "-ERR unknown command 'SELECT'\r\n";
  EXPECT_EQ(run(), step::done);
}

TEST_F(setup_of, a_promoted_server_reads_the_record_only_with_both_identity_fields) {  // D7
  answers_["EVAL"] = ":5000\r\n";
  const auto age_with = [&](const std::string& server, const std::string& replication) {
    answers_["INFO server"] = bulk(server);
    answers_["INFO replication"] = bulk("role:master\n" + replication);
    EXPECT_EQ(run(), step::done);
    return server_.record_age.value_or(core::nanoseconds{0}) / core::milliseconds{1};
  };
  EXPECT_EQ(age_with("run_id:a", "master_replid:b"), 5000);
  EXPECT_EQ(asked_.back().back(), "a b");
  EXPECT_EQ(age_with("run_id:a", "master_replid:b\nsecond_repl_offset:-1"), 0);
  EXPECT_EQ(age_with("run_id:a", ""), 0);
  EXPECT_EQ(age_with("", "master_replid:b"), 0);
  for (const char* odd : {":-5\r\n", "-OOM command not allowed\r\n", "+OK\r\n"}) {
    answers_["EVAL"] = odd;
    EXPECT_EQ(age_with("run_id:a", "master_replid:b"), 0) << odd;
  }
}

TEST_F(setup_of, a_server_without_scripts_has_its_record_age_while_they_load) {  // D7
  answers_["GET"] = bulk("abc old 2499");
  answers_["INFO replication"] = bulk("role:master\nmaster_replid:new\nsecond_repl_offset:-1");
  answers_["EVALSHA"] = no_script;
  EXPECT_EQ(run(), step::done);
  EXPECT_EQ(server_.record_age, core::milliseconds{10'000 + script_cache::size});
}

TEST_F(setup_of, a_server_that_shows_no_promotion_still_has_its_record_read) {  // D7
  answers_["INFO replication"] = bulk("role:master\nmaster_replid:new\nsecond_repl_offset:-1");
  const auto age_with = [&](const std::string& reply) {
    answers_["GET"] = reply;
    EXPECT_EQ(run(), step::done) << reply;
    return server_.record_age;
  };
  EXPECT_EQ(age_with(bulk("abc old 2499")), core::milliseconds{10'000});
  EXPECT_EQ(age_with(bulk("earlier_process old 2499")), core::milliseconds{10'000});
  for (const std::string& none :
       {bulk("abc old x"), bulk("abc"), bulk(""), std::string("$-1\r\n"),
        std::string("-NOPERM no permissions\r\n"), std::string("-WRONGTYPE a list\r\n")}) {
    EXPECT_EQ(age_with(none), std::nullopt) << none;
  }
  // A record from the future is written anew, so that it ages from now.
  EXPECT_EQ(age_with(bulk("abc old 99999")), core::milliseconds{0});
  EXPECT_EQ(asked_.back().back(), "abc new");
  answers_["GET"] = "-BUSY Redis is busy running a script\r\n";
  EXPECT_EQ(run(), step::failed);
}

}  // namespace
}  // namespace redlock::protocol
