// script_cache: which scripts a server has, as far as one connection knows. It decides whether a
// call names its script by digest or carries the text. No socket.

#ifndef REDLOCK_LIB_PROTOCOL_SCRIPT_CACHE_H
#define REDLOCK_LIB_PROTOCOL_SCRIPT_CACHE_H

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/scripts.h"
#include "protocol/wire.h"

namespace redlock::protocol {

class script_cache {
 public:
  enum class state : std::uint8_t {
    text_only,  // the server may not run it by digest
    missing,    // the next call carries the text, which the server then caches
    cached,
  };

  // Scripts and batch scripts are numbered together, from 0 to size - 1.
  static constexpr std::size_t size = scripts.size() + batch_kinds.size();
  // Returns the index of the script for a call with this many items, the first of which needs
  // `first`.
  [[nodiscard]] static constexpr std::size_t index_of(script first, std::size_t items) noexcept {
    const auto kind = items > 1 ? batch_kind_of(first) : std::nullopt;
    return kind ? scripts.size() + static_cast<std::size_t>(*kind)
                : static_cast<std::size_t>(first);
  }
  [[nodiscard]] static std::string_view text_at(std::size_t index) noexcept;

  [[nodiscard]] state at(std::size_t index) const noexcept { return entries_[index].is; }
  void set(std::size_t index, state to);
  // Neither of these two changes a script that is `text_only`.
  void on_ran(std::size_t index) noexcept { change(index, state::missing, state::cached); }
  void on_unknown(std::size_t index) noexcept { change(index, state::cached, state::missing); }
  // Marks all scripts as missing after a NOSCRIPT. SCRIPT FLUSH removes them all, and a call that
  // had to find this out by its own NOSCRIPT could be overtaken by later calls (B3). Redis 7.4 and
  // Valkey 8 also evict single scripts that EVAL has cached. The reply does not tell the two cases
  // apart, and a wrong guess only sends each text once more.
  void on_lost() noexcept;
  void on_digests_refused() noexcept;

  // Passes `write` the name for the next call of a script; see name_by_digest(). The call must be
  // written, since later ones rely on its text.
  template <class Write>
  void name_call(std::size_t index, Write write) {
    const entry& e = entries_[index];
    if (e.is == state::cached) return write(e.name);
    write(name_by_text(text_at(index)));
    on_ran(index);
  }

 private:
  void change(std::size_t index, state from, state to) noexcept {
    if (entries_[index].is == from) entries_[index].is = to;
  }

  struct entry {
    state is = state::text_only;
    std::string name;  // by digest
  };
  std::array<entry, size> entries_;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_SCRIPT_CACHE_H
