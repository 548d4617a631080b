// A failing system call is an error of the manager's constructor, and does not end the process.

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <uv.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <future>
#include <string_view>
#include <thread>
#include <vector>

#include "api/runtime/worker.h"
#include "redlock/lock_manager.h"

namespace redlock {
namespace {

// On this thread, the named function fails one time, after this many successes.
thread_local std::string_view failing_call;
thread_local int successes_left = 0;

std::atomic<bool> refuses_all_threads = false;

bool fails(std::string_view call) {
  const bool always = call == "pthread_create" && refuses_all_threads;
  if (!always && (call != failing_call || successes_left-- != 0)) return false;
  errno = EPERM;
  return true;
}

template <class Function>
Function* original(Function* /*replacement*/, const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

auto open_descriptors() {
  return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

std::error_code start_manager() {
  std::error_code error;
  try {
    const lock_manager locks({.nodes = {"unix:/dev/null/none"}, .on_event = [](const event&) {}});
  } catch (const std::system_error& e) {
    error = e.code();
  }
  failing_call = {};
  return error;
}

// This comes first, because libuv opens more descriptors for the first loop of a process.
TEST(a_new_manager, reports_a_lack_of_descriptors) {
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  rlimit few{0, usual.rlim_max};
  std::error_code error;
  do {
    ++few.rlim_cur;
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
    error = start_manager();
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  } while (error == std::errc::too_many_files_open);
  EXPECT_FALSE(error) << error.message();
  EXPECT_GT(few.rlim_cur, 3U);
}

TEST(a_new_manager, reports_each_failing_system_call_and_leaks_no_descriptor) {
  ASSERT_FALSE(start_manager());
  const auto before = open_descriptors();
  std::vector<std::pair<const char*, int>> calls{{"pthread_create", 4}};
#if REDLOCK_IS_PORTABLE
  calls.emplace_back("uv_random", 1);
#else
  calls.insert(calls.end(), {{"getrandom", 1}, {"timerfd_settime", 2}, {"epoll_ctl", 3}});
#endif
  for (const auto& [call, uses] : calls) {
    for (int successes = 0; successes < uses; ++successes) {
      failing_call = call;
      successes_left = successes;
      EXPECT_EQ(start_manager(), std::errc::operation_not_permitted) << call << successes;
      EXPECT_EQ(open_descriptors(), before) << call << successes;
    }
  }
}

TEST(a_lack_of_threads, is_blamed_on_no_file_and_no_name) {
  using namespace std::chrono_literals;
  for (const options& o : {options{.nodes = {"127.0.0.1:1"}, .password_file = "/dev/null/none"},
                           options{.nodes = {"localhost:1"}}}) {
    lock_manager locks(o);
    refuses_all_threads = true;
    const auto deadline = clock::now() + 60s;
    while (!locks.nodes()[0].last_error.starts_with("cannot start a") && clock::now() < deadline)
      std::this_thread::sleep_for(1ms);
    const std::string message = locks.acquire("r").error().message();
    refuses_all_threads = false;
    EXPECT_TRUE(message.ends_with("or raise its limit of threads")) << message;
  }
}

TEST(a_stopping_worker, runs_a_late_job_itself_if_no_thread_can_be_started) {
  std::promise<bool> ran_on_worker;
  std::promise<void> posted;
  detail::worker w;
  w.post([until = posted.get_future()] { until.wait(); });
  w.end();
  auto ran = ran_on_worker.get_future();
  failing_call = "pthread_create";
  successes_left = 0;
  EXPECT_NO_THROW(
      w.post([&w, to = std::move(ran_on_worker)]() mutable { to.set_value(w.is_this_thread()); }));
  failing_call = {};
  posted.set_value();
  EXPECT_TRUE(ran.get());
}

}  // namespace
}  // namespace redlock

// These replace functions of the C library and of libuv in the whole program.

using redlock::fails;
using redlock::original;

extern "C" ssize_t getrandom(void* buffer, size_t length, unsigned flags) {
  return fails(__func__) ? -1 : original(getrandom, __func__)(buffer, length, flags);
}

extern "C" int uv_random(uv_loop_t* loop, uv_random_t* req, void* buf, size_t buflen,
                         unsigned flags, uv_random_cb cb) {
  return fails(__func__) ? UV_EPERM
                         : original(uv_random, __func__)(loop, req, buf, buflen, flags, cb);
}

extern "C" int timerfd_settime(int ufd, int flags, const itimerspec* utmr,
                               itimerspec* otmr) noexcept {
  return fails(__func__) ? -1 : original(timerfd_settime, __func__)(ufd, flags, utmr, otmr);
}

extern "C" int epoll_ctl(int epfd, int op, int fd, epoll_event* event) noexcept {
  return fails(__func__) ? -1 : original(epoll_ctl, __func__)(epfd, op, fd, event);
}

extern "C" int pthread_create(pthread_t* newthread, const pthread_attr_t* attr,
                              void* (*start_routine)(void*), void* arg) noexcept {
  return fails(__func__) ? errno
                         : original(pthread_create, __func__)(newthread, attr, start_routine, arg);
}
