// Checks the token, and starts.

#include "api/token_calls.h"

#include <algorithm>
#include <utility>

#include "api/config/validate.h"
#include "api/lease/lease_state.h"
#include "protocol/token.h"

namespace redlock::detail {
namespace {

// Holds nothing: only wants to hear how the release of a token went.
class released_token final : public client::lock_observer {
 public:
  released_token(std::shared_ptr<runtime> rt, waiter<void> w) noexcept
      : runtime_(std::move(rt)), waiter_(w) {}

 private:
  void on_acquired(const client::grant&) noexcept override {}
  void on_gave_up(failure why) noexcept override { end(std::move(why)); }
  bool is_held() const noexcept override { return false; }
  bool is_detached() const noexcept override { return false; }
  bool on_renewed(core::time_point, renewed) noexcept override { return false; }
  void on_renew_failed(failure) noexcept override {}
  void on_nodes_held(std::size_t) noexcept override {}
  void on_expiring() noexcept override {}
  bool on_lost(failure) noexcept override { return true; }
  bool on_closing() noexcept override { return true; }
  void on_retired() noexcept override { end(errc::shut_down); }

  void on_released(bool confirmed, const std::function<failure()>& votes) noexcept override {
    failure why = votes();
    const auto nodes = why.nodes();
    const bool had_it = std::any_of(nodes.begin(), nodes.end(),
                                    [](const node_answer& n) { return n.answer == answer::yes; });
    if (!confirmed) {
      end(std::move(why));
    } else if (had_it) {
      end({});
    } else {
      end(failure(errc::lost, {}, {nodes.begin(), nodes.end()}, "no node that answered had it"));
    }
  }

  void end(result<void> r) {
    if (std::exchange(ended_, true)) return;
    runtime_->deliver(waiter_, std::move(r));
  }

  const std::shared_ptr<runtime> runtime_;
  const waiter<void> waiter_;
  bool ended_ = false;
};

}  // namespace

void adopt_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                 const std::string& token, const lock_options& o, waiter<lease> w) {
  if (auto ok = check_resource(rt->options().key_prefix, resource); !ok) {
    return lease_state::refuse(*rt, w, ok.error());
  }
  const auto parts = protocol::parse_token(token);
  if (!parts) {
    return lease_state::refuse(
        *rt, w, {errc::invalid_argument, "the token is not one that a lease has given"});
  }
  if (o.fenced) {
    return lease_state::refuse(*rt, w,
                               {errc::invalid_argument,
                                "an adopted lease has no number: hand on that of "
                                "the lease that was detached"});
  }
  if (!o.owner.empty()) {
    return lease_state::refuse(*rt, w, {errc::invalid_argument, "an adopted lease has no owner"});
  }
  if (o.permits != 0) {
    return lease_state::refuse(
        *rt, w, {errc::invalid_argument, "a permit is neither detached nor adopted"});
  }
  const auto config =
      config_of(rt->options(), o, core::lock_mode::exclusive, rt->driver().config().limits);
  if (!config) return lease_state::refuse(*rt, w, config.error());
  if (o.stop.stop_requested()) return lease_state::refuse(*rt, w, errc::cancelled);
  std::make_shared<lease_state>(rt, std::vector{resource})
      ->acquire(*config, {parts->base, parts->attempt, token}, o.stop, w);
}

void release_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                   const std::string& token, waiter<void> w) {
  if (auto ok = check_resource(rt->options().key_prefix, resource); !ok) {
    return rt->deliver(w, result<void>(ok.error()));
  }
  if (token.empty() || token.size() > token_bytes_max) {
    return rt->deliver(w, result<void>(failure(errc::invalid_argument,
                                               "the token is empty or has more than 512 bytes")));
  }
  const std::string key = rt->options().key_prefix + resource;
  const bool taken = rt->post(w, [rt, key, token, w] {
    client::driver& driver = rt->driver();
    if (driver.is_closing()) return rt->deliver(w, result<void>(errc::shut_down));
    client::lock_session* session = driver.sessions().open(
        release_config_of(rt->options(), driver.config().limits), driver.loop().draw_base(), key,
        token, std::make_shared<released_token>(rt, w));
    if (session == nullptr) {
      return rt->deliver(w, result<void>(client::session_table::too_many()));
    }
    session->release_by_token(rt->now());
  });
  if (!taken) rt->deliver(w, result<void>(errc::shut_down));
}

}  // namespace redlock::detail
