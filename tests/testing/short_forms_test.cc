// The short forms of everyday calls: comparing and replacing a failure, with() without options, and
// sets of string views.

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "on_cluster.h"

namespace redlock::testing {
namespace {

struct short_forms : on_cluster {
  std::vector<std::string_view> views{"b", "a"};
};

TEST_F(short_forms, a_failure_equals_only_its_code) {
  const failure why(errc::lost, "detail");
  EXPECT_EQ(why, errc::lost);
  EXPECT_EQ(errc::lost, why);
  EXPECT_NE(why, errc::cancelled);
  EXPECT_EQ(std::optional(why), errc::lost);
}

TEST_F(short_forms, transform_error_changes_only_a_failure) {
  const auto name = [](const failure& why) { return why.about("job"); };
  const auto held = locks.acquire("a").transform_error(name);
  EXPECT_TRUE(held.value().held());
  EXPECT_EQ(rival.acquire("a").transform_error(name).error().resource(), "job");
  EXPECT_TRUE(result<void>().transform_error(name).has_value());
  EXPECT_EQ(result<void>(errc::lost).transform_error(name).error().resource(), "job");
}

TEST_F(short_forms, transform_error_takes_a_variable_and_a_code) {
  const auto cancel = [](const failure&) { return errc::cancelled; };
  const result<int> seven = 7;
  const result<int> no_number = errc::lost;
  const result<void> failed = errc::lost;
  EXPECT_EQ(seven.transform_error(cancel).value(), 7);
  EXPECT_EQ(no_number.transform_error(cancel).error(), errc::cancelled);
  EXPECT_EQ(failed.transform_error(cancel).error(), errc::cancelled);
}

TEST_F(short_forms, with_needs_no_options) {
  const auto count = [](const lease& held) { return held.resources().size(); };
  EXPECT_EQ(locks.with("a", count).value(), 1U);
  EXPECT_EQ(locks.with({"a", "b"}, count).value(), 2U);
  EXPECT_EQ(locks.with(std::vector<std::string>{"a", "b"}, count).value(), 2U);
  EXPECT_EQ(locks.with(views, count).value(), 2U);
  block("a", 1s);
  EXPECT_EQ(locks.with("a", count).error(), errc::held_by_other);
  EXPECT_EQ(locks.with(views, {.wait = 5s}, count).value(), 2U);
}

TEST_F(short_forms, a_set_of_views_locks_each_name) {
  const lease held = locks.acquire(views, {.label = "job"}).value();
  EXPECT_EQ(rival.inspect("a").value().holder(), "job");
  EXPECT_EQ(rival.acquire({"b", "c"}).error(), errc::held_by_other);
  EXPECT_EQ(rival.acquire(std::array{views[0]}).error(), errc::held_by_other);
  EXPECT_EQ(rival.acquire(std::span(views).first(0)).error(), errc::invalid_argument);
}

TEST_F(short_forms, an_operation_copies_the_viewed_names) {
  std::string name = "a";
  auto pending = locks.acquire_async(std::vector<std::string_view>{name}, {.label = "job"});
  name[0] = 'z';
  const lease held = std::move(pending).get().value();
  EXPECT_EQ(rival.inspect("a").value().holder(), "job");
}

}  // namespace
}  // namespace redlock::testing
