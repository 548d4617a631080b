// Managers, cancellation and acquires of the C API.

#include <cstring>
#include <new>
#include <vector>

#include "c/boundary.h"
#include "redlock/detail/prometheus_families.h"

namespace redlock::c {
namespace {

options manager_options(const redlock_options* given) {
  if (given == nullptr) return options::from_environment();
  given->check(redlock_options::of_manager);
  options o = given->manager;
  if (!given->has_nodes) o.nodes = options::from_environment().nodes;
  return o;
}

lock_options acquire_options(const redlock_options* given, const redlock_cancel* cancel) {
  if (given != nullptr) given->check(redlock_options::of_acquire);
  lock_options o = given != nullptr ? given->lock : lock_options{};
  if (cancel != nullptr) o.stop = token_of(cancel);
  return o;
}

operation<lease> acquire_one(redlock_manager* manager, const char* resource, std::size_t length,
                             const redlock_options* given, const redlock_cancel* cancel) {
  lock_manager& locks = required(manager, "the manager")->value;
  const std::string_view name = text_of(resource, length, resource_bytes_max, "the resource");
  const lock_options o = acquire_options(given, cancel);
  return given != nullptr && given->is_shared ? locks.acquire_shared_async(name, o)
                                              : locks.acquire_async(name, o);
}

operation<lease> acquire_set(redlock_manager* manager, const char* const* resources,
                             const std::size_t* lengths, std::size_t count,
                             const redlock_options* given, const redlock_cancel* cancel) {
  if (count == 0 || count > resources_max) {
    refuse("the number of resources must be between 1 and 64, but is " + std::to_string(count));
  }
  required(resources, "the array of resources");
  required(lengths, "the array of lengths");
  if (count == 1) return acquire_one(manager, resources[0], lengths[0], given, cancel);
  if (given != nullptr && given->is_shared) refuse("shared is for one resource, not for a set");
  std::vector<std::string> names(count);
  for (std::size_t i = 0; i < count; ++i) {
    names[i] = text_of(resources[i], lengths[i], resource_bytes_max, "a resource");
  }
  return required(manager, "the manager")
      ->value.acquire_async(names, acquire_options(given, cancel));
}

}  // namespace
}  // namespace redlock::c

namespace c = redlock::c;

redlock_status redlock_manager_new(const redlock_options* options, redlock_manager** manager,
                                   char** message) {
  return c::create(manager, message, [&] {
    return new redlock_manager{redlock::lock_manager(c::manager_options(options))};
  });
}

redlock_status redlock_manager_close(redlock_manager* manager, char** message) {
  return c::guarded(message,
                    [&] { return c::required(manager, "the manager")->value.close().get(); });
}

redlock_status redlock_manager_metrics(const redlock_manager* manager, char** text,
                                       char** message) {
  return c::create(text, message, [&] {
    const redlock::lock_manager& locks = c::required(manager, "the manager")->value;
    const auto families = redlock::detail::families_of(locks.metrics(), locks.elections());
    char* const copy = ::strdup(redlock::detail::prometheus_text(families).c_str());
    if (copy == nullptr) throw std::bad_alloc();
    return copy;
  });
}

void redlock_manager_free(redlock_manager* manager) { delete manager; }

redlock_status redlock_cancel_new(redlock_cancel** cancel, char** message) {
  return c::create(cancel, message, [] { return new redlock_cancel(); });
}

redlock_status redlock_cancel_request(redlock_cancel* cancel, char** message) {
  return c::guarded(message, [&]() -> redlock::result<void> {
    // A copy, since the callback of the cancelled wait may free the handle at once.
    std::stop_source source = c::required(cancel, "the switch")->source;
    source.request_stop();
    return {};
  });
}

void redlock_cancel_free(redlock_cancel* cancel) { delete cancel; }

redlock_status redlock_acquire(redlock_manager* manager, const char* resource, size_t length,
                               const redlock_options* options, const redlock_cancel* cancel,
                               redlock_lease** lease, char** message) {
  return c::await(lease, message,
                  [&] { return c::acquire_one(manager, resource, length, options, cancel); });
}

redlock_status redlock_acquire_async(redlock_manager* manager, const char* resource, size_t length,
                                     const redlock_options* options, const redlock_cancel* cancel,
                                     redlock_lease_callback callback, void* context,
                                     char** message) {
  return c::call_back(callback, context, message,
                      [&] { return c::acquire_one(manager, resource, length, options, cancel); });
}

redlock_status redlock_acquire_set(redlock_manager* manager, const char* const* resources,
                                   const size_t* lengths, size_t count,
                                   const redlock_options* options, const redlock_cancel* cancel,
                                   redlock_lease** lease, char** message) {
  return c::await(lease, message, [&] {
    return c::acquire_set(manager, resources, lengths, count, options, cancel);
  });
}

redlock_status redlock_acquire_set_async(redlock_manager* manager, const char* const* resources,
                                         const size_t* lengths, size_t count,
                                         const redlock_options* options,
                                         const redlock_cancel* cancel,
                                         redlock_lease_callback callback, void* context,
                                         char** message) {
  return c::call_back(callback, context, message, [&] {
    return c::acquire_set(manager, resources, lengths, count, options, cancel);
  });
}
