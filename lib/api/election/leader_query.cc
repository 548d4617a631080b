#include "api/election/leader_query.h"

#include <functional>
#include <utility>
#include <vector>

#include "core/safety/ballot.h"

namespace redlock::detail {
namespace {

// An undecided query is made up to this many times. With a node down, a query that crosses a
// takeover is undecided although a quorum answers.
constexpr int undecided_max = 3;

std::vector<node_answer> failed_nodes(const lock_status& status) {
  std::vector<node_answer> failed;
  for (const node_lock_status& n : status.nodes) {
    if (core::vote_of(n.answer) == core::vote::fault)
      failed.push_back({n.node, n.answer, n.text, {}, n.cause});
  }
  return failed;
}

leader_info leader_in(const lock_status& status) {
  if (!status.held()) return {};
  return {.value = std::string(status.holder()), .term = status.last_fence, .token = status.token};
}

// True if the leader has changed. A term that can no longer be read does not count as a change.
bool is_news(const leader_info& now, const leader_info& known) {
  return now.token != known.token || (now.term && now.term != known.term);
}

// Lives on the loop thread, owned by its inspection.
class leader_query final : public std::enable_shared_from_this<leader_query> {
 public:
  leader_query(std::shared_ptr<runtime> rt, leader_question question, recipient<leader_info> w)
      : runtime_(std::move(rt)), question_(std::move(question)), recipient_(w) {}

  void start(std::stop_token abandoned) {
    if (question_.stop.stop_requested() || abandoned.stop_requested()) return end(errc::cancelled);
    const nanoseconds limit = runtime_->longest_wait();
    if (recipient_.how != delivery::executor && limit != wait_forever)
      ends_at_ = runtime_->now() + limit;
    cancel_on(question_.stop, on_stop_);
    cancel_on(std::move(abandoned), on_abandon_);
    ask({});
  }

 private:
  using stop_hook = std::optional<std::stop_callback<std::function<void()>>>;

  // The hook only posts, since the stop may be requested on any thread.
  void cancel_on(std::stop_token stop, stop_hook& hook) {
    hook.emplace(std::move(stop), [rt = runtime_.get(), weak = weak_from_this()] {
      rt->driver().loop().post([weak] {
        if (const auto self = weak.lock()) self->end(errc::cancelled);
      });
    });
  }

  void ask(nanoseconds delay) {
    if (runtime_->driver().is_closing()) return end(errc::shut_down);
    const std::uint64_t number = ++asked_;
    client::inspection* const made = runtime_->driver().inspect(
        question_.key, client::inspection::scope::holders,
        [self = shared_from_this()](const auto& r) { self->on_status(r); }, delay);
    if (number == asked_ && made != nullptr) inspection_ = made;
  }

  void on_status(const result<lock_status>& status) {
    inspection_ = nullptr;
    if (recipient_.target == nullptr) return;
    if (!status) return end(status.error());
    if (status->known) {
      leader_info found = leader_in(*status);
      if (!question_.known || is_news(found, *question_.known)) return end(std::move(found));
    }
    if (question_.known) {
      if (runtime_->now() >= ends_at_) return end(failure(errc::would_deadlock, wait_limit_text));
      return ask(question_.poll_interval);
    }
    std::vector<node_answer> failed = failed_nodes(*status);
    if (asked_ < undecided_max && status->nodes.size() - failed.size() >= status->quorum) {
      return ask({});
    }
    end(failure(errc::no_quorum, votes{}, std::move(failed)));
  }

  void end(result<leader_info> r) {
    const recipient<leader_info> w = std::exchange(recipient_, {});
    if (w.target == nullptr) return;
    on_stop_.reset();
    on_abandon_.reset();
    if (inspection_ != nullptr) inspection_->close();
    runtime_->deliver(w, std::move(r));
  }

  const std::shared_ptr<runtime> runtime_;
  const leader_question question_;
  recipient<leader_info> recipient_;  // empty once it has its result
  clock::time_point ends_at_ = platform::never;
  client::inspection* inspection_ = nullptr;  // the one under way
  std::uint64_t asked_ = 0;
  stop_hook on_stop_, on_abandon_;
};

}  // namespace

void query_leader(const std::shared_ptr<runtime>& rt, leader_question question,
                  recipient<leader_info> w) {
  const bool taken =
      rt->post(w, [query = std::make_shared<leader_query>(rt, std::move(question), w),
                   abandoned = abandonment_of(*w.target)] { query->start(abandoned); });
  if (!taken) rt->deliver(w, errc::shut_down);
}

}  // namespace redlock::detail
