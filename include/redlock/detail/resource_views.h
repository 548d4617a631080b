// resource_views: the parameter for a set of resources in a contiguous range of std::string_view.

#ifndef REDLOCK_DETAIL_RESOURCE_VIEWS_H
#define REDLOCK_DETAIL_RESOURCE_VIEWS_H

#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "redlock/detail/toolchain.h"

namespace redlock::detail {

// Excludes the types that another overload of lock_manager::acquire() accepts.
template <class Range>
concept range_of_views = std::is_convertible_v<Range, std::span<const std::string_view>> &&
                         !std::is_convertible_v<Range, std::span<const std::string>> &&
                         !std::is_convertible_v<Range, std::string_view>;

// Refers to the caller's range for the duration of a call. Unlike a std::span, it cannot be built
// from a braced list of names, and so makes no such call ambiguous.
class resource_views {
 public:
  template <range_of_views Range>
  resource_views(Range&& names) : names_(std::forward<Range>(names)) {}  // NOLINT: implicit

  [[nodiscard]] REDLOCK_SAME_LAYOUT std::vector<std::string> strings() const {
    return {names_.begin(), names_.end()};
  }

 private:
  std::span<const std::string_view> names_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_RESOURCE_VIEWS_H
