// process_gate: makes fork() and exit() wait while other threads use process-wide state, such as
// OpenSSL's. A child would inherit its locks, but not the threads that release them.

#ifndef REDLOCK_LIB_PLATFORM_UV_PROCESS_GATE_H
#define REDLOCK_LIB_PLATFORM_UV_PROCESS_GATE_H

#include <cstdint>

namespace redlock::platform::uv {

// fork() waits for these in order, and gives up on one that is stuck after the stated time. A
// section may contain one of a later kind only.
enum class gate_section : std::uint8_t {
  name_lookup,  // 0.1 s
  setup,        // 5 s: parsing certificates, and the tables of this library
  tls_session,  // 1 s
};

// A section lasts as long as this object. It waits for a fork() that has begun.
// Thread safety: any number of threads may be in sections.
class process_gate {
 public:
  explicit process_gate(gate_section kind) noexcept;
  process_gate(const process_gate&) = delete;
  process_gate& operator=(const process_gate&) = delete;
  ~process_gate();

 private:
  const gate_section kind_;
};

// Makes exit() wait for the sections that use OpenSSL, too. If the application has used OpenSSL
// first, exit() frees its state, while a detached thread may still need it.
void guard_sections_at_exit() noexcept;

// True once that exit handler has started. A section that finds this false may use OpenSSL until
// the section ends.
[[nodiscard]] bool is_exiting() noexcept;

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_PROCESS_GATE_H
