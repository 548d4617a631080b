#include "platform/uv/loop.h"

#include <uv.h>

#include <algorithm>
#include <string>
#include <system_error>

#include "platform/uv/alarm.h"
#include "platform/uv/resolver.h"
#include "platform/uv/standard_descriptors.h"
#include "platform/uv/system_calls.h"
#include "platform/uv/uv_handle.h"
#include "platform/uv/wall_clock.h"

namespace redlock::platform::uv {
namespace {

// A program that loads or exports its own libuv takes over our calls.
void check_libuv() {
  constexpr unsigned oldest = 0x01'2a'00;  // 1.42.0
  if (uv_version() >= oldest && uv_version() >> 16U == UV_VERSION_MAJOR) return;
  std::string why = "redlock needs libuv 1.42 or a later 1.x, but this process uses ";
  throw std::system_error(std::make_error_code(std::errc::not_supported),
                          why.append(uv_version_string()));
}

}  // namespace

void loop::loop_deleter::operator()(uv_loop_s* loop) const noexcept {
  // Run the loop until libuv has finished closing all handles.
  while (uv_loop_close(loop) == UV_EBUSY) uv_run(loop, UV_RUN_NOWAIT);
  delete loop;
}
void loop::handle_closer::operator()(uv_async_s* handle) const noexcept {
  uv_closer<uv_async_t>{}(handle);
}
void loop::handle_closer::operator()(uv_prepare_s* handle) const noexcept {
  uv_closer<uv_prepare_t>{}(handle);
}

loop::loop(uv_loop_s* users) : uv_(users) {
  check_libuv();
  check_random_source();
  reserve_standard_descriptors();
  if (uv_ == nullptr) {
    auto fresh = std::make_unique<uv_loop_t>();
    check_free_descriptors();
    throw_if_failed(uv_loop_init(fresh.get()), "uv_loop_init");
    own_.reset(fresh.release());
    uv_ = own_.get();
    shared_ = std::make_unique<shared_loop>(uv_, awake_);
  }

  auto async = std::make_unique<uv_async_t>();
  async->data = this;
  const int error = uv_async_init(uv_, async.get(), [](uv_async_t* handle) {
    auto* self = static_cast<loop*>(handle->data);
    if (self->closed_) return;
    self->begin_event(clock::now());  // Handle expired deadlines first (C4).
    self->mail_->drain();
  });
  throw_if_failed(error, "uv_async_init");
  wake_.reset(async.release());

  iteration_end_.reset(new uv_prepare_t);
  iteration_end_->data = this;
  util::check(uv_prepare_init(uv_, iteration_end_.get()) == 0);
  util::check(uv_prepare_start(iteration_end_.get(), [](uv_prepare_t* handle) {
                static_cast<loop*>(handle->data)->on_iteration_end();
              }) == 0);

  const auto on_ring = [this](time_point polled_at) {
    polled_at_ = std::max(polled_at_, polled_at);
    begin_event(clock::now());
  };
  alarm_ = alarm::make(uv_, on_ring);
  if (own_ && alarm::is_thread_safe()) jobs_alarm_ = alarm::make(uv_, on_ring);
}

loop::~loop() = default;

std::chrono::system_clock::time_point loop::wall_now() const noexcept { return wall_time(); }

void loop::fill_random(std::span<std::uint64_t> words) noexcept {
  read_random(std::as_writable_bytes(words));
}

std::optional<route> loop::resolve_now(const route_request& request) {
  return look_up_now(request);
}

void loop::resolve(route_request request, std::function<void(route)> then) {
  lookups_.start(std::move(request), std::move(then));
}

bool loop::post(job& j, inbox::poster who) {
  return mail_->put(j, is_run_here() && awake_ ? inbox::poster::the_loop : who);
}

// If the alarm is still set for an earlier gathering, on_iteration_end() takes over when it rings.
bool loop::gather(job& j, time_point until) {
  if (!mail_->gather(j, until)) return false;
  if (jobs_alarm_) {
    jobs_alarm_->set(until);
  } else {
    mail_->wake();  // The loop then sets its own alarm.
  }
  return true;
}

bool loop::is_run_here() const noexcept {
  return shared_ ? shared_->is_run_here()
                 : thread_.load(std::memory_order_relaxed) == std::this_thread::get_id();
}

void loop::open(loop_handler& handler) noexcept {
  handler_ = &handler;
  thread_ = std::this_thread::get_id();
  mail_->open(wake_.get());
}

void loop::begin_event(time_point now) noexcept {
  awake_ = true;
  handler_->on_event(now);
}

void loop::on_iteration_end() noexcept {
  // Run the completions first, and then the calls that they have made, so that all commands leave
  // in one write.
  const std::shared_ptr<inbox> mail = mail_;
  // A user's loop may not have run for a long time, so deadlines may have expired (C4).
  begin_event(clock::now());
  if (mail->drain()) mail->drain();
  const time_point now = clock::now();
  const time_point alarm_at = handler_->on_iteration_end(std::exchange(polled_at_, now), now);
  // From here on, a poster must wake the loop, since a callback of the user's may still run in this
  // iteration.
  awake_ = false;
  if (!closed_)
    alarm_->set(mail->end_iteration() ? now : std::min(alarm_at, mail->gathers_until()));
  if (at_iteration_end_) at_iteration_end_();
}

// Closes all handles. If the loop is our own, it then ends.
void loop::close() noexcept {
  closed_ = true;
  mail_->close();
  lookups_.finish();
  if (own_) {
    wake_.reset();
    if (jobs_alarm_) jobs_alarm_->leave_loop();
  } else {
    // This handle's callback stands for all our handles. libuv runs the close callbacks of one
    // iteration together, and that of the first closed handle last.
    close_last_handle(wake_.release());
  }
  alarm_.reset();
  iteration_end_.reset();
}

void loop::close_last_handle(uv_async_s* last) noexcept {
  uv_close(reinterpret_cast<uv_handle_t*>(last), [](uv_handle_t* handle) {
    auto* self = static_cast<loop*>(handle->data);
    delete reinterpret_cast<uv_async_t*>(handle);
    if (self->when_gone_) std::exchange(self->when_gone_, {})();
  });
}

std::function<void()> loop::expect_call(std::function<void()> f) {
  when_gone_ = std::move(f);
  auto* const async = new uv_async_t;
  async->data = this;
  // This cannot fail, since all async handles of a loop share the descriptor of its first one.
  util::check(uv_async_init(uv_, async, &close_last_handle) == 0);
  return [async] { uv_async_send(async); };
}

}  // namespace redlock::platform::uv
