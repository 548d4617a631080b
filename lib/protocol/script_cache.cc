#include "protocol/script_cache.h"

namespace redlock::protocol {

std::string_view script_cache::text_at(std::size_t index) noexcept {
  return index < scripts.size() ? text_of(scripts[index])
                                : text_of(batch_kinds[index - scripts.size()]);
}

void script_cache::set(std::size_t index, state to) {
  entries_.at(index) = {to, name_by_digest(digest_of(text_at(index)))};
}

void script_cache::on_lost() noexcept {
  for (std::size_t i = 0; i < size; ++i) on_unknown(i);
}

void script_cache::on_digests_refused() noexcept {
  for (entry& e : entries_) e.is = state::text_only;
}

}  // namespace redlock::protocol
