// call_writer: writes the script calls for one node, and joins neighbours of one kind into a batch
// (B1). It never reorders calls.

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_CALL_WRITER_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_CALL_WRITER_H

#include <optional>
#include <string>
#include <utility>

#include "protocol/batch.h"
#include "protocol/script_cache.h"

namespace redlock::client {

// Thread safety: the loop thread.
class call_writer {
 public:
  // Both must outlive the writer.
  call_writer(protocol::script_cache& scripts, std::string& out, std::size_t items_max) noexcept
      : scripts_(scripts), out_(out), batch_(items_max) {}

  void allow_batches(bool is_allowed) noexcept { allows_batches_ = is_allowed; }
  // True once if, since the last call, two calls were written singly that could have been a batch.
  [[nodiscard]] bool take_missed_batch() noexcept {
    return std::exchange(has_missed_batch_, false);
  }

  // Returns true if the command has joined the call of the previous one. The last command of a
  // write may join a batch, but starts none.
  [[nodiscard]] bool append(protocol::script what, const protocol::call_words& words, bool is_last);
  // Writes the open batch. Call it before anything else is appended to `out`, or `out` is sent.
  void finish() {
    if (batch_.size() > 0) write_batch();
    previous_.reset();
  }

 private:
  void write_batch();

  protocol::script_cache& scripts_;
  std::string& out_;
  bool allows_batches_ = false;
  bool has_missed_batch_ = false;
  std::optional<protocol::batch_kind> previous_;  // of the last call, while batches are not allowed
  protocol::batch_writer batch_;
  protocol::script first_ = protocol::script::acquire;  // in the batch
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CALL_WRITER_H
