// asio_handler: stores one Asio handler with its result and its outstanding work, in memory from
// its associated allocator. For asio_adapter.h.

#ifndef REDLOCK_DETAIL_ASIO_HANDLER_H
#define REDLOCK_DETAIL_ASIO_HANDLER_H

#include <memory>
#include <new>
#include <optional>
#include <stop_token>
#include <utility>

#include "redlock/detail/asio_wakeup.h"
#include "redlock/detail/pending_handlers.h"
#include "redlock/result.h"

namespace redlock::detail {

// The part that the library's thread writes to. Thread safety: inside with_storage().
template <class Asio, class T>
struct asio_outcome : pending_handler::storage {
  std::optional<result<T>> outcome;
  std::unique_ptr<asio_wakeup<Asio>> wakeup;  // null if other threads may post to the context

 protected:
  ~asio_outcome() = default;
};

// The ticket goes straight to the handler's executor if that can promise not to run it in place.
// Otherwise it goes to the I/O executor, which then dispatches the handler as a timer does.
template <class Asio, class T, class Handler, class Executor, class IoExecutor>
class asio_handler final : public asio_outcome<Asio, T> {
 public:
  static constexpr bool is_posted_directly = Asio::template can_post<Executor>;

  // REQUIRES: `tracks_io` unless is_posted_directly.
  template <class From>
  static asio_handler& make(From&& handler, const Executor& executor, const IoExecutor& io,
                            bool tracks_io) {
    allocator memory(Asio::allocator_of(handler));
    auto free = [&memory](asio_handler* p) { memory_traits::deallocate(memory, p, 1); };
    std::unique_ptr<asio_handler, decltype(free)> room(memory_traits::allocate(memory, 1), free);
    ::new (static_cast<void*>(room.get()))
        asio_handler(executor, io, tracks_io, std::forward<From>(handler));
    return *room.release();
  }

  [[nodiscard]] const Handler& handler() const noexcept { return handler_; }

  // Names the I/O executor's context, if that has work but will not get the ticket.
  void set_separate_io(std::shared_ptr<pending_handlers> io) noexcept {
    separate_io_ = std::move(io);
  }

 private:
  using handler_allocator = decltype(Asio::allocator_of(std::declval<const Handler&>()));
  using allocator =
      typename std::allocator_traits<handler_allocator>::template rebind_alloc<asio_handler>;
  using memory_traits = std::allocator_traits<allocator>;

  struct upcall {
    using allocator_type = handler_allocator;
    [[nodiscard]] allocator_type get_allocator() const noexcept {
      return Asio::allocator_of(handler);
    }
    void operator()() {
      // Checked last, since the cancellation may come while the lease is in an executor's queue.
      if (gives_back_when_dropped<T> && outcome.has_value() && cancelled.stop_requested()) {
        outcome = errc::cancelled;
      }
      std::move(handler)(std::move(outcome));
    }

    Handler handler;
    result<T> outcome;
    std::stop_token cancelled;
  };

  template <class From>
  asio_handler(const Executor& executor, const IoExecutor& io, bool tracks_io, From&& handler)
      : work_(executor), handler_(std::forward<From>(handler)) {
    if (tracks_io) io_work_.emplace(io);
  }
  ~asio_handler() = default;

  // An io_context stops when its last work ends, even before its first run(). A queued empty
  // function defers that until the context runs.
  void hand_work_to_io() {
    if constexpr (Asio::template can_post<IoExecutor>) {
      const auto io = std::exchange(separate_io_, nullptr);
      if (auto claim = io ? io->claim_placeholder() : nullptr) {
        Asio::post(io_work_->get_executor(), [held = std::move(claim)] {});
      }
    }
  }

  void post(pending_handler::ticket t) override {
    this->wakeup.reset();
    hand_work_to_io();
    const auto io_work = std::move(io_work_);
    io_work_.reset();
    if constexpr (is_posted_directly) {
      Asio::post(work_.get_executor(), std::move(t));
    } else {
      Asio::post(io_work->get_executor(), std::move(t));
    }
  }

  void call(const std::stop_token& cancelled) override {
    const auto work = std::move(work_);
    upcall f{std::move(handler_), std::move(*this->outcome), cancelled};
    free_with(f.handler);
    if constexpr (is_posted_directly) {
      f();
    } else {
      Asio::dispatch(work.get_executor(), std::move(f));
    }
  }

  void destroy() noexcept override {
    hand_work_to_io();
    const Handler last(std::move(handler_));
    free_with(last);
  }

  // The handler may own the memory, so a moved copy of it has to outlive this call.
  void free_with(const Handler& moved) noexcept {
    allocator memory(Asio::allocator_of(moved));
    this->~asio_handler();
    memory_traits::deallocate(memory, this, 1);
  }

  typename Asio::template work_guard<Executor> work_;
  std::optional<typename Asio::template work_guard<IoExecutor>> io_work_;
  std::shared_ptr<pending_handlers> separate_io_;
  Handler handler_;
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_ASIO_HANDLER_H
