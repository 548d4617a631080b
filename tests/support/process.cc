#include "process.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <system_error>

#include "signals.h"

namespace redlock::live {
namespace {

void die_with(pid_t parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(127);  // it died before we asked
}

// Between fork() and exec() of a process with threads, only async-signal-safe calls are allowed.
[[noreturn]] void become(char* const* argv, char* const* environment, const process_options& o,
                         int nowhere, pid_t parent) {
  if (o.dies_with_us) die_with(parent);
  const int output = o.output >= 0 ? o.output : nowhere;
  ::dup2(o.input >= 0 ? o.input : nowhere, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::execvpe(argv[0], argv, environment);
  ::_exit(127);
}

// Ends with a null pointer, as exec() wants it.
std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

int exit_code(int status) noexcept {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

pid_t wait_for(pid_t pid, int* status, int flags) noexcept {
  pid_t changed = -1;
  do {
    changed = ::waitpid(pid, status, flags);
  } while (changed < 0 && errno == EINTR);
  return changed;
}

}  // namespace

process::process(const std::vector<std::string>& argv, process_options o) {
  std::vector<std::string> words = argv;
  const std::vector<char*> arguments = pointers_to(words);
  std::vector<char*> environment = pointers_to(o.environment);
  for (char** ours = environ; *ours != nullptr; ++ours)
    environment.insert(environment.end() - 1, *ours);

  if (o.captures_output) {
    captured_ = descriptor(checked(::memfd_create("output", MFD_CLOEXEC), "memfd_create"));
    o.output = captured_.get();
    checked(::fcntl(o.output, F_SETFL, O_APPEND), "fcntl");  // its children may write too
  }
  const descriptor nowhere(checked(::open("/dev/null", O_RDWR | O_CLOEXEC), "/dev/null"));
  const pid_t parent = ::getpid();
  pid_ = checked(::fork(), "fork");
  if (pid_ == 0) become(arguments.data(), environment.data(), o, nowhere.get(), parent);
}

process::process(const forked& child) {
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  pid_ = checked(child.fork(), "fork");
  if (pid_ > 0) return;
  die_with(parent);
  try {
    ::_exit(child.body());
  } catch (...) {
    ::_exit(125);
  }
}

process::~process() { kill(); }

std::chrono::nanoseconds process::cpu_time() const {
  clockid_t id{};
  timespec used{};
  const int error = ::clock_getcpuclockid(pid_, &id);
  if (error != 0) throw std::system_error(error, std::generic_category(), "clock_getcpuclockid");
  checked(::clock_gettime(id, &used), "clock_gettime");
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

std::string process::output() const {
  const int size = checked(static_cast<int>(::lseek(captured_.get(), 0, SEEK_END)), "lseek");
  std::string text(static_cast<std::size_t>(size), '\0');
  checked(static_cast<int>(::pread(captured_.get(), text.data(), text.size(), 0)), "pread");
  return text;
}

bool process::ended() {
  if (status_) return true;
  int status = 0;
  if (wait_for(pid_, &status, WNOHANG) == pid_) status_ = exit_code(status);
  return status_.has_value();
}

void process::kill() noexcept {
  if (status_) return;
  killed_ = true;
  send_signal(pid_, SIGKILL);
  int status = 0;
  wait_for(pid_, &status, 0);
  status_ = exit_code(status);
  stopped_ = false;
}

void process::stop() {
  if (ended() || stopped_) return;
  checked(send_signal(pid_, SIGSTOP), "SIGSTOP");
  int status = 0;
  wait_for(pid_, &status, WUNTRACED);
  if (WIFSTOPPED(status)) {
    stopped_ = true;
  } else {
    status_ = exit_code(status);
  }
}

void process::cont() {
  if (ended()) return;
  checked(send_signal(pid_, SIGCONT), "SIGCONT");
  stopped_ = false;
}

int process::wait() {
  int status = 0;
  if (!status_ && wait_for(pid_, &status, 0) == pid_) status_ = exit_code(status);
  return *status_;
}

}  // namespace redlock::live
