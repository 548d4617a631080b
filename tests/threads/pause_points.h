// Calls pause_point() before and after every atomic operation, also inside the standard library.
//
// libstdc++ writes its atomics with the compiler's built-in functions, which this header turns into
// macros. It must therefore come before all others. The preset `threads` passes it to the compiler
// with -include, so the library's source needs no hook.

#ifndef REDLOCK_THREADS_PAUSE_POINTS_H
#define REDLOCK_THREADS_PAUSE_POINTS_H

namespace redlock::threads {

// The program defines this. `object` is the atomic or mutex at hand, or null.
void pause_point(const volatile void* object) noexcept;

// A temporary that lives for one atomic operation.
class pause_around {
 public:
  explicit pause_around(const volatile void* object) noexcept : object_(object) {
    pause_point(object_);
  }
  ~pause_around() { pause_point(object_); }

 private:
  const volatile void* object_;
};

}  // namespace redlock::threads

#ifndef REDLOCK_WITHOUT_PAUSE_POINTS
#define REDLOCK_PAUSED(operation, object, ...) \
  (::redlock::threads::pause_around(object), operation(object, __VA_ARGS__))

// NOLINTBEGIN(*-reserved-*identifier, readability-identifier-naming)
#define __atomic_load(...) REDLOCK_PAUSED(__atomic_load, __VA_ARGS__)
#define __atomic_load_n(...) REDLOCK_PAUSED(__atomic_load_n, __VA_ARGS__)
#define __atomic_store(...) REDLOCK_PAUSED(__atomic_store, __VA_ARGS__)
#define __atomic_store_n(...) REDLOCK_PAUSED(__atomic_store_n, __VA_ARGS__)
#define __atomic_exchange(...) REDLOCK_PAUSED(__atomic_exchange, __VA_ARGS__)
#define __atomic_exchange_n(...) REDLOCK_PAUSED(__atomic_exchange_n, __VA_ARGS__)
#define __atomic_compare_exchange(...) REDLOCK_PAUSED(__atomic_compare_exchange, __VA_ARGS__)
#define __atomic_compare_exchange_n(...) REDLOCK_PAUSED(__atomic_compare_exchange_n, __VA_ARGS__)
#define __atomic_fetch_add(...) REDLOCK_PAUSED(__atomic_fetch_add, __VA_ARGS__)
#define __atomic_fetch_sub(...) REDLOCK_PAUSED(__atomic_fetch_sub, __VA_ARGS__)
#define __atomic_add_fetch(...) REDLOCK_PAUSED(__atomic_add_fetch, __VA_ARGS__)
#define __atomic_sub_fetch(...) REDLOCK_PAUSED(__atomic_sub_fetch, __VA_ARGS__)
// NOLINTEND(*-reserved-*identifier, readability-identifier-naming)
#endif

#endif  // REDLOCK_THREADS_PAUSE_POINTS_H
