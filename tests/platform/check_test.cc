// util::check: a broken invariant says where it is before it aborts.

#include "util/check.h"

#include <gtest/gtest.h>

#include <csignal>

#include "redlock/version.h"
#include "util/ring.h"

namespace redlock::util {
namespace {

TEST(a_failed_check, prints_the_version_and_the_location_of_its_caller) {
  EXPECT_EXIT(static_cast<void>(ring<int>().front()), testing::KilledBySignal(SIGABRT),
              "redlock " REDLOCK_VERSION ": internal check failed at lib/util/ring.h:[0-9]+\n");
}

}  // namespace
}  // namespace redlock::util
