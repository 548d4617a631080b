// job: a move-only function that runs once.

#ifndef REDLOCK_LIB_PLATFORM_JOB_H
#define REDLOCK_LIB_PLATFORM_JOB_H

#include <memory>
#include <utility>

namespace redlock::platform {

// An exception from a job ends the process.
// run() is not noexcept itself, since g++ 14 may then lose the exception and crash instead.
class job {
 public:
  template <class F>
  explicit job(F f) : what_(std::make_unique<holder<F>>(std::move(f))) {}
  void run() { what_->run(); }

  // True if the job starts an acquire. If very many such jobs are posted, later jobs may overtake
  // them (A5).
  bool is_deferrable = false;

 private:
  struct base {
    virtual ~base() = default;
    virtual void run() = 0;
  };
  template <class F>
  struct holder final : base {
    explicit holder(F f) : function(std::move(f)) {}
    void run() override { function(); }
    F function;
  };
  std::unique_ptr<base> what_;
};

}  // namespace redlock::platform

#endif  // REDLOCK_LIB_PLATFORM_JOB_H
