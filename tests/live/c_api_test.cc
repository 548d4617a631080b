// The C API: its own contract, and the examples in C and Python beside a C++ client.

#include <poll.h>

#include <algorithm>
#include <cstring>
#include <fstream>
#include <future>
#include <map>
#include <mutex>

#include "redlock/redlock_c.h"
#include "support/live.h"
#include "support/locations.h"
#include "support/process.h"
#include "support/temp_dir.h"

namespace redlock::live {
namespace {

template <class T>
using owned = std::unique_ptr<T, void (*)(T*)>;
using c_lease = owned<redlock_lease>;
using c_inspection = owned<redlock_inspection>;

owned<redlock_options> c_options(std::initializer_list<std::pair<const char*, int>> numbers,
                                 const char* text_name = nullptr, std::string_view text = {}) {
  redlock_options* o = nullptr;
  EXPECT_EQ(redlock_options_new(&o, nullptr), REDLOCK_OK);
  for (const auto& [name, value] : numbers) {
    EXPECT_EQ(redlock_options_set_int(o, name, value, nullptr), REDLOCK_OK) << name;
  }
  if (text_name != nullptr) {
    EXPECT_EQ(redlock_options_set_text(o, text_name, text.data(), text.size(), nullptr),
              REDLOCK_OK);
  }
  return {o, redlock_options_free};
}

std::string uris_of(masters& nodes) {
  std::string list;
  for (const redis_server& node : nodes) list += node.uri() + ' ';
  return list;
}

bool is_readable(int fd) {
  pollfd one{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&one, 1, 0) == 1;
}

template <class Handle>
struct c_callback {
  static void call(void* self, redlock_status status, const char* text, Handle* made) {
    EXPECT_EQ(*text == '\0', status == REDLOCK_OK);
    static_cast<c_callback*>(self)->promise.set_value({status, made});
  }
  std::promise<std::pair<redlock_status, Handle*>> promise;
  std::future<std::pair<redlock_status, Handle*>> outcome = promise.get_future();
};

class the_c_api : public testing::Test {
 public:
  the_c_api() {
    const auto o =
        c_options({{"restart_guard", 0}, {"node_timeout_ms", 5000}, {"connect_timeout_ms", 10000}},
                  "nodes", uris_of(nodes));
    EXPECT_EQ(redlock_manager_new(o.get(), &locks, nullptr), REDLOCK_OK);
  }
  ~the_c_api() override { redlock_manager_free(locks); }

  c_lease acquire(const char* name, const owned<redlock_options>& o,
                  redlock_status expected = REDLOCK_OK) const {
    redlock_lease* made = nullptr;
    EXPECT_EQ(redlock_acquire(locks, name, std::strlen(name), o.get(), nullptr, &made, nullptr),
              expected)
        << name;
    EXPECT_EQ(made != nullptr, expected == REDLOCK_OK);
    return {made, redlock_lease_free};
  }
  c_inspection inspect(const char* name) const {
    redlock_inspection* made = nullptr;
    EXPECT_EQ(redlock_inspect(locks, name, std::strlen(name), &made, nullptr), REDLOCK_OK);
    return {made, redlock_inspection_free};
  }
  // Expects that the latest call was refused, with this in its message.
  void refused(redlock_status status, std::string_view cause) {
    EXPECT_EQ(status, REDLOCK_INVALID_ARGUMENT) << cause;
    const std::string text = message != nullptr ? message : "";
    EXPECT_NE(text.find(cause), text.npos) << text;
    EXPECT_EQ(text.find("secret"), text.npos) << text;
    redlock_free(std::exchange(message, nullptr));
  }

  masters nodes{3};
  redlock_manager* locks = nullptr;
  char* message = nullptr;
};

TEST_F(the_c_api, holds_renews_and_releases_a_fenced_lock) {
  const c_lease held = acquire("r", c_options({{"fenced", 1}, {"renew_every_ms", 0}}));
  lock_manager rival(nodes.options());
  const lock_status seen = rival.inspect("r").value();
  std::size_t length = 0;
  EXPECT_EQ(redlock_lease_token(held.get(), &length), seen.token);
  EXPECT_EQ(length, seen.token.size());
  EXPECT_EQ(redlock_lease_fence(held.get()), seen.last_fence);
  EXPECT_EQ(redlock_lease_held(held.get()), 1);
  EXPECT_EQ(redlock_lease_why(held.get(), nullptr), REDLOCK_OK);
  EXPECT_EQ(redlock_lease_renew(held.get(), 0, nullptr), REDLOCK_OK);
  EXPECT_LT(redlock_lease_remaining_ms(held.get()), 10'000);
  EXPECT_EQ(redlock_lease_renew(held.get(), 60'000, nullptr), REDLOCK_OK);
  EXPECT_GT(redlock_lease_remaining_ms(held.get()), 10'000);
  refused(redlock_lease_renew(held.get(), INT64_MAX, &message), "ttl");
  refused(redlock_lease_renew(held.get(), INT64_MIN, &message), "ttl");
  acquire("r", c_options({}), REDLOCK_HELD_BY_OTHER);
  EXPECT_EQ(redlock_lease_release(held.get(), nullptr), REDLOCK_OK);
  EXPECT_EQ(redlock_lease_held(held.get()), 0);
  EXPECT_EQ(redlock_lease_release(held.get(), nullptr), REDLOCK_NOT_HELD);
}

TEST_F(the_c_api, returns_its_metrics_as_text) {
  const c_lease held = acquire("r", c_options({}));
  char* text = nullptr;
  ASSERT_EQ(redlock_manager_metrics(locks, &text, nullptr), REDLOCK_OK);
  EXPECT_NE(std::strstr(text, "\nredlock_leases 1\n"), nullptr) << text;
  redlock_free(text);
  refused(redlock_manager_metrics(nullptr, &text, &message), "the manager");
  EXPECT_EQ(text, nullptr);
  refused(redlock_manager_metrics(locks, nullptr, &message), "the result");
}

TEST_F(the_c_api, takes_every_type_of_lock) {
  const std::array kinds{c_options({{"shared", 1}}), c_options({{"permits", 2}}),
                         c_options({}, "owner", "me")};
  int count = 0;
  for (const auto& kind : kinds) {
    const std::string name = std::to_string(++count);
    const c_lease first = acquire(name.c_str(), kind);
    const c_lease second = acquire(name.c_str(), kind);
    acquire(name.c_str(), c_options({}), REDLOCK_HELD_BY_OTHER);
  }
  const std::array names{"a", "b\0c"};
  const std::array<std::size_t, 2> lengths{1, 3};
  c_callback<redlock_lease> done;
  ASSERT_EQ(redlock_acquire_set_async(locks, names.data(), lengths.data(), 2, nullptr, nullptr,
                                      done.call, &done, nullptr),
            REDLOCK_OK);
  const c_lease set(done.outcome.get().second, redlock_lease_free);
  EXPECT_TRUE(lock_manager(nodes.options()).inspect(std::string_view("b\0c", 3)).value().held());
  redlock_lease* none = nullptr;
  EXPECT_EQ(
      redlock_acquire_set(locks, names.data(), lengths.data(), 2, nullptr, nullptr, &none, nullptr),
      REDLOCK_HELD_BY_OTHER);
}

TEST_F(the_c_api, shows_who_holds_a_lock_and_for_how_long) {
  EXPECT_EQ(redlock_inspection_holders(inspect("r").get()), 0U);
  const c_lease brief =
      acquire("r", c_options({{"shared", 1}, {"ttl_ms", 30'000}}, "label", "a@1"));
  const c_lease last = acquire("r", c_options({{"shared", 1}, {"ttl_ms", 60'000}}, "label", "b"));
  const c_inspection seen = inspect("r");
  ASSERT_EQ(redlock_inspection_holders(seen.get()), 2U);
  std::size_t length = 0;
  EXPECT_STREQ(redlock_inspection_holder(seen.get(), 0, nullptr), "b");
  EXPECT_STREQ(redlock_inspection_holder(seen.get(), 1, &length), "a@1");
  EXPECT_EQ(length, 3U);
  EXPECT_GT(redlock_inspection_remaining_ms(seen.get(), 1), 0);
  EXPECT_GT(redlock_inspection_remaining_ms(seen.get(), 0),
            redlock_inspection_remaining_ms(seen.get(), 1));
  EXPECT_LE(redlock_inspection_remaining_ms(seen.get(), 0), 60'000);
  EXPECT_EQ(redlock_inspection_holder(seen.get(), 2, &length), nullptr);
  EXPECT_EQ(length, 0U);
  EXPECT_EQ(redlock_inspection_remaining_ms(seen.get(), 2), 0);

  for (redis_server& node : nodes) node.require({"SET", "redlock:other", "theirs", "EX", "600"});
  c_callback<redlock_inspection> done;
  ASSERT_EQ(redlock_inspect_async(locks, "other", 5, done.call, &done, nullptr), REDLOCK_OK);
  const c_inspection other(done.outcome.get().second, redlock_inspection_free);
  EXPECT_STREQ(redlock_inspection_holder(other.get(), 0, nullptr), "theirs");
}

TEST_F(the_c_api, ends_an_endless_wait_at_give_up_after) {
  const c_lease held = acquire("r", c_options({{"give_up_after_ms", -1}}));
  const auto status_with = [&](std::int64_t limit) {
    redlock_lease* none = nullptr;
    const auto o = c_options({{"wait_ms", -1}, {"give_up_after_ms", limit}});
    return redlock_acquire(locks, "r", 1, o.get(), nullptr, &none, nullptr);
  };
  EXPECT_EQ(status_with(20), REDLOCK_HELD_BY_OTHER);
  EXPECT_EQ(status_with(0), REDLOCK_TOO_SLOW);
  refused(redlock_options_set_int(c_options({}).get(), "give_up_after_ms", -2, &message),
          "must be -1 (no limit) or at least 0, but is -2");
}

TEST_F(the_c_api, fails_an_inspection_that_too_few_nodes_answer) {
  nodes[0].kill();
  nodes[1].kill();
  redlock_inspection* none = nullptr;
  EXPECT_EQ(redlock_inspect(locks, "r", 1, &none, &message), REDLOCK_NO_QUORUM);
  EXPECT_EQ(none, nullptr);
  const std::string text = message != nullptr ? message : "";
  redlock_free(message);
  EXPECT_NE(text.find("cannot tell whether the lock is held"), text.npos) << text;
  EXPECT_NE(text.find(endpoint(nodes[1].uri()).name()), text.npos) << text;

  c_callback<redlock_inspection> done;
  ASSERT_EQ(redlock_inspect_async(locks, "r", 1, done.call, &done, nullptr), REDLOCK_OK);
  EXPECT_EQ(done.outcome.get(), std::pair(REDLOCK_NO_QUORUM, none));
}

TEST_F(the_c_api, signals_a_loss_through_a_descriptor_that_stays_readable) {
  const c_lease held = acquire("r", c_options({}));
  int fd = -1;
  ASSERT_EQ(redlock_lease_stop_fd(held.get(), &fd, nullptr), REDLOCK_OK);
  EXPECT_FALSE(is_readable(fd));
  ASSERT_TRUE(nodes.reach_count(key_of("r"), 3));
  for (redis_server& node : nodes) node.command({"DEL", key_of("r")});
  EXPECT_EQ(redlock_lease_renew(held.get(), 0, nullptr), REDLOCK_LOST);
  ASSERT_TRUE(eventually([&] { return is_readable(fd); }));
  std::uint64_t count = 0;
  EXPECT_EQ(::read(fd, &count, sizeof count), is_portable_build() ? 0 : 8);
  EXPECT_TRUE(is_readable(fd));
  EXPECT_EQ(redlock_lease_why(held.get(), nullptr), REDLOCK_LOST);
}

TEST_F(the_c_api, ends_waits_by_cancellation_and_by_freeing_the_manager) {
  const c_lease held = acquire("r", c_options({}));
  redlock_cancel* cancel = nullptr;
  ASSERT_EQ(redlock_cancel_new(&cancel, nullptr), REDLOCK_OK);
  c_callback<redlock_lease> cancelled, closed;
  const auto forever = c_options({{"wait_ms", -1}});
  ASSERT_EQ(redlock_acquire_async(locks, "r", 1, forever.get(), cancel, cancelled.call, &cancelled,
                                  nullptr),
            REDLOCK_OK);
  ASSERT_EQ(
      redlock_acquire_async(locks, "r", 1, forever.get(), nullptr, closed.call, &closed, nullptr),
      REDLOCK_OK);
  auto blocked = std::async(std::launch::async, [&] {
    redlock_lease* none = nullptr;
    return redlock_acquire(locks, "r", 1, forever.get(), cancel, &none, nullptr);
  });
  EXPECT_EQ(redlock_cancel_request(cancel, nullptr), REDLOCK_OK);
  EXPECT_EQ(blocked.get(), REDLOCK_CANCELLED);
  redlock_cancel_free(cancel);
  EXPECT_EQ(cancelled.outcome.get().first, REDLOCK_CANCELLED);

  redlock_election* orphan = nullptr;
  ASSERT_EQ(redlock_election_new(locks, "e", 1, nullptr, &orphan, nullptr), REDLOCK_OK);
  redlock_manager_free(std::exchange(locks, nullptr));
  ASSERT_EQ(closed.outcome.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(closed.outcome.get().first, REDLOCK_SHUT_DOWN);
  redlock_lease* none = nullptr;
  EXPECT_EQ(redlock_campaign(orphan, nullptr, &none, nullptr), REDLOCK_SHUT_DOWN);
  redlock_election_free(orphan);
  int fd = -1;
  EXPECT_EQ(redlock_lease_stop_fd(held.get(), &fd, nullptr), REDLOCK_OK);
  EXPECT_TRUE(is_readable(fd));
}

TEST_F(the_c_api, elects_a_leader_and_shows_it_to_observers) {
  redlock_election* made = nullptr;
  ASSERT_EQ(redlock_election_new(locks, "e", 1,
                                 c_options({{"poll_interval_ms", 2}}, "value", "here").get(), &made,
                                 nullptr),
            REDLOCK_OK);
  const owned<redlock_election> vote(made, redlock_election_free);
  redlock_leader* nobody = nullptr;
  ASSERT_EQ(redlock_election_leader(made, nullptr, nullptr, &nobody, nullptr), REDLOCK_OK);
  EXPECT_EQ(redlock_leader_value(nobody, nullptr), nullptr);
  c_callback<redlock_lease> won;
  c_callback<redlock_leader> changed;
  ASSERT_EQ(redlock_campaign_async(made, nullptr, won.call, &won, nullptr), REDLOCK_OK);
  const c_lease term(won.outcome.get().second, redlock_lease_free);
  redlock_election_leader_async(made, nobody, nullptr, changed.call, &changed, nullptr);
  redlock_leader_free(nobody);
  const owned<redlock_leader> seen(changed.outcome.get().second, redlock_leader_free);
  EXPECT_STREQ(redlock_leader_value(seen.get(), nullptr), "here");
  EXPECT_EQ(redlock_leader_term(seen.get()), redlock_lease_fence(term.get()));
  EXPECT_EQ(redlock_manager_close(locks, nullptr), REDLOCK_OK);
  EXPECT_EQ(redlock_lease_why(term.get(), nullptr), REDLOCK_SHUT_DOWN);
}

TEST_F(the_c_api, reports_events_and_marks_the_warnings) {
  struct seen_events {
    std::mutex mutex;
    std::vector<std::string> lines;

    static void add(void* context, const redlock_event* e) {
      auto& self = *static_cast<seen_events*>(context);
      const std::lock_guard lock(self.mutex);
      self.lines.push_back(std::string(e->is_warning != 0 ? "warning " : "info ") + e->kind + ' ' +
                           redlock_status_name(e->why) + " [" + e->node + "] " + e->message);
      EXPECT_EQ(e->missed, 0U);
    }
    bool has(std::string_view start, std::string_view part = {}) {
      const std::lock_guard lock(mutex);
      return std::ranges::any_of(lines, [&](std::string_view line) {
        return line.starts_with(start) && line.find(part) != line.npos;
      });
    }
  } seen;
  nodes[0].command({"CONFIG", "SET", "maxmemory", "1gb"});
  nodes[0].command({"CONFIG", "SET", "maxmemory-policy", "allkeys-lru"});
  auto o = c_options({{"restart_guard", 0},
                      {"node_timeout_ms", 5000},
                      {"connect_timeout_ms", 10000},
                      {"long_wait_ms", 1}},
                     "nodes", uris_of(nodes));
  ASSERT_EQ(redlock_options_set_event_callback(o.get(), seen.add, &seen, nullptr), REDLOCK_OK);
  redlock_manager_free(locks);
  ASSERT_EQ(redlock_manager_new(o.get(), &locks, nullptr), REDLOCK_OK);
  o.reset();

  EXPECT_TRUE(eventually([&] { return seen.has("warning node_up ok [127.0.0.1:", "evict"); }));
  EXPECT_TRUE(eventually([&] { return seen.has("info node_up ok [127.0.0.1:"); }));
  const c_lease held = acquire("r", c_options({}));
  lock_manager rival(nodes.options());
  const lease taken = rival.acquire("taken").value();
  c_callback<redlock_lease> ended;
  ASSERT_EQ(redlock_acquire_async(locks, "taken", 5, c_options({{"wait_ms", -1}}).get(), nullptr,
                                  ended.call, &ended, nullptr),
            REDLOCK_OK);
  EXPECT_TRUE(eventually([&] { return seen.has("warning waiting held_by_other [] taken: "); }));
  redlock_manager_free(std::exchange(locks, nullptr));
  EXPECT_TRUE(seen.has("info granted ok [] r: granted after"));
  EXPECT_TRUE(seen.has("info released shut_down [] r: "));
}

TEST_F(the_c_api, refuses_null_handles_bad_lengths_and_wrong_options) {
  const auto o = c_options({{"wait_ms", 1}});
  redlock_lease* none = nullptr;
  redlock_manager* manager = nullptr;
  redlock_election* vote = nullptr;
  redlock_leader* leader = nullptr;
  int fd = 0;
  refused(redlock_options_new(nullptr, &message), "NULL");
  refused(redlock_options_set_int(nullptr, "ttl_ms", 1, &message), "NULL");
  refused(redlock_options_set_int(o.get(), nullptr, 1, &message), "NULL");
  refused(redlock_options_set_int(o.get(), "ttl", 1, &message), "unknown option: ttl");
  refused(redlock_options_set_int(o.get(), "redis://:secret@h", 1, &message), "unknown option");
  refused(redlock_options_set_int(o.get(), "ttl_ms", INT64_MAX, &message),
          "ttl_ms must be at most");
  refused(redlock_options_set_int(o.get(), "wait_ms", -2, &message),
          "must be -1 (no limit) or at least 0, but is -2");
  refused(redlock_options_set_int(o.get(), "fenced", 2, &message),
          "fenced must be 0 or 1, but is 2");
  refused(redlock_options_set_int(o.get(), "owner", 1, &message), "takes a text");
  refused(redlock_options_set_text(o.get(), "ttl_ms", "1", 1, &message), "takes a number");
  refused(redlock_options_set_text(o.get(), "owner", nullptr, 1, &message), "NULL");
  refused(redlock_options_set_text(o.get(), "owner", "x", SIZE_MAX, &message), "bytes");
  refused(redlock_options_set_text(o.get(), "nodes", "x://:secret@h", 13, &message), "invalid");
  const auto with_events = c_options({});
  const redlock_event_callback ignore = [](void*, const redlock_event*) {};
  refused(redlock_options_set_event_callback(nullptr, ignore, nullptr, &message), "NULL");
  refused(redlock_options_set_event_callback(o.get(), nullptr, nullptr, &message), "NULL");
  EXPECT_EQ(redlock_options_set_event_callback(with_events.get(), ignore, nullptr, nullptr),
            REDLOCK_OK);
  refused(redlock_acquire(locks, "r", 1, with_events.get(), nullptr, &none, &message),
          "the event callback is not an option of an acquire");
  refused(redlock_manager_new(o.get(), &manager, &message),
          "wait_ms is not an option of a manager");
  refused(redlock_election_new(locks, "e", 1, o.get(), &vote, &message), "of an election");
  refused(redlock_election_new(nullptr, "e", 1, nullptr, &vote, &message), "NULL");
  refused(redlock_acquire(nullptr, "r", 1, nullptr, nullptr, &none, &message), "NULL");
  refused(redlock_acquire(locks, nullptr, 1, nullptr, nullptr, &none, &message), "NULL");
  refused(redlock_acquire(locks, "r", 1, nullptr, nullptr, nullptr, &message), "NULL");
  refused(redlock_acquire(locks, "r", 0, nullptr, nullptr, &none, &message), "empty");
  refused(redlock_acquire(locks, "r", SIZE_MAX, nullptr, nullptr, &none, &message), "bytes");
  refused(
      redlock_acquire(locks, "r", 1, c_options({{"quorum", 2}}).get(), nullptr, &none, &message),
      "quorum is not an option of an acquire");
  refused(redlock_acquire_async(locks, "r", 1, nullptr, nullptr, nullptr, nullptr, &message),
          "NULL");
  refused(redlock_acquire_set(locks, nullptr, nullptr, 2, nullptr, nullptr, &none, &message),
          "NULL");
  refused(redlock_acquire_set(locks, nullptr, nullptr, 65, nullptr, nullptr, &none, &message),
          "between 1 and 64, but is 65");
  refused(redlock_acquire(locks, "r", 1, c_options({}, "label", std::string_view("a\0b", 3)).get(),
                          nullptr, &none, &message),
          "label must be UTF-8 without control characters, but has \\x00 at offset 1");
  refused(redlock_election_new(locks, "e", 1, c_options({}, "label", "a").get(), &vote, &message),
          "label is not an option of an election");
  redlock_inspection* seen = nullptr;
  refused(redlock_inspect(nullptr, "r", 1, &seen, &message), "NULL");
  refused(redlock_inspect(locks, "r", 1, nullptr, &message), "NULL");
  refused(redlock_inspect(locks, "r", 0, &seen, &message), "empty");
  refused(redlock_inspect_async(locks, "r", 1, nullptr, nullptr, &message), "NULL");
  EXPECT_EQ(redlock_inspection_holder(nullptr, 0, nullptr), nullptr);
  refused(redlock_manager_close(nullptr, &message), "NULL");
  refused(redlock_cancel_request(nullptr, &message), "NULL");
  refused(redlock_lease_why(nullptr, &message), "NULL");
  refused(redlock_lease_stop_fd(nullptr, &fd, &message), "NULL");
  refused(redlock_lease_renew(nullptr, 0, &message), "NULL");
  refused(redlock_lease_release(nullptr, &message), "NULL");
  refused(redlock_campaign(nullptr, nullptr, &none, &message), "NULL");
  refused(redlock_election_leader(nullptr, nullptr, nullptr, &leader, &message), "NULL");
  EXPECT_EQ(redlock_lease_held(nullptr), 0);
  EXPECT_EQ(redlock_lease_token(nullptr, nullptr), nullptr);
  EXPECT_EQ(nodes.keys(), 0U);
  for (int code = REDLOCK_HELD_BY_OTHER; code <= REDLOCK_BAD_CONFIGURATION; ++code) {
    EXPECT_EQ(redlock_status_name(code), to_string(static_cast<errc>(code)));
  }
  EXPECT_STREQ(redlock_status_name(-1), "unknown");
}

TEST(the_c_examples, take_turns_with_cpp_on_one_fenced_lock) {
  masters kept(3, {.keeps_data = true});
  std::string durable;
  for (const redis_server& node : kept) durable += node.uri() + "?durable=1 ";
  const temp_dir dir;
  const std::string path = dir.path() / "journal";
  const process_options how{.output = STDERR_FILENO, .environment = {"REDLOCK_NODES=" + durable}};
  lock_manager own(kept.options());
  const lock_options fenced{.wait = 30s, .fenced = true};
  lease held = own.acquire("journal", fenced).value();
  process in_c({program_path("example_c_journal"), path}, how);
  const std::string label = ':' + std::to_string(in_c.pid()) + " entry 0";
  EXPECT_TRUE(eventually([&] {
    const lock_status seen = own.inspect("journal").value();
    return std::ranges::any_of(seen.waiters,
                               [&](const auto& w) { return w.client.ends_with(label); });
  }));
  for (int entry = 0; entry < 5; ++entry) {
    if (entry > 0) held = own.acquire("journal", fenced).value();
    std::ofstream(path, std::ios::app) << "begin " << held.fence() << " cpp\n";
    EXPECT_TRUE(succeeded(held.renew()));  // leaves the others time to overlap, if they could
    std::ofstream(path, std::ios::app) << "end " << held.fence() << " cpp\n";
    EXPECT_TRUE(succeeded(held.release()));
  }
  EXPECT_EQ(in_c.wait(), 0);

  std::ifstream journal(path);
  std::map<std::string, int> entries;
  std::string begin, end, writer, same_writer;
  for (std::uint64_t last = 0, fence = 0, same_fence = 0;
       journal >> begin >> fence >> writer >> end >> same_fence >> same_writer; last = fence) {
    EXPECT_EQ(std::tie(begin, end, fence, writer),
              std::tuple("begin", "end", same_fence, same_writer));
    EXPECT_GT(fence, last);
    ++entries[writer];
  }
  EXPECT_EQ(entries, (std::map<std::string, int>{{"c", 5}, {"cpp", 5}}));
}

}  // namespace
}  // namespace redlock::live
