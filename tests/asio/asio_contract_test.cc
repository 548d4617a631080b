// Asio's requirements on asynchronous operations. Each typed test runs on a steady_timer, as the
// control, and on redlock::async. Built twice: for standalone Asio, and for Boost.Asio.

#include <sys/resource.h>

#include <functional>
#include <future>
#include <list>
#include <thread>

#include "asio/either_asio.h"
#include "support/live.h"

#if ASIO_VERSION >= 102800 && defined(REDLOCK_TEST_BOOST)
#include <boost/asio/experimental/parallel_group.hpp>
#elif ASIO_VERSION >= 102800
#include <asio/experimental/parallel_group.hpp>
#endif

namespace redlock::live {
namespace {

#ifdef REDLOCK_TEST_BOOST
using boost::system::error_code;
#else
using asio::error_code;
#endif

// soon() starts an operation that succeeds by itself, and never() one that only cancellation ends.
class timers {
 public:
  using outcome = error_code;
  template <class Token>
  auto soon(const asio::any_io_executor& io, Token&& token) {
    return all_.emplace_back(io, 100us).async_wait(std::forward<Token>(token));
  }
  template <class Token>
  auto never(const asio::any_io_executor& io, Token&& token) {
    return all_.emplace_back(io, 1h).async_wait(std::forward<Token>(token));
  }
  static bool is_success(const outcome& e) { return !e; }
  void leave_context() { all_.clear(); }

 private:
  std::list<asio::steady_timer> all_;
};

class acquires {
 public:
  using outcome = result<lease>;
  template <class Token>
  auto soon(const asio::any_io_executor& io, Token&& token) {
    return async(io, locks_.acquire_async(std::to_string(++count_)), std::forward<Token>(token));
  }
  template <class Token>
  auto never(const asio::any_io_executor& io, Token&& token) {
    return async(io, locks_.acquire_async("taken", {.wait = wait_forever}),
                 std::forward<Token>(token));
  }
  static bool is_success(const outcome& r) { return r.has_value(); }
  void leave_context() {}

 private:
  masters nodes_{1};
  lock_manager locks_{nodes_.options()};
  lease taken_ = locks_.acquire("taken", {.ttl = 60s, .wait = patience}).value();
  int count_ = 0;
};

// Counts what happens to a handler, its copies and its memory.
struct ledger {
  void touch() { elsewhere += std::this_thread::get_id() != owner ? 1 : 0; }

  const std::thread::id owner = std::this_thread::get_id();
  std::atomic<int> elsewhere = 0;
  std::atomic<int> copies = 0;
  std::atomic<int> calls = 0;
  std::atomic<int> allocations = 0;
  std::atomic<int> blocks = 0;
  std::atomic<int> blocks_during_calls = 0;
};

template <class T>
struct counting_allocator {
  using value_type = T;
  explicit counting_allocator(ledger& l) noexcept : to(&l) {}
  template <class U>
  counting_allocator(const counting_allocator<U>& other) noexcept : to(other.to) {}
  T* allocate(std::size_t n) {
    to->touch();
    ++to->allocations;
    ++to->blocks;
    return std::allocator<T>().allocate(n);
  }
  void deallocate(T* p, std::size_t n) noexcept {
    to->touch();
    --to->blocks;
    std::allocator<T>().deallocate(p, n);
  }
  bool operator==(const counting_allocator&) const = default;

  ledger* to;
};

// It has no move constructor, so every move leaves a full copy behind.
class copied_handler {
 public:
  using allocator_type = counting_allocator<char>;
  explicit copied_handler(ledger& to) noexcept : to_(&to) { ++to_->copies; }
  copied_handler(const copied_handler& other) noexcept : to_(other.to_) {
    to_->touch();
    ++to_->copies;
  }
  copied_handler& operator=(const copied_handler&) = delete;
  ~copied_handler() {
    to_->touch();
    --to_->copies;
  }
  [[nodiscard]] allocator_type get_allocator() const noexcept { return allocator_type(*to_); }
  void operator()(const auto& /*outcome*/) const {
    to_->touch();
    to_->blocks_during_calls += to_->blocks;
    ++to_->calls;
  }

 private:
  ledger* to_;
};

// The least that an executor can be: no context, no properties, and it runs functions in place.
struct inline_executor {
  template <class F>
  void execute(F f) const {
    f();
  }
  bool operator==(const inline_executor&) const noexcept = default;
};

// Has no context, and queues copyable functions for the test to run.
class queue_executor {
 public:
  struct queue {
    std::vector<std::function<void()>> take() {
      const std::lock_guard lock(mutex);
      return std::exchange(functions, {});
    }
    std::mutex mutex;
    std::vector<std::function<void()>> functions;
  };
  explicit queue_executor(queue& to) noexcept : to_(&to) {}
  static constexpr auto query(asio::execution::blocking_t /*unused*/) noexcept {
    return asio::execution::blocking_t::never_t();
  }
  template <class F>
  void execute(F f) const {
    const std::lock_guard lock(to_->mutex);
    to_->functions.emplace_back(std::move(f));
  }
  bool operator==(const queue_executor&) const noexcept = default;

 private:
  queue* to_;
};

template <class Subject>
class an_operation : public testing::Test {
 public:
  auto executor() { return io->get_executor(); }
  void renew_context(int hint) {
    subject.leave_context();
    io.emplace(hint);
  }
  void run() {
    io->restart();
    io->run_for(patience);
    EXPECT_TRUE(io->stopped()) << "work was left behind";
  }
  auto note_success() {
    return [this](const typename Subject::outcome& r) {
      ++(Subject::is_success(r) ? successes : failures);
    };
  }

  ledger seen;
  std::atomic<int> successes = 0;
  std::atomic<int> failures = 0;
  std::optional<asio::io_context> io{std::in_place};
  Subject subject;
};

using subjects = testing::Types<timers, acquires>;
struct subject_name {
  template <class Subject>
  // NOLINTNEXTLINE(readability-identifier-naming): GoogleTest's name
  static std::string GetName(int /*index*/) {
    return std::is_same_v<Subject, timers> ? "timer" : "acquire";
  }
};
TYPED_TEST_SUITE(an_operation, subjects, subject_name);

constexpr std::array hints{1, 4, ASIO_CONCURRENCY_HINT_SAFE, ASIO_CONCURRENCY_HINT_UNSAFE_IO,
                           ASIO_CONCURRENCY_HINT_UNSAFE};

TYPED_TEST(an_operation, keeps_a_handler_and_its_memory_on_the_thread_of_the_context) {
  for (const int hint : hints) {
    this->renew_context(hint);
    for (int i = 0; i < 50; ++i) {
      this->subject.soon(this->executor(), copied_handler(this->seen));
      this->run();
      this->subject.soon(asio::make_strand(*this->io), copied_handler(this->seen));
      this->run();
      ASSERT_EQ(this->seen.copies, 0) << hint;
    }
  }
  EXPECT_EQ(this->seen.calls, 100 * std::ssize(hints));
  EXPECT_EQ(this->seen.elsewhere, 0);
  EXPECT_GE(this->seen.allocations, this->seen.calls);
  EXPECT_EQ(this->seen.blocks_during_calls, 0);
}

TYPED_TEST(an_operation, completes_beside_other_work_with_every_concurrency_hint) {
  for (const int hint : hints) {
    this->renew_context(hint);
    this->successes = 0;
    std::function<void()> stay_busy = [&] {
      if (this->successes + this->failures < 200) asio::post(*this->io, stay_busy);
    };
    stay_busy();
    for (int i = 0; i < 200; ++i) this->subject.soon(this->executor(), this->note_success());
    this->run();
    EXPECT_EQ(this->successes, 200) << hint;
  }
}

TYPED_TEST(an_operation, takes_a_move_only_handler_and_an_lvalue) {
  this->subject.soon(this->executor(), [this, one = std::make_unique<int>(1)](const auto&) {
    this->successes += *one;
  });
  const auto named = this->note_success();
  this->subject.soon(this->executor(), named);
  this->run();
  EXPECT_EQ(this->successes, 2);
}

TYPED_TEST(an_operation, lets_the_handler_own_the_memory_of_its_allocator) {
  struct owner {
    using allocator_type = counting_allocator<char>;
    [[nodiscard]] allocator_type get_allocator() const noexcept { return allocator_type(*memory); }
    void operator()(const typename TypeParam::outcome& /*unused*/) const {}
    std::shared_ptr<ledger> memory;
  };
  const auto make_owner = [this] {
    return owner{{new ledger, [this](const ledger* l) {
                    ++(l->blocks == 0 ? this->successes : this->failures);
                    delete l;
                  }}};
  };
  this->subject.soon(this->executor(), make_owner());
  this->run();
  this->subject.never(this->executor(), make_owner());
  this->renew_context(1);
  EXPECT_EQ(this->successes, 2);
}

TYPED_TEST(an_operation, runs_the_handler_on_every_kind_of_executor) {
  asio::thread_pool pool(2);
  const auto expect_on = [&](const auto& own, const std::function<bool()>& is_there) {
    const int before = this->successes + this->failures;
    const auto note = [this, is_there](const auto&) {
      ++(is_there() ? this->successes : this->failures);
    };
    this->subject.soon(this->executor(), asio::bind_executor(own, note));
    this->run();
    EXPECT_TRUE(eventually([&] { return this->successes + this->failures > before; }));
    EXPECT_EQ(this->failures, 0) << "after " << before << " kinds";
  };
  const auto in_pool = [&] { return pool.get_executor().running_in_this_thread(); };
  const auto in_io = [&] { return this->executor().running_in_this_thread(); };
  const auto strand = asio::make_strand(pool);
  const auto in_strand = [&] { return strand.running_in_this_thread(); };
  const asio::io_context::strand legacy(*this->io);
  // It outlives the pool's threads, since TSan does not model the fences of its reference count.
  const asio::executor polymorphic(pool.get_executor());

  expect_on(pool.get_executor(), in_pool);
  expect_on(strand, in_strand);
  expect_on(asio::any_io_executor(strand), in_strand);
  expect_on(legacy, [&] { return legacy.running_in_this_thread(); });
  expect_on(polymorphic, in_pool);
  expect_on(asio::require(pool.get_executor(), asio::execution::blocking.never), in_pool);
  expect_on(asio::system_executor(), [] { return true; });
  expect_on(inline_executor(), in_io);
#if ASIO_VERSION >= 102600
  expect_on(asio::any_completion_executor(strand), in_strand);
  expect_on(asio::any_completion_executor(asio::system_executor()), in_io);
#endif
  pool.join();
}

TYPED_TEST(an_operation, accepts_an_executor_that_queues_copies_and_may_drop_them) {
  for (const int hint : {1, ASIO_CONCURRENCY_HINT_UNSAFE}) {
    this->renew_context(hint);
    for (const bool drops : {true, false}) {
      queue_executor::queue queue;
      const int before = this->seen.calls;
      this->subject.soon(this->executor(),
                         asio::bind_executor(queue_executor(queue), copied_handler(this->seen)));
      this->run();
      for (const std::function<void()>& f : queue.take()) {
        if (!drops) f();
      }
      EXPECT_EQ(this->seen.calls - before, drops ? 0 : 1);
      EXPECT_EQ(this->seen.copies, 0);
    }
  }
  EXPECT_EQ(this->seen.elsewhere, 0);
}

TYPED_TEST(an_operation, is_outstanding_work_on_both_executors) {
  asio::io_context own;
  this->subject.never(this->executor(), asio::bind_executor(own, this->note_success()));
  this->io->poll();
  own.poll();
  EXPECT_FALSE(this->io->stopped());
  EXPECT_FALSE(own.stopped());
  this->renew_context(1);
  own.run_for(patience);
  EXPECT_TRUE(own.stopped());
  EXPECT_EQ(this->successes + this->failures, 0);
}

TYPED_TEST(an_operation, no_longer_needs_the_io_context_once_it_has_completed) {
  for (int i = 0; i < 100; ++i) {
    asio::io_context own;
    this->subject.soon(this->executor(), asio::bind_executor(own, this->note_success()));
    this->run();
    this->renew_context(1);
    own.run_for(patience);
  }
  EXPECT_EQ(this->successes, 100);
}

TYPED_TEST(an_operation, lets_an_exception_of_the_handler_leave_run) {
  struct thrower : copied_handler {
    using copied_handler::copied_handler;
    void operator()(const typename TypeParam::outcome& /*unused*/) const {
      throw std::runtime_error("failed");
    }
  };
  for (const int hint : hints) {
    this->renew_context(hint);
    this->subject.soon(this->executor(), thrower(this->seen));
    EXPECT_THROW(this->io->run_for(patience), std::runtime_error);
    this->run();
    EXPECT_EQ(this->seen.copies, 0);
    EXPECT_EQ(this->seen.blocks, 0);
  }
}

TYPED_TEST(an_operation, has_its_handler_destroyed_with_the_context_at_any_moment) {
  for (std::size_t i = 0; i < 300; ++i) {
    this->subject.never(this->executor(), copied_handler(this->seen));
    this->subject.soon(this->executor(), copied_handler(this->seen));
    this->subject.soon(asio::make_strand(*this->io), copied_handler(this->seen));
    this->subject.soon(this->executor(), asio::bind_executor(asio::io_context::strand(*this->io),
                                                             copied_handler(this->seen)));
    const auto end = clock::now() + i * 2us;
    while (clock::now() < end) std::this_thread::yield();
    this->renew_context(hints[i % hints.size()]);
    ASSERT_EQ(this->seen.copies, 0);
    ASSERT_EQ(this->seen.blocks, 0);
  }
  EXPECT_EQ(this->seen.calls, 0);
  EXPECT_EQ(this->seen.elsewhere, 0);
}

TYPED_TEST(an_operation, takes_futures_coroutines_and_detached) {
  for (const int hint : hints) {
    this->renew_context(hint);
    auto future = this->subject.soon(this->executor(), asio::use_future);
    this->subject.soon(this->executor(), asio::detached);
    const auto coroutine = [this]() -> asio::awaitable<void> {
      static_cast<void>(co_await this->subject.soon(this->executor(), asio::use_awaitable));
      ++this->successes;
    };
    asio::co_spawn(asio::make_strand(*this->io), coroutine(), asio::detached);
    this->run();
    ASSERT_EQ(future.wait_for(patience), std::future_status::ready);
  }
  EXPECT_EQ(this->successes, std::ssize(hints));
}

#if ASIO_VERSION >= 102000

TYPED_TEST(an_operation, is_cancelled_through_its_slot_but_not_inside_emit) {
  for (const int hint : hints) {
    this->renew_context(hint);
    this->failures = 0;
    asio::cancellation_signal signal;
    this->subject.never(this->executor(),
                        asio::bind_cancellation_slot(signal.slot(), this->note_success()));
    asio::post(*this->io, [&] {
      signal.emit(asio::cancellation_type::total);
      EXPECT_EQ(this->failures, 0);
    });
    this->run();
    EXPECT_EQ(this->failures, 1) << hint;
  }
}

TYPED_TEST(an_operation, takes_part_in_the_awaitable_operators) {
  const auto coroutine = [this]() -> asio::awaitable<void> {
    using namespace asio::experimental::awaitable_operators;
    const auto soon = [this] { return this->subject.soon(this->executor(), asio::use_awaitable); };
    const auto first =
        co_await (this->subject.never(this->executor(), asio::use_awaitable) || soon());
    EXPECT_EQ(first.index(), 1U);
    static_cast<void>(co_await (soon() && soon()));
    ++this->successes;
  };
  asio::co_spawn(*this->io, coroutine(), asio::detached);
  this->run();
  EXPECT_EQ(this->successes, 1);
}

#endif
#if ASIO_VERSION >= 102800

TYPED_TEST(an_operation, takes_deferred_as_tuple_and_the_binders) {
  using outcome = typename TypeParam::outcome;
  this->subject.soon(this->executor(), asio::deferred)(this->note_success());
  this->subject.soon(this->executor(), asio::as_tuple([this](std::tuple<outcome> r) {
                       this->note_success()(std::get<0>(r));
                     }));
  this->subject.soon(this->executor(),
                     asio::consign(this->note_success(), std::make_unique<int>()));
  this->subject.soon(this->executor(), asio::bind_allocator(counting_allocator<char>(this->seen),
                                                            this->note_success()));
  this->subject.soon(this->executor(),
                     asio::bind_immediate_executor(asio::system_executor(), this->note_success()));
  EXPECT_EQ(this->successes, 0);
  this->run();
  EXPECT_EQ(this->successes, 5);
  EXPECT_GT(this->seen.allocations, 0);
}

TYPED_TEST(an_operation, takes_part_in_a_parallel_group) {
  asio::experimental::make_parallel_group(this->subject.never(this->executor(), asio::deferred),
                                          this->subject.soon(this->executor(), asio::deferred))
      .async_wait(asio::experimental::wait_for_one(), [this](auto order, auto slow, auto fast) {
        EXPECT_EQ(order[0], 1U);
        this->note_success()(slow);
        this->note_success()(fast);
      });
  this->run();
  EXPECT_EQ(this->successes, 1);
  EXPECT_EQ(this->failures, 1);
}

TYPED_TEST(an_operation, takes_a_type_erased_handler) {
  using erased = asio::any_completion_handler<void(typename TypeParam::outcome)>;
  for (const int hint : hints) {
    this->renew_context(hint);
    const auto strand = asio::make_strand(*this->io);
    const auto on_strand = [this, strand](const auto&) {
      ++(strand.running_in_this_thread() ? this->successes : this->failures);
    };
    this->subject.soon(this->executor(), erased(asio::bind_executor(strand, on_strand)));
    this->subject.soon(this->executor(), erased(copied_handler(this->seen)));
    this->run();
    this->subject.never(this->executor(), erased(copied_handler(this->seen)));
  }
  this->renew_context(1);
  EXPECT_EQ(this->successes, std::ssize(hints));
  EXPECT_EQ(this->seen.calls, std::ssize(hints));
  EXPECT_EQ(this->seen.copies, 0);
  EXPECT_EQ(this->seen.elsewhere, 0);
}

#endif

TEST(the_adapter, lets_a_handler_own_its_manager) {
  masters nodes(1);
  for (int i = 0; i < 40; ++i) {
    auto locks = std::make_shared<lock_manager>(nodes.options());
    const std::weak_ptr<lock_manager> watched = locks;
    std::optional<asio::io_context> io(std::in_place);
    operation<lock_status> op = locks->inspect_async("r");
    async(*io, std::move(op), [owned = std::move(locks)](const result<lock_status>&) {});
    i % 2 == 0 ? static_cast<void>(io->run_for(patience)) : io.reset();
    EXPECT_TRUE(watched.expired());
  }
}

TEST(the_adapter, drops_an_operation_that_starts_while_its_context_is_destroyed) {
  acquires subject;
  ledger seen;
  {
    asio::io_context io;
    const auto start_another = [&, strand = asio::make_strand(io)](void*) {
      subject.soon(strand, asio::bind_executor(strand, copied_handler(seen)));
      EXPECT_EQ(seen.copies, 0);
    };
    subject.never(io.get_executor(),
                  [last = std::shared_ptr<void>(nullptr, start_another)](const result<lease>&) {});
  }
  EXPECT_EQ(seen.allocations, 1);
  EXPECT_EQ(seen.calls, 0);
}

TEST(the_adapter, says_when_it_has_no_descriptor_for_a_context_without_locks) {
  masters nodes(1);
  connected_manager locks(nodes.options());
  asio::io_context io(ASIO_CONCURRENCY_HINT_UNSAFE);
  std::optional<result<lease>> outcome;
  const auto acquire = [&] {
    async(io, locks.acquire_async("r"), [&](result<lease> r) { outcome.emplace(std::move(r)); });
    io.restart();
    io.run_for(patience);
  };
  acquire();  // opens the reactor's own descriptors
  EXPECT_TRUE(succeeded(outcome.value()));

  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  acquire();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_TRUE(failed_with(errc::limit_reached, outcome.value()));
}

}  // namespace
}  // namespace redlock::live
