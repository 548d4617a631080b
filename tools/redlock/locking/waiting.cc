// An acquire ends with its outcome, or is cut short by a signal.

#include "locking/waiting.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <stop_token>
#include <utility>

#include "exit_code.h"
#include "output/error_text.h"
#include "output/streams.h"
#include "output/text.h"
#include "process/ancestor_locks.h"
#include "process/descriptor.h"
#include "redlock/event.h"

namespace redlock::tool {
namespace {

constexpr std::chrono::milliseconds retry_every{250};

std::variant<interrupted, result<lease>> acquire_once(
    const std::function<operation<lease>(const lock_options&)>& acquire, lock_options o,
    signal_queue& signals) {
  std::stop_source stop;
  o.stop = stop.get_token();

  event ended;
  std::optional<result<lease>> outcome;
  acquire(o).then([&](result<lease> given) noexcept {
    outcome.emplace(std::move(given));
    ended.set();  // from here on this frame may be gone
  });

  std::optional<int> signal;
  while (!ended.is_set()) {
    while (const auto s = signals.next_terminating()) {
      if (!signal) signal = s;
      stop.request_stop();
    }
    signals.wait(ended.fd(), std::nullopt);
  }
  // Granted all the same, perhaps: nobody wants it now, and the lease releases as it is destroyed.
  if (signal) return interrupted{*signal};
  return std::move(*outcome);
}

// Empty unless an ancestor of this process holds the lock. The wait must go on all the same, since
// the ancestor may not wait for a command in the background.
std::string ancestor_text(std::span<const std::string> resources, std::uint32_t permits,
                          const failure& why) {
  if (why.code() != errc::held_by_other) return {};
  const std::string_view resource = why.resource().empty() ? resources.front() : why.resource();
  for (const node_answer& n : why.nodes()) {
    if (n.answer != answer::refused || n.text.empty()) continue;
    // A full semaphore, or a writer that waits behind readers, gives words instead of a token.
    const std::string_view holder = n.text.find(' ') < n.text.find('@') ? "" : holder_in(n.text);
    if (const auto ancestor = ancestor_holding(resource, holder, permits)) {
      return fmt::format(
          "{}: held by {}, this command's own ancestor (process {}), so waiting cannot help while "
          "that waits for this command: take the lock only once, or give nested runs the same "
          "--owner",
          printable(resource), printable(holder.empty() ? ancestor->name : holder), ancestor->id);
    }
  }
  return {};
}

}  // namespace

bool is_for_a_holder(const failure& why) {
  const auto foreign = std::ranges::count(why.nodes(), answer::foreign, &node_answer::answer);
  return why.code() == errc::held_by_other && foreign <= why.votes().nodes - why.votes().quorum;
}

std::string refusal_text(std::span<const std::string> resources, std::uint32_t permits,
                         const failure& why) {
  if (std::string text = ancestor_text(resources, permits, why); !text.empty()) return text;
  return error_text(fmt::format("{}", fmt::join(resources, ", ")), why);
}

options telling_of_trouble(options o, std::uint32_t permits, bool is_quiet) {
  o.long_wait = std::chrono::seconds{3};
  o.on_event = [earlier = std::move(o.on_event), permits, is_quiet](const redlock::event& e) {
    if (earlier) earlier(e);
    if (e.kind != event_kind::waiting || !e.why) return;
    if (!is_for_a_holder(*e.why)) return warn(printable_message(e.message()));
    const std::string text = is_quiet ? "" : ancestor_text(e.resources, permits, *e.why);
    if (!text.empty()) warn(text);
  };
  return o;
}

std::variant<interrupted, result<lease>> wait_for_lock(
    const std::function<operation<lease>(const lock_options&)>& acquire, lock_options o,
    quorum_wait patience, signal_queue& signals) {
  const auto start = clock::now();
  for (bool has_told = patience.is_quiet;; o.wait = {}) {
    auto outcome = acquire_once(acquire, o, signals);
    const auto* const answered = std::get_if<result<lease>>(&outcome);
    if (answered == nullptr || *answered) return outcome;
    if (patience.limit.count() == 0) return outcome;
    const failure why = detail::for_waiter(answered->error());
    const auto left = patience.limit - (clock::now() - start);
    if (exit_code_of(why.code()) != exit_code::unavailable || left.count() <= 0)
      return result<lease>(why);
    if (!std::exchange(has_told, true)) warn("waiting for a quorum: " + error_text(why));
    const event nothing;
    signals.wait(nothing.fd(), std::min<clock::duration>(left, retry_every));
    if (const auto signal = signals.next_terminating()) return interrupted{*signal};
  }
}

}  // namespace redlock::tool
