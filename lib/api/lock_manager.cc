// The lock_manager: validates each call, and posts it to the driver.

#include "redlock/lock_manager.h"

#include <algorithm>
#include <utility>

#include "api/config/bounds.h"
#include "api/config/settings.h"
#include "api/config/validate.h"
#include "api/lease/lease_state.h"
#include "api/runtime/call.h"
#include "api/runtime/runtime.h"
#include "api/tool_access.h"
#include "client/option_name.h"
#include "protocol/reader.h"
#include "protocol/stored_format.h"

namespace redlock {
namespace {

using detail::lease_state;
using detail::make_operation;
using detail::recipient;
using detail::runtime;

// Observes a release by token. It holds no lease, and only reports the outcome.
class token_release_observer final : public client::lock_observer {
 public:
  token_release_observer(std::shared_ptr<runtime> rt, recipient<void> w) noexcept
      : runtime_(std::move(rt)), recipient_(w) {}

 private:
  void on_acquired(const client::grant&) noexcept override {}
  void on_gave_up(failure why) noexcept override { end(std::move(why)); }
  bool is_held() const noexcept override { return false; }
  bool on_renewed(core::time_point, renewed) noexcept override { return false; }
  void on_renew_failed(failure) noexcept override {}
  void on_nodes_held(std::size_t) noexcept override {}
  void on_expiring() noexcept override {}
  void on_lost(failure) noexcept override {}
  bool on_closing() noexcept override { return true; }
  void on_destroyed() noexcept override { end(errc::shut_down); }

  void on_released(client::release_outcome how,
                   const std::function<failure()>& votes) noexcept override {
    failure why = votes();
    const auto nodes = why.nodes();
    const bool had_it = std::ranges::count(nodes, answer::yes, &node_answer::answer) != 0;
    if (!how.is_confirmed) {
      end(std::move(why));
    } else if (had_it) {
      end({});
    } else {
      end(failure(errc::lost, {}, {nodes.begin(), nodes.end()}));
    }
  }

  void end(result<void> r) {
    if (recipient_.target != nullptr)
      runtime_->deliver(std::exchange(recipient_, {}), std::move(r));
  }

  const std::shared_ptr<runtime> runtime_;
  recipient<void> recipient_;  // empty once it has its result
};

// Starts an acquire, or an adoption if `from` names a token. REQUIRES: the resources are valid.
void start_lease(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                 const lock_options& o, core::lock_mode mode, recipient<lease> w,
                 lease_state::origin from = {}) {
  auto config = detail::config_of(rt->options(), o, mode, rt->driver().config().limits);
  if (!config) return lease_state::refuse(*rt, w, config.error());
  if (!o.owner.empty()) from.owner_name = o.owner;
  if (!o.label.empty() && from.attempt == 0) from.label = o.label;
  from.give_up_after = o.give_up_after;
  lease_state::begin(rt, std::move(resources), *config, std::move(from), o.stop, w);
}

operation<lease> acquire_one(const std::shared_ptr<runtime>& rt, std::string_view resource,
                             const lock_options& o, core::lock_mode mode) {
  return make_operation<lease>(
      rt, [rt, resource = std::string(resource), o, mode](recipient<lease> w) {
        if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
          return lease_state::refuse(*rt, w, ok.error());
        }
        start_lease(rt, std::vector(1, resource), o, mode, w);
      });
}

void acquire_several(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                     const lock_options& o, recipient<lease> w) {
  auto in_order = detail::order_resources(rt->options().key_prefix, std::move(resources));
  if (!in_order) return lease_state::refuse(*rt, w, in_order.error());
  if (in_order->size() > 1 && (!o.owner.empty() || o.permits != 0)) {
    const std::string why = detail::lock_option(o.permits != 0 ? "permits" : "owner").text() +
                            " is for one resource, but " + std::to_string(in_order->size()) +
                            " were given";
    return lease_state::refuse(*rt, w, {errc::invalid_argument, why});
  }
  start_lease(rt, *std::move(in_order), o, core::lock_mode::exclusive, w);
}

void adopt_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                 const std::string& token, const lock_options& o, recipient<lease> w) {
  if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
    return lease_state::refuse(*rt, w, ok.error());
  }
  const auto reject = [&](const std::string& why) {
    lease_state::refuse(*rt, w, {errc::invalid_argument, why});
  };
  const auto parts = protocol::parse_token(token);
  if (!parts) {
    return reject(
        "the token must be one that a lease has given (32 hexadecimal digits, then "
        ".ATTEMPT@CLIENT), but has another form");
  }
  if (o.fenced) {
    return reject("an adopted lease has no fence: pass the detached lease's fence along yourself");
  }
  if (!o.owner.empty()) {
    return reject(detail::lock_option("owner").text() + " must be empty for adopt(), but is set");
  }
  if (o.permits != 0) {
    return reject(detail::lock_option("permits").text() + " must be 0 for adopt(), but is " +
                  std::to_string(o.permits));
  }
  start_lease(rt, {resource}, o, core::lock_mode::exclusive, w,
              {parts->base, parts->attempt, std::string(parts->client_name)});
}

// Calls f(driver, key) on the loop, or fails `w` if the manager is closed.
template <class T, class F>
void post_for_key(const std::shared_ptr<runtime>& rt, const std::string& resource, recipient<T> w,
                  F f) {
  const bool taken =
      rt->post(w, [rt, key = rt->options().key_prefix + resource, w, f = std::move(f)] {
        if (rt->driver().is_closing()) return rt->deliver(w, errc::shut_down);
        f(rt->driver(), key);
      });
  if (!taken) rt->deliver(w, errc::shut_down);
}

void release_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                   const std::string& token, recipient<void> w) {
  if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
    return rt->deliver(w, ok.error());
  }
  if (auto ok = detail::check_length("the token", token, 1, token_bytes_max); !ok) {
    return rt->deliver(w, ok.error());
  }
  post_for_key(rt, resource, w, [rt, token, w](client::driver& driver, const std::string& key) {
    client::lock_session* session = driver.sessions().open(
        detail::release_config_of(rt->options(), driver.config().limits), driver.loop().draw_base(),
        key, token, std::make_shared<token_release_observer>(rt, w));
    if (session == nullptr) return rt->deliver(w, client::session_table::too_many());
    session->release_by_token(rt->now());
  });
}

void inspect_lock(const std::shared_ptr<runtime>& rt, const std::string& resource,
                  recipient<lock_status> w) {
  if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
    return rt->deliver(w, ok.error());
  }
  post_for_key(rt, resource, w,
               [raw = rt.get(), w](client::driver& driver, const std::string& key) {
                 driver.inspect(key, client::inspection::scope::with_waiters,
                                [raw, w](auto found) { raw->deliver(w, std::move(found)); });
               });
}

}  // namespace

lock_manager::lock_manager(options o)
    : runtime_(detail::start_runtime(std::move(o), __builtin_return_address(0))) {}

lock_manager::~lock_manager() {
  if (runtime_->in_child()) {
    // In a forked child the runtime is leaked on purpose, since its threads and sockets belong to
    // the parent (H3).
    static_cast<void>(new (std::nothrow) std::shared_ptr<runtime>(std::move(runtime_)));
    return;
  }
  runtime_->stop();
}

result<lease> lock_manager::acquire(std::string_view resource, const lock_options& o) {
  return acquire_async(resource, o).get();
}

operation<lease> lock_manager::acquire_async(std::string_view resource, const lock_options& o) {
  return acquire_one(runtime_, resource, o, core::lock_mode::exclusive);
}

result<lease> lock_manager::acquire_shared(std::string_view resource, const lock_options& o) {
  return acquire_shared_async(resource, o).get();
}

operation<lease> lock_manager::acquire_shared_async(std::string_view resource,
                                                    const lock_options& o) {
  return acquire_one(runtime_, resource, o, core::lock_mode::shared);
}

result<lease> lock_manager::acquire(std::initializer_list<std::string_view> resources,
                                    const lock_options& o) {
  return acquire_async(resources, o).get();
}

result<lease> lock_manager::acquire(std::span<const std::string> resources, const lock_options& o) {
  return acquire_async(resources, o).get();
}

operation<lease> lock_manager::acquire_async(std::initializer_list<std::string_view> resources,
                                             const lock_options& o) {
  return acquire_async(std::vector<std::string>(resources.begin(), resources.end()), o);
}

operation<lease> lock_manager::acquire_async(std::span<const std::string> resources,
                                             const lock_options& o) {
  return make_operation<lease>(
      runtime_, [rt = runtime_, all = std::vector(resources.begin(), resources.end()),
                 o](recipient<lease> w) { acquire_several(rt, all, o, w); });
}

result<lease> lock_manager::adopt(std::string_view resource, std::string_view token,
                                  const lock_options& o) {
  return adopt_async(resource, token, o).get();
}

operation<lease> lock_manager::adopt_async(std::string_view resource, std::string_view token,
                                           const lock_options& o) {
  return make_operation<lease>(
      runtime_, [rt = runtime_, resource = std::string(resource), token = std::string(token),
                 o](recipient<lease> w) { adopt_token(rt, resource, token, o, w); });
}

result<void> lock_manager::release(std::string_view resource, std::string_view token) {
  return release_async(resource, token).get();
}

operation<void> lock_manager::release_async(std::string_view resource, std::string_view token) {
  return make_operation<void>(
      runtime_, [rt = runtime_, resource = std::string(resource), token = std::string(token)](
                    recipient<void> w) { release_token(rt, resource, token, w); });
}

result<lock_status> lock_manager::inspect(std::string_view resource) {
  return inspect_async(resource).get();
}

operation<lock_status> lock_manager::inspect_async(std::string_view resource) {
  return make_operation<lock_status>(
      runtime_, [rt = runtime_, resource = std::string(resource)](recipient<lock_status> w) {
        inspect_lock(rt, resource, w);
      });
}

std::vector<node_status> lock_manager::nodes() const {
  if (runtime_->in_child()) return {};
  return runtime_->driver().status().nodes();
}

metrics lock_manager::metrics() const {
  if (runtime_->in_child()) return {};
  const client::status_cache& others = runtime_->driver().status();
  return runtime_->inventory().metrics_with([&] { return others.metrics(); }, runtime_->now());
}

std::vector<local_lock> lock_manager::locks() const {
  if (runtime_->in_child()) return {};
  return runtime_->inventory().snapshot(runtime_->now());
}

std::vector<local_lock> lock_manager::elections() const {
  if (runtime_->in_child()) return {};
  return runtime_->inventory().snapshot(runtime_->now(), /*only_elections=*/true);
}

std::unique_ptr<lock_manager> detail::tool_access::start_observer(options o) {
  protocol::check_hiredis();
  o.read_only_setup = true;
  auto started =
      start_uv_runtime(std::move(o), __builtin_return_address(0), /*only_observes=*/true);
  return std::unique_ptr<lock_manager>(new lock_manager(tool_access{}, std::move(started)));
}

std::vector<detail::node_votes> detail::tool_access::votes_of(const lock_manager& locks) {
  return locks.runtime_->driver().status().votes();
}

bool lock_manager::is_called_on_its_loop() const noexcept { return runtime_->is_loop_thread(); }

operation<void> lock_manager::close() {
  return make_operation<void>(runtime_, [rt = runtime_](recipient<void> w) { rt->close(w); });
}

}  // namespace redlock
