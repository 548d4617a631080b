// Spells the names of options in messages.

#include "client/option_name.h"

#include <atomic>

namespace redlock::detail {
namespace {

// Null in every program except the command-line tool and the Python package.
constinit std::atomic<std::string (*)(std::string_view)> own_spelling = nullptr;

}  // namespace

void spell_options_with(std::string (*spelling)(std::string_view field)) noexcept {
  own_spelling = spelling;
}

std::string option_name::text() const {
  if (const auto spelling = own_spelling.load(); spelling != nullptr) return spelling(field);
  return scope != nullptr ? std::string(scope) + "::" + field : field;
}

}  // namespace redlock::detail
