// command_encoder: turns the commands of operations into script calls. One encoder serves all
// sessions, and reuses its buffers.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_COMMAND_ENCODER_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_COMMAND_ENCODER_H

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/wire.h"

namespace redlock::client {

// The last command of a session, kept because most nodes get the same bytes.
struct encoded_command {
  core::command of;
  protocol::call_words words;

  [[nodiscard]] bool is_for(const core::command& c) const noexcept {
    return of.what == c.what && of.queue == c.queue && of.attempt == c.attempt && of.ttl == c.ttl &&
           of.fence == c.fence && of.options == c.options;
  }
};

// What a command needs from its session.
struct command_source {
  std::string_view key;
  std::string_view tag;  // for a node of a cluster (V2)
  core::operation_id id{};
  std::string_view owner_name;
  std::string_view label;         // not empty: in the token, instead of the client's name
  std::string_view given_token;   // not empty: used instead of the operation's own
  std::string_view handed_token;  // of the previous holder, from a wake-up
  core::milliseconds ttl{0};
  core::permit_count permits = 0;
  std::uint64_t fence_time = 0;     // F1
  std::uint64_t waiting_since = 0;  // for a queue entry: in milliseconds since 1970
};

// Thread safety: the loop thread.
class command_encoder {
 public:
  // Both texts must outlive the encoder.
  command_encoder(std::string_view client_name, std::string_view channel,
                  std::size_t prefix_size) noexcept
      : client_name_(client_name), channel_(channel), prefix_size_(prefix_size) {}

  // Leaves the result in `cache` if other nodes may need it. Valid until the next call.
  [[nodiscard]] const protocol::call_words& encode(const core::command& c,
                                                   const command_source& from,
                                                   std::unique_ptr<encoded_command>& cache);
  // Empties the cache, and keeps its memory for another session.
  void recycle(std::unique_ptr<encoded_command>& cache) noexcept;

  // Valid until the next call of any member.
  [[nodiscard]] std::string_view token_of(const core::operation_id& id, core::attempt_id attempt,
                                          std::string_view label);

 private:
  void write(const core::command& c, const command_source& from, protocol::call_words& words);

  const std::string_view client_name_, channel_;
  const std::size_t prefix_size_;
  std::string key_, token_, queue_, waiter_, counter_, field_, mode_;
  protocol::call_words words_;
  std::vector<std::unique_ptr<encoded_command>> spare_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_COMMAND_ENCODER_H
