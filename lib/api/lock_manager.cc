// The lock_manager: checks what it is asked for and hands it to the driver.

#include "redlock/lock_manager.h"

#include "api/config/validate.h"
#include "api/lease/lease_state.h"
#include "api/runtime/call.h"
#include "api/runtime/runtime.h"
#include "api/token_calls.h"

namespace redlock {
namespace {

using detail::lease_state;
using detail::make_operation;
using detail::runtime;
using detail::waiter;

// The options of a call that may begin when the text they were given is gone.
class kept_options {
 public:
  explicit kept_options(const lock_options& o) : all_(o), owner_(o.owner) {}
  [[nodiscard]] lock_options get() const {
    lock_options o = all_;
    o.owner = owner_;
    return o;
  }

 private:
  lock_options all_;
  std::string owner_;
};

void acquire_checked(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                     const lock_options& o, waiter<lease> w,
                     core::lock_mode mode = core::lock_mode::exclusive) {
  auto config = detail::config_of(rt->options(), o, mode, rt->driver().config().limits);
  if (!config) return lease_state::refuse(*rt, w, config.error());
  if (o.stop.stop_requested()) return lease_state::refuse(*rt, w, errc::cancelled);
  const auto state = std::make_shared<lease_state>(rt, std::move(resources));
  if (w.how != detail::delivery::executor) config->wait = state->limit_wait(config->wait);
  state->acquire(*config, {.owner_name = std::string(o.owner)}, o.stop, w);
}

void acquire_one(const std::shared_ptr<runtime>& rt, std::string resource, const lock_options& o,
                 core::lock_mode mode, waiter<lease> w) {
  if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
    return lease_state::refuse(*rt, w, ok.error());
  }
  std::vector<std::string> resources;
  resources.push_back(std::move(resource));
  acquire_checked(rt, std::move(resources), o, w, mode);
}

void acquire_several(const std::shared_ptr<runtime>& rt, std::vector<std::string> resources,
                     const lock_options& o, waiter<lease> w) {
  auto in_order = detail::order_resources(rt->options().key_prefix, std::move(resources));
  if (!in_order) return lease_state::refuse(*rt, w, in_order.error());
  if (in_order->size() > 1 && (!o.owner.empty() || o.permits != 0)) {
    const char* const why = o.permits != 0 ? "lock_options::permits is for one resource"
                                           : "lock_options::owner is for one resource";
    return lease_state::refuse(*rt, w, {errc::invalid_argument, why});
  }
  acquire_checked(rt, *std::move(in_order), o, w);
}

void inspect_lock(const std::shared_ptr<runtime>& rt, const std::string& resource,
                  waiter<lock_status> w) {
  if (auto ok = detail::check_resource(rt->options().key_prefix, resource); !ok) {
    return rt->deliver(w, result<lock_status>(ok.error()));
  }
  const bool taken = rt->post(w, [rt, key = rt->options().key_prefix + resource, w] {
    if (rt->driver().is_closing()) {
      return rt->deliver(w, result<lock_status>(errc::shut_down));
    }
    rt->driver().inspect(key,
                         [raw = rt.get(), w](auto found) { raw->deliver(w, std::move(found)); });
  });
  if (!taken) rt->deliver(w, result<lock_status>(errc::shut_down));
}

}  // namespace

lock_manager::lock_manager(options o) : runtime_(detail::start_runtime(std::move(o))) {}

lock_manager::~lock_manager() {
  if (runtime_->in_child()) {
    // Left alone on purpose: its threads are not here, its sockets are the parent's.
    static_cast<void>(new (std::nothrow) std::shared_ptr<runtime>(std::move(runtime_)));
    return;
  }
  runtime_->stop();
}

result<lease> lock_manager::acquire(std::string_view resource, const lock_options& o) {
  return acquire_async(resource, o).get();
}

operation<lease> lock_manager::acquire_async(std::string_view resource, const lock_options& o) {
  // Arguments are copied: an operation may start long after the call that made it.
  return make_operation<lease>(runtime_, [rt = runtime_, resource = std::string(resource),
                                          o = kept_options(o)](waiter<lease> w) {
    acquire_one(rt, resource, o.get(), core::lock_mode::exclusive, w);
  });
}

result<lease> lock_manager::acquire_shared(std::string_view resource, const lock_options& o) {
  return acquire_shared_async(resource, o).get();
}

operation<lease> lock_manager::acquire_shared_async(std::string_view resource,
                                                    const lock_options& o) {
  return make_operation<lease>(runtime_, [rt = runtime_, resource = std::string(resource),
                                          o = kept_options(o)](waiter<lease> w) {
    acquire_one(rt, resource, o.get(), core::lock_mode::shared, w);
  });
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
                 o = kept_options(o)](waiter<lease> w) { acquire_several(rt, all, o.get(), w); });
}

result<lease> lock_manager::adopt(std::string_view resource, std::string_view token,
                                  const lock_options& o) {
  return adopt_async(resource, token, o).get();
}

operation<lease> lock_manager::adopt_async(std::string_view resource, std::string_view token,
                                           const lock_options& o) {
  return make_operation<lease>(
      runtime_, [rt = runtime_, resource = std::string(resource), token = std::string(token),
                 o](waiter<lease> w) { detail::adopt_token(rt, resource, token, o, w); });
}

result<void> lock_manager::release(std::string_view resource, std::string_view token) {
  return release_async(resource, token).get();
}

operation<void> lock_manager::release_async(std::string_view resource, std::string_view token) {
  return make_operation<void>(
      runtime_, [rt = runtime_, resource = std::string(resource), token = std::string(token)](
                    waiter<void> w) { detail::release_token(rt, resource, token, w); });
}

result<lock_status> lock_manager::inspect(std::string_view resource) {
  return inspect_async(resource).get();
}

operation<lock_status> lock_manager::inspect_async(std::string_view resource) {
  return make_operation<lock_status>(
      runtime_, [rt = runtime_, resource = std::string(resource)](waiter<lock_status> w) {
        inspect_lock(rt, resource, w);
      });
}

std::vector<node_status> lock_manager::nodes() const {
  if (runtime_->in_child()) return {};
  return runtime_->driver().status().nodes();
}

metrics lock_manager::metrics() const {
  if (runtime_->in_child()) return {};
  return runtime_->driver().status().metrics();
}

bool lock_manager::is_called_on_its_loop() const noexcept { return runtime_->is_loop_thread(); }

operation<void> lock_manager::close() {
  return make_operation<void>(runtime_, [rt = runtime_](waiter<void> w) { rt->close(w); });
}

}  // namespace redlock
