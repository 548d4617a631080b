// sha1: the digest by which a server names a script (FIPS 180-4).

#ifndef REDLOCK_LIB_TESTING_SHA1_H
#define REDLOCK_LIB_TESTING_SHA1_H

#include <string>
#include <string_view>

namespace redlock::testing {

// 40 hexadecimal digits, in lower case.
[[nodiscard]] std::string sha1_of(std::string_view text);

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_SHA1_H
