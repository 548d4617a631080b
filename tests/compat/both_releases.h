// Uses the public names that releases bd41aff and 20a68ef have in common.
// Frozen: if this stops compiling or passing, fix the library.

#ifndef REDLOCK_COMPAT_BOTH_RELEASES_H
#define REDLOCK_COMPAT_BOTH_RELEASES_H

#include <redlock/clock.h>
#include <redlock/failure.h>
#include <redlock/lease.h>
#include <redlock/lock_manager.h>
#include <redlock/mutex.h>
#include <redlock/operation.h>
#include <redlock/options.h>
#include <redlock/redlock.h>
#include <redlock/result.h>
#include <redlock/status.h>
#include <redlock/version.h>
#include <redlock/with.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <thread>

#define CHECK(...) check(static_cast<bool>(__VA_ARGS__), __FILE__, __LINE__, #__VA_ARGS__)

using namespace std::chrono_literals;
using namespace redlock;

inline void check(bool ok, const char* file, int line, const char* text) {
  if (ok) return;
  std::fprintf(stderr, "%s:%d: failed: %s\n", file, line, text);
  std::_Exit(1);
}

template <class T>
bool fails(const result<T>& r, errc code) {
  return !r && r.error().code() == code;
}

inline bool eventually(const std::function<bool()>& condition) {
  const clock::time_point deadline = clock::now() + 60s;
  while (!condition()) {
    if (clock::now() > deadline) return false;
    std::this_thread::sleep_for(5ms);
  }
  return true;
}

// The three masters of `redlock sandbox`. They have just started, so they vote only if `durable`.
inline options sandbox(bool durable = true) {
  options o{.node_timeout = 5s, .connect_timeout = 10s, .hung_timeout = 10s};
  const char* const variable = std::getenv("REDLOCK_NODES");
  std::istringstream list(variable != nullptr ? variable : "");
  for (std::string uri; std::getline(list, uri, ',');) o.nodes.emplace_back(uri).durable = durable;
  CHECK(o.nodes.size() == 3);
  return o;
}

inline void await_nodes(const lock_manager& locks) {
  CHECK(eventually(
      [&] { return std::ranges::count(locks.nodes(), node_state::up, &node_status::state) == 3; }));
}

inline nanoseconds short_pause(const pause_request& at, void*) noexcept {
  return 1ms * at.attempts + std::min({at.waited, at.key_left, at.usual_hold});
}

// These switches have no default: a new enumerator value would break them under -Werror=switch.
constexpr bool is_known(retry_policy p) {
  switch (p) {
    case retry_policy::fixed:
    case retry_policy::exponential:
    case retry_policy::hybrid:
    case retry_policy::spin:
    case retry_policy::adaptive:
    case retry_policy::custom:
      return true;
  }
  return false;
}

constexpr bool is_known(node_state s) {
  switch (s) {
    case node_state::connecting:
    case node_state::up:
    case node_state::down:
    case node_state::denied:
    case node_state::duplicate:
    case node_state::replica:
      return true;
  }
  return false;
}

// The words for the enumerators numbered `first` to `last`, each followed by a comma.
template <class Enum>
std::string words(std::string_view (*word)(Enum) noexcept, int first, int last) {
  std::string all;
  for (int i = first; i <= last; ++i) all.append(word(static_cast<Enum>(i))).append(",");
  return all;
}

inline void use_values() {
  static_assert(nodes_max >= 31 && resource_bytes_max >= 4096 && token_bytes_max >= 512);
  static_assert(client_name_bytes_max >= 256 && unix_path_bytes_max >= 107);
  static_assert(clock::is_steady &&
                std::is_same_v<clock::duration, std::chrono::duration<clock::rep, clock::period>>);
  static_assert(renewal::automatic().is_automatic() && renewal::manual().is_manual());
  static_assert(renewal::every(1s).interval() == 1s && wait_forever == nanoseconds::max());
  static_assert(is_known(retry_policy::spin) && is_known(node_state::up));
  CHECK(std::string_view(version()) == REDLOCK_VERSION);

  const endpoint e("redis://me:secret@127.0.0.1:7/2?durable=1");
  CHECK(e.host == "127.0.0.1" && e.port == 7 && e.username == "me" && e.password == "secret");
  CHECK(e.database == 2 && e.durable && e.unix_path.empty() && e.name() == "127.0.0.1:7");

  const pause_function pause = short_pause;
  CHECK(pause({.attempts = 1, .waited = 3ms, .key_left = 2ms, .usual_hold = 1ms}, nullptr) == 2ms);
  const stop_slot slot;
  CHECK(!slot.stop_possible() && !slot.stop_requested());
}

inline void use_results() {
  static_assert(std::is_same_v<result<int>::value_type, int>);
  static_assert(std::is_same_v<result<void>::error_type, failure>);
  const std::error_code code = failure(errc::lost, "detail");
  CHECK(code == make_error_code(errc::lost) && code.category() == category());
  CHECK(code == std::errc::owner_dead);
  CHECK(result<int>(errc::lost)
            .or_else([](const failure&) { return result<int>(1); })
            .and_then([](int n) { return result<int>(n + 1); })
            .transform([](int n) { return n * 2; })
            .value_or(0) == 4);
  try {
    result<void>(errc::cancelled).value();
    CHECK(false);
  } catch (const lock_error& e) {
    CHECK(e.why().code() == errc::cancelled && e.why().message() == e.what());
  }
}

inline void use_leases(lock_manager& locks) {
  lease l = locks.acquire("lease", {.ttl = 60s}).value();
  CHECK(l && l.held() && l.resource() == "lease" && l.nodes_held() >= 2);
  CHECK(l.remaining() > 0s && l.expires_at() > clock::now() && !l.stop_token().stop_requested());
  CHECK(l.renew().has_value() && l.renew_async().get());
  CHECK(fails(locks.acquire_async("lease").future().get(), errc::held_by_other));
  const std::string token = l.detach().value();
  l = locks.adopt("lease", token).value();
  CHECK(l.token() == token && l.release() && fails(l.release_async().get(), errc::not_held));
  CHECK(fails(locks.adopt_async("lease", token).get(), errc::lost));
  CHECK(locks.release("token", locks.acquire("token")->detach().value()));
  CHECK(fails(locks.release_async("token", token).get(), errc::lost));
  CHECK(*locks.with("with/1", {}, [](const lease& held) { return held.held(); }));
  CHECK(*locks.with("with/2", {}, [](std::stop_token stop) { return stop.stop_possible(); }));
}

inline void use_mutex(lock_manager& locks) {
  mutex m(locks, "mutex");
  timed_mutex rival(locks, "mutex", {.ttl = 20s});
  m.lock();
  CHECK(m.held() && !m.stop_token().stop_requested());
  CHECK(!rival.try_lock() && rival.last_failure()->code() == errc::held_by_other);
  CHECK(!rival.try_lock_until(clock::now()));
  m.unlock();
  CHECK(rival.try_lock_for(60s));
  rival.unlock();
}

struct task {
  struct promise_type {
    task get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::abort(); }
  };
};

inline task count_grant(operation<lease> acquire, std::atomic<int>& grants) {
  const result<lease> r = co_await std::move(acquire);
  if (r) ++grants;
}

inline void use_common_names() {
  use_values();
  use_results();
  std::atomic<int> grants = 0;
  lock_manager locks(sandbox());
  await_nodes(locks);
  use_leases(locks);
  use_mutex(locks);
  count_grant(locks.acquire_async("coroutine"), grants);
  locks.acquire_async("callback").then([&](result<lease> r) noexcept { grants += r ? 1 : 0; });
  CHECK(eventually([&] { return grants == 2; }));
  CHECK(locks.close().get() && fails(locks.acquire("closed"), errc::shut_down));
}

#endif  // REDLOCK_COMPAT_BOTH_RELEASES_H
