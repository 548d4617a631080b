// The lease handle: forwards every call to the state it shares with its session.

#include "redlock/lease.h"

#include <algorithm>
#include <utility>

#include "api/lease/lease_state.h"
#include "api/runtime/call.h"
#include "client/option_name.h"

namespace redlock {
namespace {

// An operation that fails at once: the lease is empty, or belongs to the parent process.
class failed_call final : public detail::starter<void> {
 public:
  explicit failed_call(errc why) noexcept : why_(why) {}
  void start(detail::completion<void>& target, detail::delivery how) noexcept override {
    detail::deliver_without_runtime(target, how, why_);
  }

 private:
  errc why_;
};

template <class... Arguments>
operation<void> call(const std::shared_ptr<detail::lease_state>& state, auto what,
                     Arguments... arguments) {
  if (state == nullptr) return operation<void>(std::make_unique<failed_call>(errc::not_held));
  if (state->in_child()) return operation<void>(std::make_unique<failed_call>(errc::lost));
  return detail::make_operation<void>(
      state->rt(),
      [state, what, arguments...](detail::recipient<void> w) {
        (state.get()->*what)(arguments..., w);
      },
      errc::lost);
}

// Takes the state by value, since a stop callback may destroy the handle that it came from.
void drop(std::shared_ptr<detail::lease_state> state) noexcept {
  if (state == nullptr) return;
  if (state->in_child()) {
    // In a forked child the state is leaked on purpose, since its threads and sockets belong to the
    // parent (H3).
    static_cast<void>(new (std::nothrow) std::shared_ptr<detail::lease_state>(std::move(state)));
    return;
  }
  state->abandon();
}

}  // namespace

lease::lease() noexcept = default;
lease::lease(std::shared_ptr<detail::lease_state> state) noexcept : state_(std::move(state)) {}
lease::lease(lease&& other) noexcept : state_(std::move(other.state_)) {}

lease& lease::operator=(lease&& other) noexcept {
  if (this != &other) drop(std::exchange(state_, std::move(other.state_)));
  return *this;
}

lease::~lease() { drop(std::move(state_)); }

bool lease::held() const volatile& noexcept {
  return const_cast<const lease&>(*this).expires_at() != clock::time_point{};
}

clock::time_point lease::expires_at() const noexcept {
  return state_ != nullptr ? state_->valid_until() : clock::time_point{};
}

clock::duration lease::remaining() const noexcept {
  if (state_ == nullptr) return {};
  return std::max(expires_at() - state_->rt()->now(), clock::duration{0});
}

std::stop_token lease::stop_token() const noexcept {
  return state_ != nullptr ? state_->stop_token() : std::stop_token{};
}

std::optional<failure> lease::why() const {
  if (state_ == nullptr) return redlock::failure(errc::not_held);
  return state_->why();
}

std::string_view lease::resource() const noexcept {
  return state_ != nullptr ? std::string_view(state_->resources().front()) : std::string_view{};
}

std::span<const std::string> lease::resources() const noexcept {
  return state_ != nullptr ? state_->resources() : std::span<const std::string>{};
}

std::string_view lease::token() const noexcept {
  return state_ != nullptr ? std::string_view(state_->token()) : std::string_view{};
}

bool lease::has_fence() const noexcept { return state_ != nullptr && state_->fence() != 0; }

std::uint64_t lease::fence() const {
  if (state_ == nullptr) return 0;
  if (!has_fence()) {
    throw lock_error({errc::invalid_argument, "the lease has no fence: acquire it with " +
                                                  detail::lock_option("fenced").text()});
  }
  return state_->fence();
}

bool lease::has_failed() const noexcept { return state_ != nullptr && state_->has_failed(); }
failure& lease::kept_failure() const noexcept { return state_->kept_failure(); }

std::size_t lease::nodes_held() const noexcept { return held() ? state_->nodes_held() : 0; }

result<void> lease::renew() { return renew_async().get(); }
operation<void> lease::renew_async() { return call(state_, &detail::lease_state::renew); }

result<void> lease::renew(clock::duration ttl) { return renew_async(ttl).get(); }
operation<void> lease::renew_async(clock::duration ttl) {
  return call(state_, &detail::lease_state::renew_for, ttl);
}

operation<void> lease::stopped_async() const {
  return call(state_, &detail::lease_state::await_stop);
}

result<void> lease::release() { return release_async().get(); }
result<std::string> lease::detach() {
  const auto state = state_;  // a stop callback may destroy this lease
  return state != nullptr ? state->detach() : errc::not_held;
}
operation<void> lease::release_async() { return call(state_, &detail::lease_state::release); }

result<void> lease::release_after(clock::duration delay) {
  return release_after_async(delay).get();
}
operation<void> lease::release_after_async(clock::duration delay) {
  return call(state_, &detail::lease_state::release_after, delay);
}

}  // namespace redlock
