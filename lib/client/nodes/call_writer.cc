// Chooses the script for each call, and names it by digest or by text.

#include "client/nodes/call_writer.h"

namespace redlock::client {

bool call_writer::append(protocol::script what, const protocol::call_words& words,
                         call_options how) {
  auto kind = protocol::batch_kind_of(what);
  if (!allows_batches_) {
    if (kind && kind == previous_) has_missed_batch_ = true;
    previous_ = std::exchange(kind, std::nullopt);
  }
  if (batch_.size() > 0) {
    if (kind == protocol::batch_kind_of(first_) && batch_.has_room_for(words)) {
      batch_.add(words);
      return true;
    }
    write_batch();
  }
  if (kind && !how.is_last) {
    first_ = what;
    is_by_text_ = how.by_text;
    batch_.add(words);
  } else if (how.by_text) {
    protocol::append_call(out_, protocol::name_of(what, {}), words);
  } else {
    protocol::append_call(out_, server_.script_names[static_cast<std::size_t>(what)], words);
  }
  return false;
}

void call_writer::write_batch() {
  const auto kind = batch_.size() > 1 ? protocol::batch_kind_of(first_) : std::nullopt;
  if (is_by_text_) {
    batch_.finish(out_, kind ? protocol::name_of(*kind, {}) : protocol::name_of(first_, {}));
  } else {
    batch_.finish(out_, kind ? server_.batch_names[static_cast<std::size_t>(*kind)]
                             : server_.script_names[static_cast<std::size_t>(first_)]);
  }
}

}  // namespace redlock::client
