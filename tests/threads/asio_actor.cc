// Runs operations through the Asio adapter, and cancels them or destroys their context meanwhile.

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/io_context.hpp>

#include "actors.h"
#include "redlock/asio.h"

namespace redlock::threads {
namespace {

// Returns nothing if the context was destroyed before the handler ran.
template <class T>
std::optional<result<T>> run_with_asio(std::string_view name, operation<T> op,
                                       bool ends_by_itself) {
  const open_call call(name);
  std::optional<result<T>> outcome;
  asio::cancellation_signal cancel;
  // The adapter reaches a context that does no locking through a descriptor.
  asio::io_context io(one_in(3) ? ASIO_CONCURRENCY_HINT_UNSAFE : ASIO_CONCURRENCY_HINT_DEFAULT);
  const auto handler = [&, thread = std::this_thread::get_id()](result<T> r) {
    if (outcome) violated(std::string(name).append(" calls back twice"));
    if (thread != std::this_thread::get_id()) violated("a handler runs outside its context");
    outcome.emplace(std::move(r));
  };
  async(io, std::move(op), asio::bind_cancellation_slot(cancel.slot(), handler));
  io.run_for(up_to(6ms));
  if (outcome || one_in(4)) return outcome;
  if (!ends_by_itself || one_in(2)) cancel.emit(asio::cancellation_type::terminal);
  io.restart();
  io.run();
  if (!outcome) violated(std::string(name).append(" leaves its context without a result"));
  return outcome;
}

}  // namespace

void use_asio(trial& r, std::shared_ptr<lock_manager> locks) {
  operation<lease> op = locks->acquire_async(r.new_resource(true), {.ttl = long_ttl});
  locks.reset();
  auto granted = run_with_asio("acquire() with Asio", std::move(op), true);
  if (!granted.has_value()) return;
  r.expect("acquire() with Asio", *granted, {errc::cancelled});
  if (!*granted) return;

  lease& held = **granted;
  const std::jthread releaser = in_a_thread([&] {
    nap(6ms);
    const auto released = run_with_asio("release() with Asio", held.release_async(), true);
    if (released) r.expect("release() with Asio", *released, {});
  });
  const auto stopped = run_with_asio("stopped_async() with Asio", held.stopped_async(), false);
  if (stopped) r.expect("stopped_async() with Asio", *stopped, {errc::cancelled, errc::not_held});
}

}  // namespace redlock::threads
