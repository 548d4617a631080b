#include "client/topology/sentinel_search.h"

#include <algorithm>

namespace redlock::client {

membership sentinel_search::on_report(const witness_link& from,
                                      const protocol::topology_report& report) {
  if (!protocol::lists_few_sentinels(entry_)) return membership::member;
  const core::witness_reply& reply = report.reply;
  if (!reply.is_listed) {
    if (members_.is_listed(reply.from)) return membership::duplicate;
    if (is_probing()) directory_.raise_group_size(reply.group_size);
    return members_.is_peer(reply.from) ? membership::member : membership::unknown;
  }
  reported_[from.address() == server_address{entry_.host, entry_.port} ? 0 : 1] = report.sentinels;
  if (!report.peers) return membership::member;
  if (!members_.has_heard_from(from.address())) {
    members_.on_hosts(from.address(), from.hosts());
    is_probing_ = true;
  }
  members_.on_peers(from.address(), reply.from, *report.peers, directory_.group_size());
  return membership::member;
}

void sentinel_search::refresh_names(core::time_point now) {
  if (!needs_peers() || lookups_ > 0 || now < next_lookup_) return;
  next_lookup_ = now + guard_config_.witness_window;
  resolve({entry_.host, entry_.port});
  for (const server_address& at : entry_.more_addresses) resolve(at);
}

void sentinel_search::resolve(const server_address& name) {
  platform::route_request request{.to = {}};
  request.to.host = name.host;
  request.to.port = name.port;
  ++lookups_;
  event_loop_.resolve(std::move(request), [this, name](platform::route found) {
    --lookups_;
    if (found.error.empty()) members_.on_hosts(name, std::move(found.hosts));
  });
}

std::vector<server_address> sentinel_search::addresses() const {
  return is_probing_ || needs_peers() ? members_.candidates() : std::vector<server_address>();
}

std::string sentinel_search::why_no_majority() const {
  if (!needs_peers() || directory_.listed_replies() < listed()) return {};
  std::string text = "no majority of the group's " + std::to_string(directory_.group_size()) +
                     " Sentinels names it";
  const std::size_t down = members_.peers_down();
  if (down > 0) text += " (" + std::to_string(down) + " flagged down)";
  return text;
}

std::optional<node_warning> sentinel_search::warning() const {
  const std::size_t size = std::ranges::max(reported_);
  if (size <= listed() || needs_peers()) return {};
  const char* const reason = !protocol::may_hide_sentinels(entry_)
                                 ? "the URI has only numeric or loopback addresses"
                             : !guard_config_.restarts ? "the restart guard is off"
                                                       : "SENTINEL SENTINELS is denied";
  return node_warning{
      "unlisted_sentinels",
      "only " + std::to_string(listed()) + " of the group's " + std::to_string(size) +
          " Sentinels can be asked, because " + reason +
          "; clients that ask different ones can both hold a lock: " + members_.advice()};
}

}  // namespace redlock::client
