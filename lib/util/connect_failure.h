// The exception of a blocking connection, if it knows the cause.

#ifndef REDLOCK_LIB_UTIL_CONNECT_FAILURE_H
#define REDLOCK_LIB_UTIL_CONNECT_FAILURE_H

#include <stdexcept>
#include <string>

#include "redlock/detail/answer_cause.h"

namespace redlock::detail {

struct connect_failure : std::runtime_error {
  connect_failure(node_trouble its_cause, const std::string& text)
      : std::runtime_error(text), cause(its_cause) {}
  node_trouble cause;
};

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_UTIL_CONNECT_FAILURE_H
