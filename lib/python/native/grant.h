// grant: an acquire, and then its lease, which ends with its last reference at the latest.
// Thread safety: only with the GIL, or after the interpreter has ended.

#ifndef REDLOCK_LIB_PYTHON_NATIVE_GRANT_H
#define REDLOCK_LIB_PYTHON_NATIVE_GRANT_H

#include <algorithm>

#include "python/native/call.h"
#include "python/native/end_hook.h"
#include "python/native/session.h"

namespace redlock::python {

inline constexpr const char* unreleased_warning =
    "a lock was never released, and its thread or task has ended, so it is free now: write `with`, "
    "or call release() in `finally`";
inline constexpr const char* own_holder_remark = "; a holder is in this process";

class grant : public call {
 public:
  grant(std::shared_ptr<session> of, bool has_owner)
      : session_(std::move(of)), has_owner_(has_owner) {
    session_->home->grants.insert(this);
  }
  ~grant() {
    if (session_->is_inherited()) return;
    session_->home->grants.erase(this);
    orphan();
  }

  void start(operation<lease> acquire) {
    call::start(std::move(acquire));
    ++session_->acquires;
  }

  // Makes orphan() warn, and gives the place of the acquire.
  void warn_at(std::string file, int line) noexcept {
    file_ = std::move(file);
    line_ = line;
  }
  void used_by(unsigned long thread) { users_.insert(thread); }
  [[nodiscard]] bool has_owner() const noexcept { return has_owner_; }
  [[nodiscard]] bool is_held() const noexcept {
    return !has_left_keys_ && get<lease>() != nullptr && get<lease>()->held();
  }

  // True from leave_keys() until the lease's end.
  [[nodiscard]] bool keeps_keys() const noexcept { return has_left_keys_ && get<lease>()->held(); }

  // True if abandon() has anything to do. Once it is false, it stays false.
  [[nodiscard]] bool is_open() const {
    return is_pending() || (get<lease>() != nullptr && !has_let_go(*get<lease>()));
  }

  // Returns the lease, or an empty one after leave_keys(). REQUIRES: the acquire has succeeded.
  lease& use() {
    used_by(PyThread_get_thread_ident());
    return has_left_keys_ ? empty_ : std::get<lease>(state_->ended);
  }

  // Likewise, but also after leave_keys().
  const lease& granted() {
    use();
    return std::get<lease>(state_->ended);
  }

  // Returns lease::why(), with the name of the resource.
  [[nodiscard]] std::optional<failure> why() {
    const std::optional<failure> ended = use().why();
    return ended && ended->resource().empty() ? ended->about(granted().resource()) : ended;
  }

  // Ends the lease for its holder. Its keys stay until they expire, or until release(), abandon()
  // or the manager's end. REQUIRES: the stop signal has fired, so that nothing renews them.
  std::unique_ptr<call> leave_keys() {
    has_left_keys_ = true;
    return start_call(get<lease>()->stop_token());
  }

  std::unique_ptr<call> release() {
    if (has_left_keys_) {
      if (get<lease>()->held()) return start_call(get<lease>()->release_async());
      abandon();  // Its expiry is no loss for the holder.
    }
    return start_call(use().release_async());
  }

  // Cancels the acquire, or releases its lease in the background.
  void abandon() {
    cancel();
    auto* const l = get<lease>();
    if (l == nullptr || session_->is_inherited() || has_let_go(*l)) return;
    ++session_->home->releases;
    l->release_async().then(
        [home = session_->home](const result<void>&) noexcept { --home->releases; });
  }

  // Abandons it, unless a daemon thread may be working under its lock. Those keys are left to
  // expire.
  void end() {
    auto* const l = get<lease>();
    const auto is_daemon = [this](auto thread) { return session_->home->daemons.contains(thread); };
    if (l == nullptr || has_let_go(*l) || std::ranges::none_of(users_, is_daemon)) return abandon();
    if (l->detach()) return;
    session_->must_stay_open = true;
    // Destroying the lease or its manager would release it.
    static_cast<void>(new std::pair(state_, session_));
  }

  // Ends a lease that nobody will release. That is reported unless the exit has begun.
  void orphan() {
    if (session_->is_inherited()) return;
    const bool was_held = is_held() && !session_->home->is_exiting;
    const bool needs_hook = has_end_hook && !session_->home->is_exiting && is_open();
    end();
    if (needs_hook) call_from_finalizer(call_end_hook);
    if (!was_held) return;
    const failure why(errc::not_held, "its thread or task has ended without release()");
    session_->home->log({.text = why.about(get<lease>()->resource()).message()});
    if (file_.empty()) return;
    call_from_finalizer([this] {
      return PyErr_WarnExplicit(PyExc_RuntimeWarning, unreleased_warning, file_.c_str(), line_,
                                nullptr, nullptr) == 0;
    });
  }

  // Logs a wait for this lease that the library does not see.
  void report_waiter(double seconds) {
    const auto waited = duration_cast<nanoseconds>(std::chrono::duration<double>(seconds));
    const event waiting{.kind = event_kind::waiting,
                        .resources = {std::string(get<lease>()->resource())},
                        .lasted = waited};
    session_->home->log({.text = waiting.message() + own_holder_remark});
  }

  // Adds session::key_of() of each resource that it holds, with the time of the earliest grant.
  void add_keys(std::map<std::string, std::chrono::system_clock::time_point>& to) const {
    if (!is_held()) return;
    for (const std::string& resource : get<lease>()->resources()) {
      auto& since = to.try_emplace(session_->key_of(resource), state_->ended_at).first->second;
      since = std::min(since, state_->ended_at);
    }
  }

 private:
  static bool has_let_go(const lease& l) {
    const auto why = l.why();
    return why == errc::not_held || why == errc::shut_down;
  }

  // The function returns false with an exception, which has no caller to go to. A filter can turn
  // a warning into one.
  template <class F>
  static void call_from_finalizer(F function) noexcept {
    const nb::error_scope unwinding;
    call_python([&] {
      if (!function()) PyErr_WriteUnraisable(nullptr);
    });
  }

  const std::shared_ptr<session> session_;
  std::set<unsigned long> users_{PyThread_get_thread_ident()};
  lease empty_;
  const bool has_owner_;
  bool has_left_keys_ = false;
  std::string file_;
  int line_ = 0;
};

// Returns the waiting log lines. A waiter's line says so if this interpreter had the lock then.
inline std::vector<log_line> take_log_lines() {
  interpreter_state& home = *this_interpreter();
  std::vector<log_line> lines = home.events.take();
  if (const std::uint64_t dropped = home.dropped.exchange(0); dropped != 0)
    lines.push_back({.text = std::to_string(dropped) + " earlier events were dropped"});
  if (std::ranges::all_of(lines, [](const log_line& l) { return l.wanted.empty(); })) return lines;
  std::map<std::string, std::chrono::system_clock::time_point> held;
  for (const grant* g : home.grants) g->add_keys(held);
  for (log_line& line : lines) {
    const auto was_held = [&](const std::string& key) {
      const auto found = held.find(key);
      return found != held.end() && found->second < line.at;
    };
    if (std::ranges::any_of(line.wanted, was_held)) line.text += own_holder_remark;
  }
  return lines;
}

}  // namespace redlock::python

#endif  // REDLOCK_LIB_PYTHON_NATIVE_GRANT_H
