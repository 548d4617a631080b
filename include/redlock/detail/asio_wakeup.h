// asio_wakeup: lets another thread reach an execution context that does no locking, and so cannot
// be posted to. For asio_adapter.h.

#ifndef REDLOCK_DETAIL_ASIO_WAKEUP_H
#define REDLOCK_DETAIL_ASIO_WAKEUP_H

#include <memory>
#include <utility>

#include "redlock/detail/descriptor_latch.h"
#include "redlock/detail/pending_handlers.h"

namespace redlock::detail {

// Thread safety: signal() from any thread; all else, including destruction, on the context's.
template <class Asio>
class asio_wakeup {
 public:
  using context = typename Asio::execution_context;

  explicit asio_wakeup(context& owner) : descriptor_(reactor_executor{&owner}) {}

  // Has the context post the handler's ticket after signal(). Returns false if the system gives no
  // descriptor.
  [[nodiscard]] bool open(std::shared_ptr<pending_handler> handler) {
    const int fd = latch_.open();
    if (fd < 0) return false;
    descriptor_.assign(fd);
    descriptor_.async_wait(descriptor::wait_read, [to = std::move(handler)](const auto& error) {
      if (!error) to->post_ticket();
    });
    return true;
  }

  void signal() const noexcept { latch_.set(); }

 private:
  // Names the context, whose type is unknown here, and runs the reactor's completion in place.
  struct reactor_executor {
    context* owner;
    [[nodiscard]] context& query(typename Asio::context_property /*unused*/) const noexcept {
      return *owner;
    }
    // Asio 1.36 demands it for waits that end at once. This one always goes through the reactor.
    [[nodiscard]] reactor_executor require(typename Asio::never_blocking /*unused*/) const {
      return *this;
    }
    template <class F>
    void execute(F f) const {
      f();
    }
    bool operator==(const reactor_executor&) const noexcept = default;
  };
  using descriptor = typename Asio::template descriptor<reactor_executor>;

  descriptor_latch latch_;
  descriptor descriptor_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_ASIO_WAKEUP_H
