// call: starts an operation by calling a function, and lets its caller block on the runtime.

#ifndef REDLOCK_LIB_API_RUNTIME_CALL_H
#define REDLOCK_LIB_API_RUNTIME_CALL_H

#include <memory>
#include <utility>

#include "api/runtime/runtime.h"
#include "redlock/operation.h"

namespace redlock::detail {

// In a forked child, the operation touches nothing of the parent's, and fails with `in_child`.
template <class T, class F>
class call final : public starter<T> {
 public:
  call(std::shared_ptr<runtime> rt, F begin, errc in_child)
      : runtime_(std::move(rt)), begin_(std::move(begin)), in_child_(in_child) {}

  void start(completion<T>& target, delivery how) noexcept override {
    if (runtime_->in_child()) {
      deliver_without_runtime<T>(
          target, how, failure(in_child_, "made before fork(): make a new one in the child"));
    } else {
      runtime_->begin_call();
      const bool is_external = how == delivery::direct && runtime_->virtual_time() != nullptr;
      begin_(recipient<T>{&target, how, is_external});
      if (is_external) runtime_->virtual_time()->count_external_waits(1);
    }
  }
  void wait(blocked<T>& target) noexcept override {
    if (!runtime_->in_child()) runtime_->help([&target] { return has_completed(target); });
    await_completion(target);
  }
  [[nodiscard]] bool would_deadlock() const noexcept override { return runtime_->is_loop_thread(); }

 private:
  const std::shared_ptr<runtime> runtime_;
  F begin_;
  const errc in_child_;
};

// begin(recipient<T>) is called at most once, and must lead to one runtime::deliver().
template <class T, class F>
operation<T> make_operation(const std::shared_ptr<runtime>& rt, F begin,
                            errc in_child = errc::shut_down) {
  return operation<T>(std::make_unique<call<T, F>>(rt, std::move(begin), in_child));
}

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_RUNTIME_CALL_H
