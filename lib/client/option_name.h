// option_name: an option, as a message names it. The library writes "lock_options::stop_margin"
// where the command-line tool writes "--stop-margin". A name is spelled when the message is made,
// so that nothing has to search a finished message, which may contain the user's text.

#ifndef REDLOCK_LIB_CLIENT_OPTION_NAME_H
#define REDLOCK_LIB_CLIENT_OPTION_NAME_H

#include <string>
#include <string_view>

namespace redlock::detail {

struct option_name {
  const char* scope;  // The struct that has the option. It is null for the name without it.
  const char* field;

  // Returns the name in this program's spelling. It is empty if the program lacks the option.
  [[nodiscard]] std::string text() const;
};

// Makes the names of one struct's options, as in lock_option("ttl").
struct option_scope {
  const char* name;

  [[nodiscard]] constexpr option_name operator()(const char* field) const noexcept {
    return {name, field};
  }
};

inline constexpr option_scope manager_option{"options"};
inline constexpr option_scope lock_option{"lock_options"};
inline constexpr option_scope election_option{"election_options"};
inline constexpr option_scope bare_option{nullptr};

// Sets how all later messages of this process spell a field's name. The tool and the Python
// package call it, before they create a lock_manager.
void spell_options_with(std::string (*spelling)(std::string_view field)) noexcept;

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_CLIENT_OPTION_NAME_H
