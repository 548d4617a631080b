// Inspections of the C API.

#include <vector>

#include "c/boundary.h"

namespace redlock::c {
namespace {

operation<lock_status> inspect(redlock_manager* manager, const char* resource, std::size_t length) {
  lock_manager& locks = required(manager, "the manager")->value;
  return locks.inspect_async(text_of(resource, length, resource_bytes_max, "the resource"));
}

// Turns an undecided inspection into a failure, since a caller would read "no holders" as "not
// held".
result<lock_status> decided(result<lock_status> seen) noexcept {
  if (!seen || seen->known) return seen;
  try {
    std::vector<node_answer> silent;
    for (const node_lock_status& n : seen->nodes) {
      const bool has_replied =
          n.answer == answer::yes || n.answer == answer::absent || n.answer == answer::foreign;
      if (!has_replied) silent.push_back({n.node, n.answer, n.text, {}, n.cause});
    }
    return failure(errc::no_quorum, votes{}, std::move(silent),
                   "cannot tell whether the lock is held");
  } catch (const std::bad_alloc&) {
    return errc::no_quorum;
  }
}

const lock_holder* holder_at(const redlock_inspection* inspection, std::size_t index) noexcept {
  return index < redlock_inspection_holders(inspection) ? &inspection->value.holders[index]
                                                        : nullptr;
}

}  // namespace
}  // namespace redlock::c

namespace c = redlock::c;

redlock_status redlock_inspect(redlock_manager* manager, const char* resource, size_t length,
                               redlock_inspection** inspection, char** message) {
  const auto start = [&] { return c::inspect(manager, resource, length); };
  return c::await(inspection, message, start, c::decided);
}

redlock_status redlock_inspect_async(redlock_manager* manager, const char* resource, size_t length,
                                     redlock_inspection_callback callback, void* context,
                                     char** message) {
  const auto start = [&] { return c::inspect(manager, resource, length); };
  return c::call_back(callback, context, message, start, c::decided);
}

size_t redlock_inspection_holders(const redlock_inspection* inspection) {
  return inspection != nullptr ? inspection->value.holders.size() : 0;
}

const char* redlock_inspection_holder(const redlock_inspection* inspection, size_t index,
                                      size_t* length) {
  std::string_view name;
  if (const redlock::lock_holder* const holder = c::holder_at(inspection, index)) {
    name = holder->token;
    if (const std::size_t at = name.find('@'); at != name.npos) name.remove_prefix(at + 1);
  }
  if (length != nullptr) *length = name.size();
  return name.data();  // a view of the end of a std::string
}

int64_t redlock_inspection_remaining_ms(const redlock_inspection* inspection, size_t index) {
  const redlock::lock_holder* const holder = c::holder_at(inspection, index);
  return holder != nullptr ? holder->ttl.count() : 0;
}

void redlock_inspection_free(redlock_inspection* inspection) { delete inspection; }
