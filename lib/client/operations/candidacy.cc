#include "client/operations/candidacy.h"

#include "core/safety/ballot.h"

namespace redlock::client {
namespace {

constexpr std::chrono::seconds denials_tolerated_for{60};

}  // namespace

bool candidacy::tolerates(const lane_nodes& nodes, core::time_point now) const noexcept {
  return nodes.has_worked() && now - denials_tolerated_for < denied_since_;
}

void candidacy::mask_denials(core::node_view& view, const lane_nodes& nodes, std::size_t quorum,
                             core::time_point now) noexcept {
  denied_login_ = view.denied;
  denied_attempt_ = denied_attempt_ & view.up;
  if (nodes.size() - (denied_login_ | denied_attempt_).size() >= quorum) {
    denied_since_ = core::never;
  } else if (denied_since_ == core::never) {
    denied_since_ = now;
    has_new_denial_ = nodes.has_worked();
  }
  if (tolerates(nodes, now)) view.denied = {};
}

void candidacy::mask_denials(core::reply& r, const lane_nodes& nodes,
                             core::time_point now) noexcept {
  if (r.to.what != core::verb::acquire) return;
  if (core::vote_of(r.answer) != core::vote::fault) denied_attempt_.erase(r.to.node);
  if (r.answer != answer::denied) return;
  denied_attempt_.insert(r.to.node);
  if (tolerates(nodes, now)) r.answer = answer::error;
}

std::optional<failure> candidacy::take_new_denial(const lane_nodes& nodes) {
  if (!std::exchange(has_new_denial_, false)) return {};
  std::vector<node_answer> refusing;
  for (const core::node_id n : denied_login_ | denied_attempt_) {
    refusing.push_back(nodes[n].explain(answer::denied));
  }
  return failure(errc::bad_configuration, votes{}, std::move(refusing),
                 "the campaign goes on for up to 60 s");
}

}  // namespace redlock::client
