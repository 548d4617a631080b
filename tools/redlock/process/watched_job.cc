// Passes orders to the watchdog, reads its reports, and takes its place if it dies.

#include "process/watched_job.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "exit_code.h"
#include "output/streams.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr std::chrono::seconds silent_wait{5};

// The living processes below the watchdog. Their arguments are left out, since those may be secret.
std::string names_of_job() {
  constexpr std::size_t shown_max = 10;
  auto all = descendants([](const process& p) { return p.is_child && p.name != watchdog_name; });
  std::erase_if(all, [](const process& p) { return p.is_child || p.is_zombie; });
  if (all.empty()) return "its background processes";  // /proc may hide them
  std::string names;
  for (std::size_t i = 0; i < std::min(all.size(), shown_max); ++i) {
    names += fmt::format("{}{} ({})", i == 0 ? "" : ", ", printable(all[i].name), all[i].id);
  }
  if (all.size() > shown_max) names += fmt::format(" and {} more", all.size() - shown_max);
  return names;
}

}  // namespace

watched_job::watched_job(const program& what, job_options options, signal_queue& signals)
    : options_(options),
      signals_(signals),
      may_have_strangers_(has_child() || ::getpid() == 1),
      listener_(signals) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  auto ends = watchdog_channel::make_pair();
  const pid_t self = ::getpid();
  watchdog_ = ::fork();
  if (watchdog_ < 0) throw system_failure("fork");
  if (watchdog_ == 0) {
    ends.first.close();
    watchdog_main(self, what, options, std::move(ends.second), listener_, signals);
  }
  channel_ = std::move(ends.first);
  signals_.on_child([this] { reap(); });
  reap();  // inherited zombies send no further SIGCHLD
}

watched_job::~watched_job() {
  signals_.on_child({});
  close();
}

void watched_job::set_variable(std::string_view name, std::string_view value) {
  channel_.send(message_kind::variable, 0, fmt::format("{}={}", name, value));
}

void watched_job::start(std::function<clock::time_point()> deadline) {
  if (may_have_strangers_) strangers_ = descendants([](const process&) { return false; });
  deadline_ = std::move(deadline);
  send_deadline();
  channel_.send(message_kind::start);
}

void watched_job::close() noexcept {
  listener_.close();
  channel_.close();
  if (watchdog_ == 0) return;
  ::kill(watchdog_, SIGCONT);
  while (::waitpid(watchdog_, nullptr, 0) < 0 && errno == EINTR) {
  }
  watchdog_ = 0;
}

void watched_job::forward(received_signal signal) {
  if (adopted_) return adopted_->forward(signal);
  channel_.send(message_kind::forward, signal.number, std::to_string(signal.sender));
}

void watched_job::resume() {
  if (adopted_) return adopted_->resume();
  channel_.send(message_kind::resume);
}

// An adopted job is ending already.
void watched_job::end(int signal) {
  name_children_at_.reset();
  channel_.send(message_kind::end, signal);
}

job_state watched_job::update() {
  job_state state = read_reports();
  if (state.status) return state;
  // The socket closes before the watchdog's children become ours, so only its reaping counts.
  if (watchdog_ == 0) return update_adopted();
  if (state.left_children && options_.children == child_policy::wait_after_success) {
    name_children_at_ = clock::now() + silent_wait;
  }
  name_children_when_due();

  // The library does not announce renewals. Polling gets faster as the deadline nears, so that the
  // watchdog learns of a late renewal in time.
  send_deadline();
  const auto left = deadline_sent_ - options_.stop_margin - clock::now();
  state.update_within = std::clamp<clock::duration>(
      std::chrono::abs(left) / 16, std::chrono::milliseconds{1}, std::chrono::seconds{1});
  if (name_children_at_) {
    state.update_within = std::min(*state.update_within, *name_children_at_ - clock::now());
  }
  return state;
}

void watched_job::name_children_when_due() {
  if (!name_children_at_ || clock::now() < *name_children_at_) return;
  name_children_at_.reset();
  warn(fmt::format(
      "the command has exited, but the lock is still held for {}: if they should run on without "
      "it, use --no-wait-for-children",
      names_of_job()));
}

std::vector<received_signal> watched_job::stop_listening() {
  listener_.close();
  return listener_.receive();
}

void watched_job::reap() {
  while (!adopted_) {
    int status = 0;
    const pid_t child = ::waitpid(-1, &status, WNOHANG | WUNTRACED);
    if (child <= 0) return;
    listener_.on_child(child, status);
    if (child != watchdog_) continue;
    if (WIFSTOPPED(status)) {
      ::kill(watchdog_, SIGCONT);  // it could not end the job otherwise
    } else {
      watchdog_ = 0;
    }
  }
}

void watched_job::send_deadline() {
  const auto deadline = std::max(deadline_(), clock::time_point{});
  if (std::exchange(deadline_sent_, deadline) == deadline) return;
  channel_.send(message_kind::deadline, deadline.time_since_epoch().count());
}

job_state watched_job::read_reports() {
  job_state state;
  while (const auto m = channel_.receive()) {
    const int value = static_cast<int>(m->value);
    if (m->kind == message_kind::error) throw failed(value, m->text);
    if (m->kind == message_kind::lent) state.lent_to = value;
    if (m->kind == message_kind::overheard) state.overheard.push_back(signal_in(*m));
    if (m->kind == message_kind::started) command_ = value;
    if (m->kind == message_kind::stopped) state.stopped_by = value;
    if (m->kind == message_kind::signalled) state.signals.push_back(value);
    if (m->kind == message_kind::refused) state.refused_by = value;
    if (m->kind == message_kind::left_children) state.left_children = true;
    if (m->kind == message_kind::expired) expired_ = true;
    if (m->kind == message_kind::over || expired_) state.status = value;
  }
  return state;
}

job_state watched_job::update_adopted() {
  if (!adopted_) {
    listener_.close();  // it would count as part of the job
    adopted_.emplace(command_, options_, strangers_);
    adopted_->end(SIGTERM);
    warn("the watchdog process has died: ending the job");
  }
  adopted_->kill_by(options_.kill_limit(deadline_()));
  if (clock::now() >= deadline_()) adopted_->give_up_on_survivors();
  job_state state = adopted_->update();
  if (state.status) {
    state.status = status_of_exit(exit_code::system);
    adopted_.reset();
  }
  return state;
}

}  // namespace redlock::tool
