// Each transition is one compare-and-swap from the states that allow it.

#include "api/lease/lease_validity.h"

namespace redlock::detail {

void lease_validity::grant(clock::time_point deadline) noexcept {
  clock::rep expected = to_word(state::pending);
  word_.compare_exchange_strong(expected, to_word(deadline));
}

std::optional<clock::time_point> lease_validity::extend(clock::time_point deadline) noexcept {
  for (clock::rep word = word_.load(); word > 0;) {
    if (word_.compare_exchange_weak(word, to_word(deadline))) return to_time(word);
  }
  return {};
}

bool lease_validity::end(state how, bool only_if_held) noexcept {
  const clock::rep too_late = to_word(only_if_held ? state::expired : state::lost);
  for (clock::rep word = word_.load(); word > too_late;) {
    if (word_.compare_exchange_weak(word, to_word(how))) return true;
  }
  return false;
}

}  // namespace redlock::detail
