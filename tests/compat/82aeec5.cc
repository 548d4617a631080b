// A program written against release 82aeec5 (0.7.0). It uses the public names that this release
// added; the programs of the earlier releases use the others.
// Frozen: if this stops compiling or passing, fix the library.

#define FMT_HEADER_ONLY
#include <redlock/expected.h>
#include <redlock/fmt.h>
#include <redlock/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "addresses.h"
#include "both_releases.h"

namespace {

void use_sets_of_views_and_default_options(lock_manager& locks) {
  const std::vector<std::string_view> views{"a", "b"};
  const std::vector<std::string> strings{"a", "b"};
  const auto count = [](const lease& held) { return held.resources().size(); };
  CHECK(locks.acquire(views).value().release());
  CHECK(locks.acquire_async(views, {.ttl = 20s}).get().value().release());
  CHECK(locks.with(views, {.ttl = 20s}, count).value() == 2);
  CHECK(locks.with(views, count).value() == 2);
  CHECK(locks.with(strings, count).value() == 2);
  CHECK(locks.with({"a", "b"}, count).value() == 2);
  CHECK(locks.with("a", count).value() == 1);
}

void use_failures() {
  const failure why(errc::held_by_other, "by job 7");
  CHECK(why == errc::held_by_other && errc::lost != why);
  std::ostringstream printed;
  printed << why;
  CHECK(printed.str() == why.message());

  const auto named = [](const failure& f) { return f.about("r"); };
  const result<int> number = why;
  const result<void> nothing = why;
  CHECK(number.transform_error(named).error().resource() == "r");
  CHECK(nothing.transform_error(named).error().resource() == "r");
  CHECK(result<int>(7).transform_error(named).value() == 7);
  CHECK(result<void>().transform_error(named));

  const event granted{.kind = event_kind::granted, .resources = {"r"}};
  const std::string both = why.message() + granted.message();
  CHECK(fmt::format("{}{}", why, granted) == both);
#if __has_include(<format>)
  CHECK(std::format("{}{}", why, granted) == both);
#endif
#ifdef __cpp_lib_expected
  static_assert(frozen::are_unique(&to_expected<int>));
  CHECK(to_expected(number).error() == errc::held_by_other && to_expected(result<void>()));
#endif
}

}  // namespace

int main() {
  redlock::testing::cluster nodes;
  nodes.manual_time();
  lock_manager locks(nodes.options());
  use_sets_of_views_and_default_options(locks);
  use_failures();
}
