// The asking and the counting.

#include "io/survey.h"

#include <algorithm>
#include <map>

#include "io/driver.h"
#include "io/holders.h"

namespace redlock::io {

survey::survey(driver& d, std::string_view key, callback then)
    : driver_(d), then_(std::move(then)) {
  append_inspect(question_.bytes, key);
  append_inspect_holders(second_question_.bytes, key);
}

survey::~survey() {
  core::check(pending_ == 0);
  driver_.loop().timers().clear(*this);
}

void survey::start(core::time_point now) noexcept {
  const core::reach reach = driver_.reach();
  const std::size_t count = driver_.config().nodes.size();
  found_.quorum = driver_.config().quorum;
  found_.nodes.resize(count);
  for (core::node_id n = 0; n < count; ++n) {
    node& at = driver_.node_at(n);
    found_.nodes[n].node = at.name();
    if (at.is_up() || at.is_fresh()) {
      // What nobody answers in time has timed out, unless it is heard of otherwise.
      found_.nodes[n].answer = answer::timed_out;
      at.enqueue_inspect(*this, {.node = n});
      ++pending_;
    } else {
      found_.nodes[n].answer = driver_.table().absence(n);
      found_.nodes[n].text = at.last_error();
    }
  }
  const auto contact =
      reach.fresh.empty() ? core::nanoseconds{0} : driver_.config().connect_timeout;
  driver_.loop().timers().set(*this, now + contact + driver_.config().node_timeout);
  if (pending_ == 0) end();
}

void survey::on_settled(const core::command& c, const node_reply& r,
                        core::time_point now) noexcept {
  --pending_;
  if (!ended_ && c.round == 0 && r.is_other_type && driver_.node_at(c.node).is_up()) {
    driver_.node_at(c.node).enqueue_inspect(*this, {.node = c.node, .round = 1});
    ++pending_;
  } else if (!ended_) {
    read(c.node, r, now);
    if (r.answer == answer::unsent && !driver_.node_at(c.node).is_up()) {
      found_.nodes[c.node].answer = driver_.table().absence(c.node);
    }
    if (pending_ == 0) end();
  }
  if (is_finished()) driver_.retire(*this);
}

void survey::read(core::node_id n, const node_reply& r, core::time_point now) {
  node_lock_status& h = found_.nodes[n];
  h.answer = r.answer;
  if (r.holders != nullptr) {
    const core::nanoseconds node_time = driver_.shown_by(n, now);
    auto all = read_holders(*r.holders, std::chrono::floor<core::milliseconds>(node_time));
    if (!all || all->empty()) {
      h.answer = all ? answer::absent : answer::foreign;
      if (!all) h.text = "a key of another type";
      return;
    }
    h.holders = *std::move(all);
  } else if (r.answer == answer::yes) {
    h.holders = {{.token = std::string(r.text), .ttl = r.key_left}};
  } else {
    h.text = r.text;
    return;
  }
  h.token = h.holders.front().token;
  h.ttl = h.holders.front().ttl;
}

void survey::on_time(core::time_point /*now*/) noexcept { end(); }

void survey::close() noexcept {
  if (ended_) return;
  ended_ = true;
  then_(errc::shut_down);
  if (is_finished()) driver_.retire(*this);
}

void survey::end() noexcept {
  if (ended_) return;
  ended_ = true;
  for (core::node_id n = 0; n < found_.nodes.size(); ++n) {
    if (found_.nodes[n].answer != answer::timed_out) continue;
    found_.nodes[n].text = driver_.node_at(n).why_timed_out(driver_.config().node_timeout);
  }
  count();
  then_(std::move(found_));
  if (is_finished()) driver_.retire(*this);
}

void survey::count() {
  std::size_t silent = 0;
  std::map<std::string, std::vector<lock_holder>> by_token;
  for (const node_lock_status& h : found_.nodes) {
    const bool is_silent =
        h.answer != answer::yes && h.answer != answer::absent && h.answer != answer::foreign;
    silent += is_silent ? 1 : 0;
    for (const lock_holder& one : h.holders) by_token[one.token].push_back(one);
  }
  for (auto& [token, on] : by_token) {
    found_.votes = std::max(found_.votes, on.size());
    if (on.size() < found_.quorum) continue;
    // For as long as a quorum has it.
    std::ranges::sort(on, std::ranges::greater{}, &lock_holder::ttl);
    found_.holders.push_back(on[found_.quorum - 1]);
  }
  std::ranges::sort(found_.holders, std::ranges::greater{}, &lock_holder::ttl);
  const bool held = !found_.holders.empty();
  if (held) found_.token = found_.holders.front().token;
  found_.known = held || found_.votes + silent < found_.quorum;
}

}  // namespace redlock::io
