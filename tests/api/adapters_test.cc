// format.h, fmt.h and expected.h, each where the toolchain has its library. This program needs no
// GoogleTest, so that the stages `libcxx` and `toolchains` can run it too.

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <sstream>

#include "redlock/expected.h"
#include "redlock/format.h"
#include "redlock/redlock.h"

#if __has_include(<fmt/format.h>)
#define FMT_HEADER_ONLY
#ifdef __clang__
#define FMT_CONSTEVAL  // Clang 22 rejects the library's own format strings in version 10.
#endif
#include <fmt/ostream.h>

#include "redlock/fmt.h"
#endif

namespace {

void report(const char* claim, bool holds) {
  std::printf("%s  %s\n", holds ? "ok" : "FAILED", claim);
  if (!holds) std::exit(1);
}

}  // namespace

int main() {
  const redlock::failure why(redlock::errc::lost, "with {braces}");
  const redlock::event loss{.kind = redlock::event_kind::lost, .resources = {"a"}, .why = why};

  std::ostringstream out;
  out << why;
  report("a stream prints the message", out.str() == why.message());

#if __has_include(<format>)
  report("std::format prints the messages",
         std::format("{}{}", why, loss) == why.message() + loss.message());
  report("std::format pads and truncates",
         std::format("{:>{}.3}", why, 4) == ' ' + why.message().substr(0, 3));
#else
  std::puts("skipped  std::format");
#endif

#if __has_include(<fmt/format.h>)
  report("fmt::format prints the messages",
         fmt::format("{}{}", why, loss) == why.message() + loss.message());
  report("fmt::format pads and truncates",
         fmt::format("{:>{}.3}", why, 4) == ' ' + why.message().substr(0, 3));
#else
  std::puts("skipped  fmt::format");
#endif

#ifdef __cpp_lib_expected
  using redlock::result;
  const result<int> failed = why;
  report("to_expected keeps a failure", to_expected(failed).error().message() == why.message());
  report("to_expected moves a value", *to_expected(result(std::make_unique<int>(7))).value() == 7);
  report("to_expected keeps false", !to_expected(result(false)).value());
  report("to_expected keeps a void success", to_expected(result<void>()).has_value());
  report("to_expected keeps a void failure", to_expected(result<void>(why)).error() == why.code());
#else
  std::puts("skipped  to_expected");
#endif
}
