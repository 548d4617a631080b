// lock_options::label: which texts it takes, where it is shown, and which tokens keep theirs.

#include <deque>
#include <set>

#include "on_cluster.h"
#include "redlock/mutex.h"
#include "redlock/shared_mutex.h"

namespace redlock::testing {
namespace {

struct a_label : on_cluster {
  [[nodiscard]] static std::string name_in(std::string_view token) {
    return std::string(token.substr(token.find('@') + 1));
  }
  [[nodiscard]] std::string holder_of(std::string_view resource) {
    return std::string(rival.inspect(resource).value().holder());
  }
  // One acquire of each type of lock on "r".
  [[nodiscard]] static std::vector<operation<lease>> every_type(lock_manager& of, lock_options o) {
    const auto with = [&o](auto member, auto value) {
      lock_options changed = o;
      changed.*member = value;
      return changed;
    };
    std::vector<operation<lease>> all;
    all.push_back(of.acquire_async("r", o));
    all.push_back(of.acquire_async("r", with(&lock_options::fenced, true)));
    all.push_back(of.acquire_async("r", with(&lock_options::owner, "me")));
    all.push_back(of.acquire_async("r", with(&lock_options::permits, 2U)));
    all.push_back(of.acquire_shared_async("r", o));
    all.push_back(of.acquire_shared_async("r", with(&lock_options::owner, "me")));
    all.push_back(of.acquire_async({"r", "s"}, o));
    return all;
  }

  // It has the separators of tokens, hash entries and queue entries.
  const std::string awkward = "web-1:7 a@b ~#!{c} %s 0 r";
};

TEST_F(a_label, names_the_holder_of_every_type_of_lock_through_renewals_until_its_release) {
  for (operation<lease>& acquire : every_type(locks, {.label = awkward})) {
    lease held = std::move(acquire).get().value();
    nodes.advance(25s);
    EXPECT_TRUE(held.held());
    EXPECT_EQ(name_in(held.token()), awkward);
    EXPECT_EQ(rival.inspect("r").value().token, held.token());
    for (const std::string& resource : held.resources()) EXPECT_EQ(holder_of(resource), awkward);
    EXPECT_EQ(locks.locks().at(0).label, awkward);
    const std::string refusal = rival.acquire("r").error().message();
    EXPECT_NE(refusal.find("held by " + awkward), refusal.npos) << refusal;
    EXPECT_TRUE(held.release());
    EXPECT_EQ(rival.inspect("r").value().taken, false);
  }
}

TEST_F(a_label, names_the_waiter_for_every_type_of_lock_and_then_the_holder) {
  for (const bool has_wakeups : {true, false}) {
    options o = nodes.options();
    o.wakeups = has_wakeups;
    lock_manager waiting(std::move(o));
    for (operation<lease>& acquire : every_type(waiting, {.wait = 1h, .label = awkward})) {
      lease first = locks.acquire("r", {.wait = 1s, .label = "first"}).value();
      const started<lease> next(std::move(acquire));
      nodes.advance(1s);
      const lock_status seen = rival.inspect("r").value();
      EXPECT_EQ(seen.waiting, 1U);
      EXPECT_EQ(seen.waiters.at(0).client, awkward);
      EXPECT_EQ(waiting.locks().at(0).label, awkward);
      EXPECT_TRUE(first.release());
      nodes.advance(300ms);
      EXPECT_EQ(holder_of("r"), awkward);
      EXPECT_TRUE(next.outcome().value().release());
    }
  }
}

TEST_F(a_label, belongs_to_one_acquire_when_the_waiters_of_a_manager_take_turns) {
  options o = nodes.options();
  o.client_name = "web-1:7";
  lock_manager own(std::move(o));
  std::deque<started<lease>> turns;
  for (const char* label : {"a", "b", "", "c"}) {
    turns.emplace_back(own.acquire_async("r", {.wait = 1h, .label = label}));
  }
  for (const char* name : {"a", "b", "web-1:7", "c"}) {
    nodes.advance(1s);
    lease& held = turns.front().outcome().value();
    EXPECT_EQ(holder_of("r"), name);
    EXPECT_EQ(name_in(held.token()), name);
    EXPECT_TRUE(held.release());
    turns.pop_front();
  }
}

TEST_F(a_label, stays_with_its_own_lock_in_a_burst) {
  std::deque<started<lease>> all;
  for (std::uint32_t i = 0; i < 40; ++i) {
    const std::string name = std::to_string(i);
    all.emplace_back(locks.acquire_async(name, {.permits = i % 2, .label = "job " + name}));
  }
  nodes.advance(15s);
  for (const started<lease>& one : all) {
    const std::string resource(one.outcome().value().resource());
    EXPECT_EQ(holder_of(resource), "job " + resource);
  }
}

TEST_F(a_label, tells_readers_apart) {
  const lease first = locks.acquire_shared("r", {.label = "a"}).value();
  nodes.advance(1s);
  const lease second = locks.acquire_shared("r", {.label = "b"}).value();
  const lock_status seen = rival.inspect("r").value();
  std::set<std::string> names;
  for (const lock_holder& one : seen.holders) names.insert(name_in(one.token));
  EXPECT_EQ(names, (std::set<std::string>{"a", "b"}));
  EXPECT_EQ(locks.locks().at(0).label, "a");
}

TEST_F(a_label, is_copied_by_the_call_that_takes_it) {
  std::string text(100, 'a');
  const lock_options o{.label = text};
  operation<lease> one = locks.acquire_async("one", o);
  operation<lease> set = locks.acquire_async({"set", "other"}, o);
  mutex plain(locks, "mutex", o);
  shared_mutex writer(locks, "writer", o);
  shared_mutex reader(locks, "reader", o);
  std::ranges::fill(text, 'b');

  const std::array held{std::move(one).get(), std::move(set).get()};
  plain.lock();
  writer.lock();
  reader.lock_shared();
  for (const char* resource : {"one", "set", "mutex", "writer", "reader"}) {
    EXPECT_EQ(holder_of(resource), std::string(100, 'a')) << resource;
  }
}

TEST_F(a_label, of_the_first_acquire_outlives_it_in_a_re_entry) {
  for (const char* label : {"outer", ""}) {
    std::optional<lease> outer = locks.acquire("r", {.owner = "me", .label = label}).value();
    const std::string token(outer->token());
    lease inner = locks.acquire("r", {.owner = "me", .label = "inner"}).value();
    outer.reset();
    nodes.advance(25s);
    EXPECT_EQ(inner.token(), token);
    EXPECT_EQ(rival.inspect("r").value().token, token);
    EXPECT_EQ(locks.locks().at(0).label, label);
    EXPECT_TRUE(inner.release());
    EXPECT_EQ(rival.inspect("r").value().taken, false);
  }
}

TEST_F(a_label, of_the_winner_is_shared_by_the_waiters_of_its_owner) {
  block("r", 2s);
  const started<lease> a(locks.acquire_async("r", {.wait = 1h, .owner = "me", .label = "a"}));
  const started<lease> b(locks.acquire_async("r", {.wait = 1h, .owner = "me", .label = "b"}));
  nodes.advance(3s);
  EXPECT_EQ(holder_of("r"), "a");
  EXPECT_EQ(b.outcome().value().token(), a.outcome().value().token());
}

TEST_F(a_label, is_kept_by_an_adoption) {
  const std::string token = locks.acquire("r", {.label = awkward}).value().detach().value();
  lease adopted = rival.adopt("r", token, {.label = "ignored"}).value();
  nodes.advance(25s);
  EXPECT_EQ(adopted.token(), token);
  EXPECT_EQ(holder_of("r"), awkward);
  EXPECT_EQ(rival.locks().at(0).label, awkward);
  EXPECT_TRUE(locks.release("r", adopted.detach().value()));
}

TEST_F(a_label, makes_no_campaign) {
  const lease held = locks.acquire("r", {.fenced = true, .label = "a"}).value();
  const started<lease> next(rival.acquire_async("r", {.wait = 1h, .label = "b"}));
  nodes.advance(2s);
  EXPECT_EQ(locks.locks().at(0).type, lock_type::exclusive);
  EXPECT_TRUE(locks.elections().empty());
  EXPECT_TRUE(rival.elections().empty());
  // These two leave out elections.
  EXPECT_GE(locks.metrics().oldest_hold, 2s);
  EXPECT_GE(rival.metrics().longest_wait, 2s);
}

TEST_F(a_label, has_at_most_256_bytes) {
  const std::string longest(256, 'x');
  const lease held = locks.acquire("r", {.label = longest}).value();
  EXPECT_EQ(holder_of("r"), longest);
  const std::string too_long = longest + 'x';
  for (operation<lease>& acquire : every_type(locks, {.label = too_long})) {
    const failure why = std::move(acquire).get().error();
    EXPECT_EQ(why.code(), errc::invalid_argument);
    EXPECT_TRUE(why.message().ends_with(
        "lock_options::label must be at most 256 bytes long, but is 257 bytes long"))
        << why.message();
  }
}

TEST_F(a_label, is_utf8_without_control_characters) {
  // The first and last characters of each allowed range.
  for (const char* text :
       {" ~", "\u00a0\u07ff", "\u0800\ud7ff", "\ue000\uffff", "\U00010000\U0010ffff"}) {
    const lease held = locks.acquire(text, {.label = text}).value();
    EXPECT_EQ(holder_of(text), text);
  }
  using namespace std::string_view_literals;
  for (const std::string_view bytes :
       {"\0"sv, "\n"sv, "\x1f"sv, "\x7f"sv, "\xc2\x9f"sv,             // control characters
        "\x80"sv, "\xc3"sv, "\xe2\x82 "sv, "\xf8\x88\x80\x80\x80"sv,  // broken sequences
        "\xc1\xbf"sv, "\xe0\x9f\xbf"sv, "\xf0\x8f\xbf\xbf"sv,         // overlong forms
        "\xed\xa0\x80"sv, "\xed\xbf\xbf"sv, "\xf4\x90\x80\x80"sv}) {  // no characters
    const std::string label = std::string("job ").append(bytes);
    EXPECT_EQ(error_of(locks.acquire("r", {.label = label})), errc::invalid_argument) << label;
  }
  const std::string refusal = locks.acquire("r", {.label = "job\x1b[2J"}).error().message();
  EXPECT_TRUE(refusal.ends_with(
      "label must be UTF-8 without control characters, but has \\x1b at offset 3"))
      << refusal;
}

}  // namespace
}  // namespace redlock::testing
