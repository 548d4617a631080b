// The names and messages of events.

#include "redlock/event.h"

#include "api/messages/printable.h"
#include "api/messages/remedies.h"
#include "client/node_votes.h"

namespace redlock {
namespace {

using detail::in_best_unit;

std::string about_node(event_kind what, const node_status& n) {
  std::string text = "node " + n.node;
  if (what == event_kind::node_guarded) {
    const bool has_advice =
        n.no_vote == no_vote_reason::clock_stepped || detail::is_loss(n.no_vote);
    return text + ": " + n.no_vote_text() + (has_advice ? detail::advice_for(n).suffix() : "");
  }
  if (what == event_kind::node_replaced) return text + " is another server process than before";
  text += " is " + std::string(to_string(n.state));
  if (n.state == node_state::up && n.no_vote == no_vote_reason::none) text += " and votes";
  if (what == event_kind::node_down && !n.last_error.empty()) {
    text += ": ";
    detail::append_printable(text, n.last_error);
    if (text.ends_with('.')) text.pop_back();
    text += detail::advice_for(n).suffix();
  }
  for (const node_warning& w : n.warnings) {
    text += "; warning: ";
    detail::append_printable(text, w.text);
  }
  return text;
}

std::string about_lease(const event& e) {
  switch (e.kind) {
    case event_kind::granted:
      return "granted after " + in_best_unit(e.lasted);
    case event_kind::waiting:
      return "still waiting after " + in_best_unit(e.lasted);
    case event_kind::renewal_failed:
      return "not renewed, " + in_best_unit(e.left) + " left";
    case event_kind::expiring:
      return "stop was signalled, " + in_best_unit(e.left) + " left";
    case event_kind::lost:
      return "lost after " + in_best_unit(e.lasted);
    default:
      return "released after " + in_best_unit(e.lasted);
  }
}

}  // namespace

std::string_view to_string(event_kind k) noexcept {
  switch (k) {
    case event_kind::node_up:
      return "node_up";
    case event_kind::node_down:
      return "node_down";
    case event_kind::node_guarded:
      return "node_guarded";
    case event_kind::node_replaced:
      return "node_replaced";
    case event_kind::granted:
      return "granted";
    case event_kind::waiting:
      return "waiting";
    case event_kind::renewal_failed:
      return "renewal_failed";
    case event_kind::expiring:
      return "expiring";
    case event_kind::lost:
      return "lost";
    case event_kind::released:
      return "released";
  }
  return "unknown";
}

bool event::is_warning() const noexcept {
  if (kind == event_kind::node_up) return !node.warnings.empty();
  if (kind == event_kind::waiting) return !why || !detail::is_standby(*why);
  return kind != event_kind::granted && kind != event_kind::released;
}

std::string event::message() const {
  if (resources.empty()) return about_node(kind, node);
  std::string text;
  for (const std::string& resource : resources) {
    if (!text.empty()) text += ", ";
    detail::append_printable(text, resource);
  }
  text += ": " + about_lease(*this);
  if (!why) return text;
  const std::string cause = kind == event_kind::lost ? detail::cause_text(*why) : why->message();
  return cause.empty() ? text : text + ": " + cause;
}

}  // namespace redlock
