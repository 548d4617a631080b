#include "client/transport/call_writer.h"

namespace redlock::client {

bool call_writer::append(protocol::script what, const protocol::call_words& words, bool is_last) {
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
  if (kind && !is_last) {
    first_ = what;
    batch_.add(words);
  } else {
    scripts_.name_call(protocol::script_cache::index_of(what, 1),
                       [&](std::string_view name) { protocol::append_call(*out_, name, words); });
  }
  return false;
}

void call_writer::write_batch() {
  scripts_.name_call(protocol::script_cache::index_of(first_, batch_.size()),
                     [this](std::string_view name) { batch_.finish(*out_, name); });
}

}  // namespace redlock::client
