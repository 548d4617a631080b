// Maps each kind of call to the text of its script.

#include "protocol/scripts.h"

namespace redlock::protocol {

script script_of(const core::command& c) noexcept {
  const bool is_alone = c.mode == core::lock_mode::exclusive;
  switch (c.options.extends_only ? core::verb::renew : c.what) {
    case core::verb::acquire:
    case core::verb::refill:
      if (!is_alone) return script::acquire_entry;
      return c.fenced ? script::acquire_fenced : script::acquire;
    case core::verb::renew:
    case core::verb::raise:
      if (!is_alone) return script::renew_entry;
      return c.fenced ? script::renew_fenced : script::renew;
    case core::verb::release:
      return is_alone ? script::release : script::release_entry;
    case core::verb::join:
      return script::join;
    case core::verb::leave:
      return script::leave;
  }
  return script::release;
}

std::string_view text_of(script s) noexcept {
  switch (s) {
    case script::acquire:
      return script_text::acquire;
    case script::renew:
      return script_text::renew;
    case script::release:
      return script_text::release;
    case script::join:
      return script_text::join;
    case script::leave:
      return script_text::leave;
    case script::probe:
      return script_text::probe;
    case script::acquire_fenced:
      return script_text::acquire_fenced;
    case script::renew_fenced:
      return script_text::renew_fenced;
    case script::acquire_entry:
      return script_text::acquire_entry;
    case script::renew_entry:
      return script_text::renew_entry;
    case script::release_entry:
      return script_text::release_entry;
  }
  return {};
}

std::string_view text_of(batch_kind kind) noexcept {
  switch (kind) {
    case batch_kind::acquire:
      return script_text::acquire_batch;
    case batch_kind::renew:
      return script_text::renew_batch;
    case batch_kind::release:
      return script_text::release_batch;
    case batch_kind::acquire_entry:
      return script_text::acquire_entry_batch;
    case batch_kind::renew_entry:
      return script_text::renew_entry_batch;
    case batch_kind::release_entry:
      return script_text::release_entry_batch;
  }
  return {};
}

}  // namespace redlock::protocol
