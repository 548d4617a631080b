#include "platform/uv/code_pin.h"

#include <dlfcn.h>

#include "platform/uv/system.h"

namespace redlock::platform::uv {
namespace {

void keep_object_of(const void* address) noexcept {
  Dl_info object{};
  Dl_info program{};
  if (address == nullptr || ::dladdr(address, &object) == 0) return;
  ::dladdr(os::program_address(), &program);
  if (object.dli_fbase == program.dli_fbase) return;
  // The handle is never closed. RTLD_NODELETE would abort if dlclose() is already under way.
  static_cast<void>(::dlopen(object.dli_fname, RTLD_LAZY | RTLD_NOLOAD));
}

}  // namespace

void code_pin::keep_loaded() const noexcept {
  static const char in_this_library = 0;
  keep_object_of(&in_this_library);
  keep_object_of(user_code_);
}

}  // namespace redlock::platform::uv
