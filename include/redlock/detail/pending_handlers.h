// The life of an Asio handler between the start of its operation and its call. For asio_adapter.h.
//
// An operation ends on a thread of the library, and can outlive the handler's execution context.
// That thread never copies, moves or destroys the handler: it only posts a ticket for it.

#ifndef REDLOCK_DETAIL_PENDING_HANDLERS_H
#define REDLOCK_DETAIL_PENDING_HANDLERS_H

#include <memory>
#include <mutex>
#include <stop_token>
#include <unordered_set>
#include <utility>

namespace redlock::detail {

class pending_handler;

// The handlers that must be destroyed with one execution context. Thread safety: any thread.
class pending_handlers {
 public:
  // Returns false after close().
  [[nodiscard]] bool add(const std::shared_ptr<pending_handler>& one) {
    const std::lock_guard lock(mutex_);
    if (!is_closed_) handlers_.insert(one);
    return !is_closed_;
  }
  void remove(const std::shared_ptr<pending_handler>& one) noexcept {
    const std::lock_guard lock(mutex_);
    handlers_.erase(one);
  }
  // Abandons all handlers.
  void close() noexcept;

  // Returns the right to queue an empty function on the context, for that function to own. Null
  // after close(), or while an earlier one is queued.
  [[nodiscard]] std::shared_ptr<void> claim_placeholder() {
    const std::lock_guard lock(mutex_);
    if (is_closed_ || !placeholder_.expired()) return nullptr;
    auto claim = std::make_shared<char>();
    placeholder_ = claim;
    return claim;
  }

 private:
  std::mutex mutex_;
  std::unordered_set<std::shared_ptr<pending_handler>> handlers_;
  std::weak_ptr<void> placeholder_;
  bool is_closed_ = false;
};

// Thread safety: any thread. REQUIRES: owned by a shared_ptr.
class pending_handler : public std::enable_shared_from_this<pending_handler> {
 public:
  class ticket;

  // The handler, its result, and everything that refers to an execution context.
  struct storage {
    // Posts the ticket, and ends the work on the I/O executor.
    virtual void post(ticket t) = 0;
    // These free the storage.
    virtual void call(const std::stop_token& cancelled) = 0;
    virtual void destroy() noexcept = 0;

   protected:
    ~storage() = default;
  };

  // A function object that calls the handler. Dropping its last copy abandons the handler.
  class ticket {
   public:
    explicit ticket(std::shared_ptr<pending_handler> of) : claim_(std::make_shared<claim>()) {
      claim_->of = std::move(of);
    }
    void operator()() const { claim_->of->call(); }

   private:
    struct claim {
      ~claim() { of->on_ticket_dropped(); }
      std::shared_ptr<pending_handler> of;
    };
    std::shared_ptr<claim> claim_;
  };

  // `home` belongs to the context that will run the ticket, and `io` to the I/O executor's, if that
  // is another one. Either may be null.
  pending_handler(std::shared_ptr<pending_handlers> home, std::shared_ptr<pending_handlers> io)
      : home_(std::move(home)), io_(std::move(io)) {}
  pending_handler(const pending_handler&) = delete;
  pending_handler& operator=(const pending_handler&) = delete;
  ~pending_handler() {
    if (storage_ != nullptr) storage_->destroy();
  }

  [[nodiscard]] std::stop_source cancellation() const noexcept { return cancellation_; }

  // Takes ownership of `s`. Returns false, and destroys it, if a context is being destroyed.
  [[nodiscard]] bool keep(storage& s) {
    storage_ = &s;
    const auto self = shared_from_this();
    if ((!home_ || home_->add(self)) && (!io_ || io_->add(self))) return true;
    abandon();
    return false;
  }

  // Calls f unless the storage is gone. The storage and its contexts outlive that call.
  template <class F>
  void with_storage(F f) {
    const std::lock_guard lock(mutex_);
    if (storage_ != nullptr) f();
  }

  // The ticket waits for the mutex, so the executor copies made here are gone before the handler
  // runs.
  void post_ticket() {
    with_storage([this] {
      const auto self = shared_from_this();
      is_posting_ = true;
      storage_->post(ticket(self));
      is_posting_ = false;
      if (io_) std::exchange(io_, nullptr)->remove(self);
    });
  }

  // Cancels the operation, and destroys the handler without calling it.
  void abandon() noexcept { abandon(take()); }

  // The same, unless the handler has just stopped depending on that context.
  void abandon_with(const pending_handlers& closing) noexcept {
    storage* taken = nullptr;
    with_storage([&] {
      if (&closing == home_.get() || &closing == io_.get()) taken = take();
    });
    abandon(taken);
  }

 private:
  void abandon(storage* taken) noexcept {
    if (taken == nullptr) return;
    cancellation_.request_stop();
    taken->destroy();
  }

  void call() {
    if (storage* const taken = take()) taken->call(cancellation_.get_token());
  }

  // An executor that is shutting down may drop the ticket inside post(), on the library's thread.
  // Its context is about to destroy the handler then.
  void on_ticket_dropped() noexcept {
    std::unique_lock lock(mutex_);
    if (is_posting_) return;
    lock.unlock();
    abandon();
  }

  // The handler is called or destroyed without the mutex, since it may own the lock_manager, whose
  // destructor waits for the library's thread.
  storage* take() noexcept {
    const auto self = shared_from_this();
    const std::lock_guard lock(mutex_);
    if (home_) home_->remove(self);
    if (io_) io_->remove(self);
    return std::exchange(storage_, nullptr);
  }

  const std::shared_ptr<pending_handlers> home_;
  std::stop_source cancellation_;
  std::recursive_mutex mutex_;            // locked before that of a pending_handlers
  std::shared_ptr<pending_handlers> io_;  // null once the ticket is posted
  storage* storage_ = nullptr;
  bool is_posting_ = false;
};

inline void pending_handlers::close() noexcept {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  const auto abandoned = std::exchange(handlers_, {});
  lock.unlock();
  for (const std::shared_ptr<pending_handler>& one : abandoned) one->abandon_with(*this);
}

}  // namespace redlock::detail

#endif  // REDLOCK_DETAIL_PENDING_HANDLERS_H
