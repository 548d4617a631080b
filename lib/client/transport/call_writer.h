// call_writer: writes the script calls for one node, and joins consecutive calls of the same kind
// into a batch (B1). It never reorders calls.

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
  // `scripts` and `out` must outlive the writer.
  call_writer(protocol::script_cache& scripts, std::string& out, std::size_t items_max) noexcept
      : scripts_(scripts), out_(&out), batch_(items_max) {}

  // Replaces `out`, for a new connection. REQUIRES: no batch is open.
  void write_to(std::string& out) noexcept { out_ = &out; }
  void allow_batches(bool is_allowed) noexcept { allows_batches_ = is_allowed; }
  // True if two script calls could have shared a batch, but batches were not allowed yet. Reading
  // the result resets it.
  [[nodiscard]] bool take_missed_batch() noexcept {
    return std::exchange(has_missed_batch_, false);
  }

  // Writes a script call, or adds it to the open batch. Returns true if the call is in the same
  // batch as the previous call. Set `is_last` if no further call follows in this write. Such a call
  // may join the open batch, but does not start a new one.
  [[nodiscard]] bool append(protocol::script what, const protocol::call_words& words, bool is_last);
  // Writes the open batch. Call this before anything else is appended to `out`, and before `out` is
  // sent.
  void finish() {
    if (batch_.size() > 0) write_batch();
    previous_.reset();
  }

 private:
  void write_batch();

  protocol::script_cache& scripts_;
  std::string* out_;
  bool allows_batches_ = false;
  bool has_missed_batch_ = false;
  // While batches are not allowed: the kind of batch that the previous script call could have
  // joined. If the next call has the same kind, append() sets has_missed_batch_.
  std::optional<protocol::batch_kind> previous_;
  protocol::batch_writer batch_;
  // The script of the open batch's first item.
  protocol::script first_ = protocol::script::acquire;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_CALL_WRITER_H
