// What a ticket tells its owner, and why.

#include "io/driver.h"
#include "io/ticket.h"

namespace redlock::io {

void ticket::tell(core::news n, core::time_point now) noexcept {
  switch (n) {
    case core::news::none:
      break;
    case core::news::acquired:
      if (watches_holds()) watch_hold(write_token(claim_.attempt()), now);
      line_.entrance.on_served(*this, terms_->mode);
      owner_->on_acquired({claim_.who(), claim_.attempt(), claim_.fence(), claim_.valid_until()});
      break;
    case core::news::gave_up:
      owner_->on_gave_up(why(closing_ ? errc::shut_down : claim_.why()));
      break;
    case core::news::renewed:
      if (!owner_->on_renewed(claim_.valid_until(), owner::renewed::as_a_whole))
        owner_saw_expiry(now);
      break;
    case core::news::renew_failed:
      owner_->on_renew_failed(why(claim_.why()));
      break;
    case core::news::expiring:
      owner_->on_expiring();
      break;
    case core::news::lost:
      if (owner_->on_lost(why(errc::lost))) stop_signalled(now);
      break;
    case core::news::released:
    case core::news::unconfirmed:
      driver_.waiters().note_others(key(), claim_.others_at());
      owner_->on_released(n == core::news::released, [this] { return why(errc::no_quorum); });
      break;
  }
}

failure ticket::why_waiting() const {
  // Before the first vote there is no reason yet but the nodes.
  return why(claim_.why() == errc::not_held ? errc::no_quorum : claim_.why());
}

// The code, and what the nodes said in the vote that decided it.
failure ticket::why(errc code) const {
  if (code == errc::held_by_other && claim_.attempt() == 0) {
    return {code, "others of this lock_manager wait for it or have it, and come first"};
  }
  const core::ballot& b = claim_.votes();
  const redlock::votes votes{.nodes = static_cast<std::uint8_t>(b.nodes()),
                             .quorum = static_cast<std::uint8_t>(b.quorum()),
                             .yes = static_cast<std::uint8_t>(b.yes().size()),
                             .refused = static_cast<std::uint8_t>(b.no().size()),
                             .faults = static_cast<std::uint8_t>(b.faults().size())};
  std::vector<node_answer> nodes;
  for (const core::node_id n : b.yes() | b.no() | b.faults()) {
    const answer a = b.said(n);
    nodes.push_back({.node = driver_.node_at(n).name(), .answer = a});
    node_answer& one = nodes.back();
    const bool absent = a == answer::unreachable || a == answer::unsent || a == answer::denied ||
                        a == answer::duplicate || a == answer::replica;
    if (a == answer::guarded) {
      const core::guard::standing vote = driver_.table().vote(n);
      one.text = to_string(vote.why);
      const std::string& lack = driver_.node_at(n).why_not_durable();
      if (vote.why == no_vote_reason::restarted && !lack.empty()) {
        one.text += "; durable=1 is disregarded because " + lack;
      }
      one.left = std::max(core::nanoseconds{0}, vote.until - clock::now());
    } else if (a == answer::timed_out) {
      one.text = driver_.node_at(n).why_timed_out(terms_->effective_timeout());
    } else if (a == answer::unsent && driver_.node_at(n).is_up()) {
      one.text = "more is asked of it than it answers in time";
    } else if (absent) {
      one.text = driver_.node_at(n).last_error();
    } else if (a != answer::yes && !said_.empty() && said_[n].answer == a) {  // not later ones
      one.text = said_[n].text;
      one.left = said_[n].key_left;
    }
  }
  std::string detail;
  if (code == errc::too_slow && !is_held()) {
    const auto took = std::chrono::ceil<core::milliseconds>(clock::now() - claim_.attempt_start());
    detail = "it took " + std::to_string(took.count()) + " ms, of a ttl of " +
             std::to_string(terms_->ttl.count()) + " ms";
  }
  if (code == errc::lost && clock::now() >= claim_.valid_until()) detail = ran_out;
  return {code, votes, std::move(nodes), std::move(detail)};
}

}  // namespace redlock::io
