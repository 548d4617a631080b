// Rejects a compiler setting that these headers cannot work with, and names it.

#ifndef REDLOCK_DETAIL_TOOLCHAIN_H
#define REDLOCK_DETAIL_TOOLCHAIN_H

// The compiler goes on after an #error, so each header skips its content without
// REDLOCK_TOOLCHAIN_OK.
#if !defined(__cplusplus) || __cplusplus <= 201703L
#error "redlock needs C++20 (-std=c++20); older code can use the C API, <redlock/redlock_c.h>"
#else
#include <version>
#if defined(_LIBCPP_VERSION) && !defined(__cpp_lib_jthread)
#error "redlock needs std::stop_token: use libc++ 20 or later, or 18 with -fexperimental-library"
#else
#define REDLOCK_TOOLCHAIN_OK
#endif
#endif

#ifdef REDLOCK_TOOLCHAIN_OK

// The standard library and its mode decide the layout of every type that has a container or a
// string. REDLOCK_SAME_LAYOUT puts them into the symbol of a function that passes such a type, so
// the linker names the setting if the program and the library differ.
#if defined(_LIBCPP_VERSION)
#define REDLOCK_LAYOUT_TAG "built_with_libcxx"
#elif defined(_GLIBCXX_DEBUG)
#define REDLOCK_LAYOUT_TAG "built_with_GLIBCXX_DEBUG"
#else
#define REDLOCK_LAYOUT_TAG "built_with_libstdcxx_and_no_GLIBCXX_DEBUG"
#endif

#if defined(_GLIBCXX_USE_CXX11_ABI) && !_GLIBCXX_USE_CXX11_ABI
#define REDLOCK_SAME_LAYOUT [[gnu::abi_tag(REDLOCK_LAYOUT_TAG, "with_GLIBCXX_USE_CXX11_ABI_0")]]
#else
#define REDLOCK_SAME_LAYOUT [[gnu::abi_tag(REDLOCK_LAYOUT_TAG)]]
#endif

namespace redlock::detail {

struct packing_probe {
  char first;
  void* second;
};
static_assert(alignof(packing_probe) == alignof(void*),
              "-fpack-struct or #pragma pack changes the layout of redlock's types");

}  // namespace redlock::detail

#endif  // REDLOCK_TOOLCHAIN_OK

#endif  // REDLOCK_DETAIL_TOOLCHAIN_H
