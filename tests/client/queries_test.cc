// command_pipeline and its queries: vote_checker, health_check and inspect_reader.

#include <gtest/gtest.h>

#include "client/topology/node_queries.h"
#include "client/topology/vote_checker.h"
#include "scripted_connection.h"

namespace redlock::client {
namespace {

struct recording_sender final : sender {
  bool wants(const core::command& /*c*/, core::time_point /*now*/) noexcept override {
    return true;
  }
  const protocol::call_words& on_write(const core::command& /*c*/,
                                       core::time_point /*now*/) noexcept override {
    return words;
  }
  void on_result(const core::command& /*c*/, const protocol::node_reply& r,
                 core::time_point /*now*/) noexcept override {
    answers.push_back(r.answer);
  }

  protocol::call_words words;
  std::vector<answer> answers;
};

// A server with two hash slots, of which only the first has a valid marker.
struct a_pipeline : testing::Test,
                    connection::listener,
                    command_pipeline::listener,
                    query_listener {
  using at = core::time_point;
  static constexpr const char* time_reply = "*2\r\n$1\r\n9\r\n$1\r\n0\r\n";

  void SetUp() override { server.connect(); }
  std::string flush() {
    pipeline.flush({});
    return server.take_commands();
  }
  void acquire(core::voter_id v, bool is_fenced = false) {
    core::command command{};
    command.fenced = is_fenced;
    lock.words.write({.key = "k", .token = "t"});
    pipeline.enqueue(
        {.from = &lock, .command = command, .priority = send_priority::acquires, .voter = v});
  }
  void reply_text(const std::string& text) {
    server.reply("$" + std::to_string(text.size()) + "\r\n" + text + "\r\n");
  }

  void on_connected(at /*now*/) noexcept override { pipeline.open(server.link()); }
  void on_reply(const redisReply& r, at now) noexcept override { pipeline.on_reply(r, now); }
  void on_event_end(at /*now*/) noexcept override {}
  void on_broken(protocol::connect_error why, at now) noexcept override { fail(why, now); }
  void on_script_write(request& r, at /*now*/) noexcept override { checker.on_script_write(r); }
  void on_write_end(at now) noexcept override { checker.on_write_end(now); }
  bool on_script_error(request& /*r*/, const redisReply& /*e*/, at /*now*/) noexcept override {
    return false;
  }
  void on_script_reply(const request& to, const protocol::node_reply& r, at /*sent*/,
                       at now) noexcept override {
    checker.on_script_reply(to, r, now);
  }
  void on_redirected(const redisReply& /*e*/, at /*now*/) noexcept override {
    events += "redirected;";
  }
  void on_silence(at /*now*/) noexcept override {}
  void on_hung(at /*now*/) noexcept override {}
  void on_load_changed() noexcept override {}
  void on_pending_changed(std::size_t /*commands*/) noexcept override {}
  bool on_clock(const std::optional<core::clock_sample>& s, at /*now*/) noexcept override {
    if (s) samples_sent.push_back(s->sent);
    return false;
  }
  bool on_marker(core::voter_id v, const std::optional<core::marker>& /*read*/,
                 const core::clock_sample& /*s*/) noexcept override {
    return v == 0;
  }
  void on_marker_error(core::voter_id /*v*/, const redisReply& /*e*/,
                       at /*now*/) noexcept override {
    events += "marker error;";
  }
  void on_replication(const protocol::identity& seen, at /*sent*/, at /*now*/) noexcept override {
    events += seen.role + ';';
  }
  void on_promotion_record(core::milliseconds recorded, at /*now*/) noexcept override {
    events += "recorded " + std::to_string(recorded.count()) + ';';
  }
  void on_stamps_changed(at /*now*/) noexcept override {}
  void on_warnings_changed() noexcept override {}
  void on_writes_changed() noexcept override {}
  void on_probe_error(std::string_view /*text*/) noexcept override {}
  void fail(protocol::connect_error why, at now) noexcept override {
    events += "failed;";
    pipeline.close();
    checker.on_disconnected(why.message, now);
    pipeline.fail_all(why.message, now);
  }

  std::string events;
  std::vector<at> samples_sent;
  recording_sender lock;
  scripted_connection server{*this};
  loop_context loop{server};
  settings config;
  protocol::server_info info;
  const std::array<voter_names, 2> names{voter_names("{a}"), voter_names("{b}")};
  command_pipeline pipeline{loop, config, server.link(), info, *this, true};
  const core::guard_config no_stamps{.restarts = false};
  std::optional<std::uint64_t> last_process;
  stamp_checker stamps{pipeline, *this, info, no_stamps, 0, names, last_process};
  vote_checker checker{pipeline, *this, info.who, stamps, true, names};
  health_check health{pipeline, *this, info, true};
  inspect_reader inspector{pipeline};
};

TEST_F(a_pipeline, reports_votes_only_after_their_markers_and_the_clock) {  // D4, V2, V5
  acquire(0);
  acquire(1);
  acquire(0);
  EXPECT_EQ(flush(), "EVAL EVAL GET GET TIME ");
  server.reply(":2\r\n:1\r\n$-1\r\n$-1\r\n");
  EXPECT_TRUE(lock.answers.empty());
  server.reply(time_reply);
  EXPECT_EQ(lock.answers, (std::vector{answer::yes, answer::yes, answer::guarded}));
}

// Each flush() has a reading of the clock from before the pause.
TEST_F(a_pipeline, dates_the_time_behind_a_fenced_vote_after_a_pause) {  // F1
  const std::vector<at> resumed{at{std::chrono::seconds{60}}, at{std::chrono::seconds{120}}};
  for (const at time : resumed) {
    server.time = time;
    acquire(0, /*is_fenced=*/true);
    EXPECT_EQ(flush(), "EVAL GET TIME ");
  }
  for (int i = 0; i < 2; ++i) server.reply(std::string("-BUSY x\r\n$-1\r\n") + time_reply);
  EXPECT_EQ(samples_sent, resumed);
}

TEST_F(a_pipeline, counts_no_vote_whose_marker_or_clock_cannot_be_read) {
  for (const std::string& check : std::initializer_list<std::string>{
           std::string("-BUSY x\r\n") + time_reply, "$-1\r\n-BUSY x\r\n", "$-1\r\n-NOPERM x\r\n"}) {
    acquire(0);
    flush();
    server.reply(":1\r\n" + check);
  }
  EXPECT_EQ(lock.answers, (std::vector{answer::error, answer::error, answer::unreachable}));
  EXPECT_EQ(events, "marker error;failed;");
}

TEST_F(a_pipeline, reads_a_marker_after_writing_it) {
  checker.write_marker(1, 7, core::milliseconds{1600});
  EXPECT_EQ(flush(), "EVAL GET TIME ");
}

TEST_F(a_pipeline, notices_a_new_role_and_eviction_policy) {  // D2, D10
  health.start(false);
  EXPECT_EQ(flush(), "") << "the server has told neither";
  info.who.role = "master";
  info.who.eviction = "noeviction";
  health.start(false);
  EXPECT_EQ(flush(), "INFO INFO ");
  reply_text("role:slave\r\n");
  reply_text("maxmemory:1\r\nmaxmemory_policy:allkeys-lru\r\n");
  EXPECT_EQ(events, "slave;failed;");
}

TEST_F(a_pipeline, repeats_a_promotion_record_until_it_is_written) {  // D7
  health.record_promotion();
  for (const char* const reply : {"-BUSY x\r\n", ":1\r\n"}) {
    EXPECT_EQ(flush(), "EVAL ");
    server.reply(reply);
    health.start(false);
  }
  EXPECT_EQ(flush(), "");
}

TEST_F(a_pipeline, counts_no_vote_until_the_promotion_record_is_read) {  // D7
  info.who.run_id = "1";
  info.who.role = "master";
  health.on_set_up();
  health.read_record();
  EXPECT_EQ(flush(), "GET ");
  server.reply("-BUSY x\r\n");
  EXPECT_FALSE(health.role().covers({}, {}));
  health.start(false);
  EXPECT_EQ(flush(), "INFO GET ");
  reply_text("role:master\r\n");
  EXPECT_FALSE(health.role().covers({}, {}));
  reply_text("a b 17");
  EXPECT_TRUE(health.role().covers({}, {}));
  EXPECT_EQ(events, "master;recorded 17;");
}

TEST_F(a_pipeline, takes_no_error_for_a_check_of_the_role) {  // D2
  info.who.run_id = "1";
  info.who.role = "master";
  health.on_set_up();
  const at later{std::chrono::seconds{5}};
  health.on_script_write({}, later);
  EXPECT_EQ(flush(), "INFO ");
  server.reply("-ERR x\r\n");
  EXPECT_FALSE(health.role().covers({}, later));
  health.on_script_write({}, later);
  EXPECT_EQ(flush(), "INFO ");
  reply_text("role:master\r\n");
  EXPECT_TRUE(health.role().covers({}, later));
}

TEST_F(a_pipeline, gives_each_inspection_one_answer) {
  protocol::append_inspect(lock.words.bytes, "k");
  for (int i = 0; i < 3; ++i) inspector.enqueue(lock, 0, inspect_kind::key, 0);
  flush();
  server.reply(":5\r\n$1\r\nt\r\n$0\r\n\r\n$1\r\nt\r\n");
  for (int i = 0; i < 4; ++i) server.reply("-MOVED 1 127.0.0.1:1\r\n");
  fail({}, {});
  EXPECT_EQ(lock.answers, (std::vector{answer::yes, answer::error, answer::unreachable}));
  EXPECT_EQ(events, "redirected;failed;");
}

}  // namespace
}  // namespace redlock::client
