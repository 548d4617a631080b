// The handles that every loop of ours has.

#include "io/loop.h"

#include <uv.h>

#include <system_error>

#include "io/random.h"
#include "io/standard_descriptors.h"
#include "io/uv_handle.h"

namespace redlock::io {

void loop::loop_deleter::operator()(uv_loop_s* loop) const noexcept {
  // Runs once more, for handles that were closed and not yet given back.
  while (uv_loop_close(loop) == UV_EBUSY) uv_run(loop, UV_RUN_NOWAIT);
  delete loop;
}
void loop::async_closer::operator()(uv_async_s* handle) const noexcept {
  uv_closer<uv_async_t>{}(handle);
}
void loop::prepare_closer::operator()(uv_prepare_s* handle) const noexcept {
  uv_closer<uv_prepare_t>{}(handle);
}

loop::loop(uv_loop_s* users, tenant& who) : tenant_(who), uv_(users), random_(io::draw_base()[0]) {
  reserve_standard_descriptors();
  if (uv_ == nullptr) {
    auto fresh = std::make_unique<uv_loop_t>();
    if (const int error = uv_loop_init(fresh.get()); error != 0) {
      throw std::system_error(-error, std::system_category(), "uv_loop_init");
    }
    own_.reset(fresh.release());
    uv_ = own_.get();
    shared_ = std::make_unique<shared_loop>(uv_, awake_);
  }

  auto async = std::make_unique<uv_async_t>();
  async->data = this;
  const int error = uv_async_init(uv_, async.get(), [](uv_async_t* handle) {
    auto* self = static_cast<loop*>(handle->data);
    if (self->closed_) return;
    self->expire(clock::now());  // first of all, what has run out meanwhile (C4)
    self->mail_->drain();
  });
  if (error != 0) throw std::system_error(-error, std::system_category(), "uv_async_init");
  wake_.reset(async.release());

  turn_end_.reset(new uv_prepare_t);
  turn_end_->data = this;
  core::check(uv_prepare_init(uv_, turn_end_.get()) == 0);
  core::check(uv_prepare_start(turn_end_.get(), [](uv_prepare_t* handle) {
                static_cast<loop*>(handle->data)->on_turn_end();
              }) == 0);

  alarm_ = std::make_unique<alarm>(
      uv_, [](void* self) noexcept { static_cast<loop*>(self)->expire(clock::now()); }, this);
}

loop::~loop() = default;

bool loop::post(job& j, inbox::poster who) {
  return mail_->put(j, is_run_here() && awake_ ? inbox::poster::the_loop : who);
}

bool loop::is_run_here() const noexcept {
  return shared_ ? shared_->is_run_here()
                 : thread_.load(std::memory_order_relaxed) == std::this_thread::get_id();
}

void loop::open() noexcept {
  thread_ = std::this_thread::get_id();
  mail_->open(wake_.get());
}

void loop::expire(core::time_point now) noexcept {
  awake_ = true;
  while (timers_.wake_one(now)) {
  }
}

void loop::on_turn_end() noexcept {
  // What has ended runs first, and then what that has asked for, so that both leave in one write.
  const std::shared_ptr<inbox> mail = mail_;
  awake_ = true;
  if (mail->drain()) mail->drain();
  const core::time_point now = clock::now();
  const bool more = tenant_.on_turn_end(now);
  awake_ = false;  // from here on, who posts has to wake it: a handle of the user's may come later
  if (!closed_) alarm_->set(more || !mail->is_empty() ? now : timers_.next());
  if (at_turn_end_) at_turn_end_();
}

// Gives everything back to the loop, which then ends, if it is our own.
void loop::close() noexcept {
  closed_ = true;
  mail_->close();
  if (own_) {
    wake_.reset();
  } else {
    // The handle that stands for all of ours: libuv calls back for what was closed in one turn in
    // one go, and for what was closed first at last.
    uv_close(reinterpret_cast<uv_handle_t*>(wake_.release()), [](uv_handle_t* handle) {
      const auto* self = static_cast<loop*>(handle->data);
      delete reinterpret_cast<uv_async_t*>(handle);
      self->tenant_.on_gone();
    });
  }
  alarm_.reset();
  turn_end_.reset();
}

}  // namespace redlock::io
