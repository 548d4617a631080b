// The words of a script call, as the client sends them.

#ifndef REDLOCK_TESTS_TESTING_SCRIPT_COMMAND_H
#define REDLOCK_TESTS_TESTING_SCRIPT_COMMAND_H

#include <string>
#include <vector>

#include "protocol/wire.h"
#include "testing/resp.h"

namespace redlock::testing {

using command = std::vector<std::string>;

inline command command_of(const protocol::script_call& call) {
  protocol::call_words encoded;
  encoded.write(call);
  std::string bytes;
  protocol::append_call(bytes, protocol::name_by_text(protocol::text_of(call.what)), encoded);
  std::vector<std::string_view> words;
  static_cast<void>(parse_command(bytes, words));
  return {words.begin(), words.end()};
}

// A client as the scripts see it. Its name, a hexadecimal digit, is also its wake-up channel.
struct script_client {
  char name = 'a';
  std::string mode = {};   // "r", "w" or "p2"; empty for a plain exclusive lock
  std::string owner = {};  // or the slot of a permit
  int attempt = 10;
  int number = 0;  // tells many clients of one name apart

  static constexpr std::string_view hints = "01a2b3c4d5e6686f7374";  // in its queue entry

  [[nodiscard]] bool is_permit() const { return mode.starts_with('p'); }
  [[nodiscard]] std::string base() const {
    std::string text(32, name);
    if (number != 0) text.replace(1, 6, std::to_string(100'000 + number));
    return text;
  }
  [[nodiscard]] std::string token() const {
    return base().append(".").append(std::to_string(attempt)).append("@host");
  }
  [[nodiscard]] script_client at_attempt(int k) const { return {name, mode, owner, k, number}; }

  // Completes a call on the keys "lock", "queue" and "counter". If it names acquire, renew or
  // release, chooses the script for this kind of lock. It is fenced if it has a time.
  [[nodiscard]] command complete(protocol::script_call call) const {
    const std::string own_token = token();
    const std::string field = is_permit() ? owner : base() + owner;
    std::string waiter = base().append(hints).append(1, ' ').append(1, name);
    if (is_permit() || mode == "r") waiter.append(" ").append(mode);
    call.what = script_for(call.what, call.time != 0);
    call.key = "lock";
    call.queue = "queue";
    call.counter = call.time != 0 ? "counter" : "";
    call.token = own_token;
    call.field = field;
    call.waiter = waiter;
    call.mode = mode;
    return command_of(call);
  }

  [[nodiscard]] protocol::script script_for(protocol::script verb, bool is_fenced) const {
    using enum protocol::script;
    if (verb == acquire && !mode.empty()) return acquire_entry;
    if (verb == renew && !mode.empty()) return renew_entry;
    if (verb == release && !mode.empty()) return release_entry;
    if (verb == acquire && is_fenced) return acquire_fenced;
    return verb == renew && is_fenced ? renew_fenced : verb;
  }
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_SCRIPT_COMMAND_H
