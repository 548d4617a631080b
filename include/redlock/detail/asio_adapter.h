// The type of redlock::async. asio.h states the contract, and both it and boost_asio.h supply the
// traits that name their library's types.

#ifndef REDLOCK_DETAIL_ASIO_ADAPTER_H
#define REDLOCK_DETAIL_ASIO_ADAPTER_H

#include <concepts>
#include <memory>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "redlock/detail/asio_handler.h"
#include "redlock/detail/pending_handlers.h"
#include "redlock/lock_manager.h"
#include "redlock/operation.h"

namespace redlock::detail {

template <class Asio>
class asio_adapter {
 public:
  template <class T, class Token>
  auto operator()(operation<T> op, Token&& token) const {
    return (*this)(typename Asio::system_executor(), std::move(op), std::forward<Token>(token));
  }

  // `io`: the I/O executor, or an execution context.
  template <class Io, class T, class Token>
  auto operator()(Io&& io, operation<T> op, Token&& token) const {
    if constexpr (std::derived_from<std::decay_t<Io>, context>) {
      return (*this)(io.get_executor(), std::move(op), std::forward<Token>(token));
    } else {
      return Asio::template initiate<Token, void(result<T>)>(initiation<std::decay_t<Io>>(io),
                                                             token, std::move(op));
    }
  }

 private:
  using context = typename Asio::execution_context;

  // Asio shuts the services of a context down, the newest first, before it destroys the context.
  // Ours must come before that of any executor that it posts to, so there is one for each type.
  // They all share the handlers of handler_service<void>.
  template <class Executor>
  class handler_service final : public context::service {
   public:
    static inline typename context::id id;
    explicit handler_service(context& owner) : context::service(owner) {
      // A type-erased executor may later hold a strand.
      use_service<typename Asio::strand_service>(owner);
      if constexpr (std::is_void_v<Executor>) {
        handlers_ = std::make_shared<pending_handlers>();
      } else {
        handlers_ = use_service<handler_service<void>>(owner).handlers();
      }
    }
    // A service that is created during the shutdown is only destroyed.
    ~handler_service() override { handlers_->close(); }
    [[nodiscard]] std::shared_ptr<pending_handlers> handlers() const { return handlers_; }

   private:
    void shutdown() override { handlers_->close(); }
    std::shared_ptr<pending_handlers> handlers_;
  };

  template <class Executor>
  static std::shared_ptr<pending_handlers> handlers_of(context* owner) {
    return owner != nullptr ? use_service<handler_service<Executor>>(*owner).handlers() : nullptr;
  }

  // Null if the executor does not name one.
  template <class Executor>
  static context* context_of(const Executor& executor) {
    using property = typename Asio::context_property;
    if constexpr (requires { static_cast<context*>(&Asio::query(executor, property())); }) {
      return &Asio::query(executor, property());
    } else if constexpr (requires { static_cast<context*>(&executor.context()); }) {
      return &executor.context();  // a Networking TS executor
    } else {
      return nullptr;
    }
  }

  template <class Handler>
  static void connect_slot(const Handler& handler, std::stop_source source) {
    if constexpr (requires { typename Asio::template associated_cancellation_slot<Handler>; }) {
      auto slot = Asio::template associated_cancellation_slot<Handler>::get(handler);
      if (!slot.is_connected()) return;
      slot.assign([stop = std::move(source)](auto type) mutable {
        if (type != decltype(type)::none) stop.request_stop();
      });
    }
  }

  // Owns itself until the library calls it. Runs no handler, so the I/O thread may call it.
  template <class T>
  class posting_completion final : public completion<T> {
   public:
    posting_completion(std::shared_ptr<pending_handler> handler, asio_outcome<Asio, T>& to) noexcept
        : handler_(std::move(handler)), to_(to) {}

    void complete(result<T> r) noexcept override {
      const std::unique_ptr<posting_completion> self(this);
      handler_->with_storage([&] {
        to_.outcome.emplace(std::move(r));
        to_.wakeup ? to_.wakeup->signal() : handler_->post_ticket();
      });
    }
    [[nodiscard]] std::stop_token abandoned() const noexcept override {
      return handler_->cancellation().get_token();
    }

   private:
    const std::shared_ptr<pending_handler> handler_;
    asio_outcome<Asio, T>& to_;  // valid only inside with_storage()
  };

  // REQUIRES: `pending` keeps `stored`, and this is the thread of `home` if that does no locking.
  template <class T>
  static void start(starter<T>& what, const std::shared_ptr<pending_handler>& pending,
                    asio_outcome<Asio, T>& stored, context* home) {
    auto target = std::make_unique<posting_completion<T>>(pending, stored);
    if (home != nullptr && !Asio::does_locking(*home)) {
      auto wakeup = std::make_unique<asio_wakeup<Asio>>(*home);
      if (!wakeup->open(pending)) {
        return target.release()->complete(failure(
            errc::limit_reached, "no file descriptor is left to wake an io_context without locks"));
      }
      stored.wakeup = std::move(wakeup);
    }
    what.start(*target.release(), delivery::direct);
  }

  template <class Io>
  class initiation {
   public:
    using executor_type = Io;
    explicit initiation(Io io) noexcept : io_(std::move(io)) {}
    [[nodiscard]] executor_type get_executor() const noexcept { return io_; }

    template <class From, class T>
    void operator()(From&& handler, operation<T> op) const {
      using handler_type = std::decay_t<From>;
      static_assert(std::invocable<handler_type, result<T>>,
                    "the handler must take redlock::result<T>");
      const auto what = op.consume();
      auto executor = Asio::template associated_executor<handler_type, Io>::get(handler, io_);
      using storage = asio_handler<Asio, T, handler_type, decltype(executor), Io>;
      static_assert(storage::is_posted_directly || Asio::template can_post<Io>,
                    "the handler's executor or the first argument must support asio::post");

      // Asking the system executor for its context would start its threads.
      constexpr bool needs_io =
          !storage::is_posted_directly || !std::is_same_v<Io, typename Asio::system_executor>;
      context* const io = needs_io ? context_of(io_) : nullptr;
      context* const own = storage::is_posted_directly ? context_of(executor) : nullptr;
      context* const home = own != nullptr ? own : io;
      // Work on another context ends on the library's thread, which needs that context to lock.
      const bool tracks_io = io == nullptr || io == home || Asio::does_locking(*io);

      const auto pending = std::make_shared<pending_handler>(
          own != nullptr ? handlers_of<decltype(executor)>(own) : handlers_of<Io>(io),
          handlers_of<Io>(tracks_io && io != home ? io : nullptr));
      storage& stored = storage::make(std::forward<From>(handler), executor, io_, tracks_io);
      // A handler's executor that names no context is separate too, although `home` is `io` then.
      const bool is_separate = storage::is_posted_directly && tracks_io && io != own;
      stored.set_separate_io(handlers_of<Io>(is_separate ? io : nullptr));
      if (!pending->keep(stored)) return;
      // If anything throws from here on, the handler must not stay behind as outstanding work.
      const auto abandon = [](pending_handler* p) { p->abandon(); };
      std::unique_ptr<pending_handler, decltype(abandon)> unstarted(pending.get(), abandon);
      connect_slot(stored.handler(), pending->cancellation());
      start<T>(*what, pending, stored, home);
      static_cast<void>(unstarted.release());
    }

   private:
    Io io_;
  };
};

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_ASIO_ADAPTER_H
