// The words for what went wrong.

#include "redlock/failure.h"

#include <algorithm>

#include "api/printable.h"

namespace redlock {
namespace {

using detail::append_printable;
using detail::in_seconds;

const char* sentence(errc e) noexcept {
  switch (e) {
    case errc::held_by_other:
      return "held by other";
    case errc::no_quorum:
      return "no quorum of the nodes gave an answer";
    case errc::too_slow:
      return "granted too late to be of use";
    case errc::lost:
      return "the lease was lost";
    case errc::not_held:
      return "the lease is not held";
    case errc::cancelled:
      return "cancelled by the caller";
    case errc::shut_down:
      return "the lock_manager was closed";
    case errc::invalid_argument:
      return "invalid argument";
    case errc::would_deadlock:
      return "it would wait for itself: a blocking call on the thread of options::loop, or one "
             "of two readers that both want to write";
    case errc::limit_reached:
      return "a limit of this client is reached";
    case errc::bad_configuration:
      return "too many nodes are misconfigured";
  }
  return "unknown redlock error";
}

// Whether the votes of the last round are why it failed. A lease can end although its last round
// went well: by the clock, or by its manager's end.
bool decided_by_votes(errc e) noexcept {
  return e != errc::lost && e != errc::not_held && e != errc::shut_down;
}

class redlock_category final : public std::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "redlock"; }
  [[nodiscard]] std::string message(int e) const override { return sentence(static_cast<errc>(e)); }
  [[nodiscard]] std::error_condition default_error_condition(int e) const noexcept override {
    switch (static_cast<errc>(e)) {
      case errc::held_by_other:
        return std::errc::device_or_resource_busy;
      case errc::no_quorum:
        return std::errc::host_unreachable;
      case errc::too_slow:
        return std::errc::timed_out;
      case errc::lost:
        return std::errc::owner_dead;
      case errc::not_held:
        return std::errc::operation_not_permitted;
      case errc::cancelled:
        return std::errc::operation_canceled;
      case errc::shut_down:
        return std::errc::connection_aborted;
      case errc::invalid_argument:
        return std::errc::invalid_argument;
      case errc::would_deadlock:
        return std::errc::resource_deadlock_would_occur;
      case errc::limit_reached:
        return std::errc::resource_unavailable_try_again;
      case errc::bad_configuration:
        return std::errc::wrong_protocol_type;
    }
    return {e, *this};
  }
};

// Whom a token names. The token itself is a password to the lock, and stands in no message.
std::string_view holder_in(std::string_view token) { return token.substr(token.find('@') + 1); }

// "; 10.0.0.1:6379 error (LOADING …)"
void append(std::string& text, const node_answer& n) {
  text += "; ";
  append_printable(text, n.node);
  text += ' ';
  text += to_string(n.answer);
  if (n.text.empty()) return;
  const bool names_holder = n.answer == answer::refused ||
                            (n.answer == answer::foreign && n.text.find('@') != std::string::npos);
  text += names_holder ? " (held by " : " (";
  append_printable(text, names_holder ? holder_in(n.text) : n.text);
  if (n.answer == answer::guarded) text += ", no vote for another " + in_seconds(n.left);
  text += ')';
}

bool is_refusal(answer a) noexcept {
  return a == answer::refused || a == answer::absent || a == answer::foreign;
}

// The holder that most nodes name, and for how long it may go on. Empty: none is named.
std::string holder_among(std::span<const node_answer> nodes) {
  std::string_view holder;
  std::ptrdiff_t most = 0;
  for (const node_answer& n : nodes) {
    if (n.answer != answer::refused || n.text.empty()) continue;
    const std::ptrdiff_t count =
        std::ranges::count_if(nodes, [&](const node_answer& o) { return o.text == n.text; });
    if (count <= most) continue;
    most = count;
    holder = n.text;
  }
  if (holder.empty()) return {};
  std::chrono::nanoseconds left{0};
  for (const node_answer& n : nodes) {
    if (n.text == holder) left = std::max(left, n.left);
  }
  std::string text = "held by ";
  append_printable(text, holder_in(holder));
  if (left > std::chrono::nanoseconds{0}) {
    text += ", for up to " + in_seconds(left) + " unless renewed";
  }
  return text;
}

// Nodes without a vote that alone keep a quorum from being. Empty: that is not why.
std::string guarded_among(std::span<const node_answer> nodes, const votes& all) {
  std::vector<std::chrono::nanoseconds> ends;
  bool have_all_started = true;
  for (const node_answer& n : nodes) {
    if (n.answer != answer::guarded) continue;
    ends.push_back(n.left);
    have_all_started = have_all_started && n.text.starts_with("restarted");
  }
  const std::size_t able = all.nodes - std::min(all.nodes, all.faults);
  if (able >= all.quorum || able + ends.size() < all.quorum) return {};
  std::ranges::sort(ends);
  const std::string most = std::to_string(ends.size()) + " of " + std::to_string(all.nodes);
  return "no new locks for another " + in_seconds(ends[all.quorum - able - 1]) + ": " + most +
         (have_all_started ? " nodes have just started (a lock may have been forgotten); wait for "
                             "them (lock_options::wait), use durable nodes (appendonly yes, "
                             "appendfsync always, ?durable=1), or turn the guard off for "
                             "throw-away servers (options::restart_guard = false)"
                           : " nodes have no vote yet (a lock may have been forgotten)");
}

std::string shown(errc code, const votes& all, std::span<const node_answer> nodes,
                  const std::string& detail) {
  std::string text;
  if (code == errc::held_by_other && detail.empty()) text = holder_among(nodes);
  if (code == errc::no_quorum && detail.empty()) text = guarded_among(nodes, all);
  if (!text.empty()) {
    // That says it all, but for nodes that could not tell, or have more to say than "restarted".
    for (const node_answer& n : nodes) {
      const bool has_just_started = n.answer == answer::guarded && n.text == "restarted";
      if (n.answer == answer::yes || has_just_started || is_refusal(n.answer)) continue;
      append(text, n);
    }
    return text;
  }
  text = sentence(code);
  if (!detail.empty()) {
    text += ": ";
    append_printable(text, detail);
  }
  if (all.nodes > 0 && decided_by_votes(code)) {
    // Neither "granted" nor "released": the same failure ends rounds of every kind. Where so many
    // nodes have failed that the others were not asked, these did not say no.
    const bool unasked = detail::yes_of(all) + all.refused == 0 && all.faults < all.nodes &&
                         all.faults > all.nodes - all.quorum;
    text += ": " + std::to_string(unasked ? all.faults : detail::yes_of(all)) + " of " +
            std::to_string(all.nodes) + " nodes " +
            (unasked ? "failed, at most " + std::to_string(all.nodes - all.quorum) + " may"
                     : "said yes, " + std::to_string(all.quorum) + " needed");
  }
  for (const node_answer& n : nodes) {
    if (n.answer != answer::yes) append(text, n);
  }
  return text;
}

}  // namespace

const std::error_category& category() noexcept {
  static const redlock_category instance;
  return instance;
}

std::string_view to_string(errc e) noexcept {
  switch (e) {
    case errc::held_by_other:
      return "held_by_other";
    case errc::no_quorum:
      return "no_quorum";
    case errc::too_slow:
      return "too_slow";
    case errc::lost:
      return "lost";
    case errc::not_held:
      return "not_held";
    case errc::cancelled:
      return "cancelled";
    case errc::shut_down:
      return "shut_down";
    case errc::invalid_argument:
      return "invalid_argument";
    case errc::would_deadlock:
      return "would_deadlock";
    case errc::limit_reached:
      return "limit_reached";
    case errc::bad_configuration:
      return "bad_configuration";
  }
  return "unknown";
}

std::string_view to_string(answer a) noexcept {
  switch (a) {
    case answer::yes:
      return "yes";
    case answer::refused:
      return "refused";
    case answer::absent:
      return "absent";
    case answer::foreign:
      return "foreign";
    case answer::guarded:
      return "guarded";
    case answer::duplicate:
      return "duplicate";
    case answer::replica:
      return "replica";
    case answer::denied:
      return "denied";
    case answer::error:
      return "error";
    case answer::timed_out:
      return "timed_out";
    case answer::unreachable:
      return "unreachable";
    case answer::unsent:
      return "unsent";
  }
  return "unknown";
}

struct failure::details {
  redlock::votes votes{};
  std::vector<node_answer> nodes;
  std::string text;
  std::string resource = {};
};

failure::failure(errc code, std::string detail)
    : failure(code, redlock::votes{}, {}, std::move(detail)) {}

failure::failure(errc code, redlock::votes votes, std::vector<node_answer> nodes,
                 std::string detail)
    : code_(code),
      details_(std::make_shared<details>(details{votes, std::move(nodes), std::move(detail)})) {}

const failure::details& failure::said() const noexcept {
  static const details nothing;
  return details_ ? *details_ : nothing;
}

const votes& failure::votes() const noexcept { return said().votes; }
std::span<const node_answer> failure::nodes() const noexcept { return said().nodes; }

std::string_view failure::resource() const noexcept { return said().resource; }

failure failure::about(std::string_view resource) const {
  failure f(code_);
  details d = said();
  d.resource = resource;
  f.details_ = std::make_shared<const details>(std::move(d));
  return f;
}

std::string failure::message() const {
  const auto& [votes, nodes, detail, resource] = said();
  std::string text;
  if (!resource.empty()) {
    append_printable(text, resource);
    text += ": ";
  }
  return text + shown(code_, votes, nodes, detail);
}

lock_error::lock_error(failure why)
    : std::system_error(make_error_code(why.code())), why_(std::move(why)), text_(why_.message()) {}

// std::system_error would add the code's own text once more.
const char* lock_error::what() const noexcept { return text_.c_str(); }

}  // namespace redlock
