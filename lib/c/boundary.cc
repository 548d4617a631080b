#include "c/boundary.h"

#include <array>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <new>

#include "redlock/detail/thread_exit.h"
#include "redlock/version.h"

namespace redlock::c {
namespace {

static_assert(static_cast<int>(errc::held_by_other) == REDLOCK_HELD_BY_OTHER &&
              static_cast<int>(errc::bad_configuration) == REDLOCK_BAD_CONFIGURATION);

redlock_status report_text(redlock_status status, const char* text, char** message) noexcept {
  if (message != nullptr) *message = ::strdup(text);
  return status;
}

}  // namespace

void refuse(std::string why) { throw lock_error({errc::invalid_argument, std::move(why)}); }

std::string_view text_of(const char* bytes, std::size_t length, std::size_t most,
                         const char* name) {
  if (length > most) {
    refuse(std::string(name) + " must be at most " + std::to_string(most) + " bytes long, but is " +
           std::to_string(length) + " bytes long");
  }
  return {required(bytes, name), length};
}

redlock_status report(const failure& why, char** message) noexcept {
  const auto status = static_cast<redlock_status>(why.code());
  try {
    return message != nullptr ? report_text(status, why.message().c_str(), message) : status;
  } catch (const std::bad_alloc&) {
    return status;
  }
}

redlock_status report_exception(char** message) noexcept {
  try {
    throw;
  } catch (const lock_error& e) {
    return report(e.why(), message);
  } catch (const std::bad_alloc&) {
    return report_text(REDLOCK_NO_MEMORY, "out of memory", message);
  } catch (const std::exception& e) {
    return report_text(REDLOCK_SYSTEM_ERROR, e.what(), message);
  } catch (...) {
    return report_text(REDLOCK_SYSTEM_ERROR, "an unknown exception", message);
  }
}

void on_callback_unwound(void* /*unused*/) noexcept {
  // An exception is left to propagate, and ends the process as it does in a C++ callback.
  if (std::uncaught_exceptions() == 0) detail::park_callback_thread();
}

}  // namespace redlock::c

const char* redlock_version() { return REDLOCK_VERSION; }

const char* redlock_status_name(int status) {
  static constexpr std::array names{"ok",
                                    "held_by_other",
                                    "no_quorum",
                                    "too_slow",
                                    "lost",
                                    "not_held",
                                    "cancelled",
                                    "shut_down",
                                    "invalid_argument",
                                    "would_deadlock",
                                    "limit_reached",
                                    "bad_configuration"};
  if (status >= 0 && status < std::ssize(names)) return names[static_cast<std::size_t>(status)];
  if (status == REDLOCK_NO_MEMORY) return "no_memory";
  return status == REDLOCK_SYSTEM_ERROR ? "system_error" : "unknown";
}

void redlock_free(char* message) { std::free(message); }
