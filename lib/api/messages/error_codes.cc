// The error category, and the names of error codes and answers.

#include "redlock/failure.h"

namespace redlock {
namespace {

struct errc_description {
  std::string_view name;
  std::errc condition;
  const char* sentence;
};

errc_description describe(errc e) noexcept {
  switch (e) {
    case errc::held_by_other:
      return {"held_by_other", std::errc::device_or_resource_busy, "held by other"};
    case errc::no_quorum:
      return {"no_quorum", std::errc::host_unreachable, "no quorum of the nodes gave an answer"};
    case errc::too_slow:
      return {"too_slow", std::errc::timed_out, "granted too late to be of use"};
    case errc::lost:
      return {"lost", std::errc::owner_dead, "the lease was lost"};
    case errc::not_held:
      return {"not_held", std::errc::operation_not_permitted, "the lease is not held"};
    case errc::cancelled:
      return {"cancelled", std::errc::operation_canceled, "cancelled by the caller"};
    case errc::shut_down:
      return {"shut_down", std::errc::connection_aborted, "the lock_manager was closed"};
    case errc::invalid_argument:
      return {"invalid_argument", std::errc::invalid_argument, "invalid argument"};
    case errc::would_deadlock:
      return {"would_deadlock", std::errc::resource_deadlock_would_occur,
              "it would wait for itself: a blocking call on the thread of options::loop, or one "
              "of two readers that both want to write"};
    case errc::limit_reached:
      return {"limit_reached", std::errc::resource_unavailable_try_again,
              "a limit of this client is reached"};
    case errc::bad_configuration:
      return {"bad_configuration", std::errc::wrong_protocol_type,
              "too many nodes are misconfigured"};
  }
  return {"unknown", std::errc{}, "unknown redlock error"};
}

class redlock_category final : public std::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "redlock"; }
  [[nodiscard]] std::string message(int e) const override {
    return describe(static_cast<errc>(e)).sentence;
  }
  [[nodiscard]] std::error_condition default_error_condition(int e) const noexcept override {
    const std::errc condition = describe(static_cast<errc>(e)).condition;
    return condition != std::errc{} ? condition : std::error_condition(e, *this);
  }
};

}  // namespace

const std::error_category& category() noexcept {
  static const redlock_category instance;
  return instance;
}

std::string_view to_string(errc e) noexcept { return describe(e).name; }

std::string_view to_string(answer a) noexcept {
  switch (a) {
    case answer::yes:
      return "yes";
    case answer::refused:
      return "refused";
    case answer::absent:
      return "absent";
    case answer::foreign:
      return "foreign";
    case answer::guarded:
      return "guarded";
    case answer::duplicate:
      return "duplicate";
    case answer::replica:
      return "replica";
    case answer::denied:
      return "denied";
    case answer::error:
      return "error";
    case answer::timed_out:
      return "timed_out";
    case answer::unreachable:
      return "unreachable";
    case answer::unsent:
      return "unsent";
  }
  return "unknown";
}

}  // namespace redlock
