// Error codes, their names, and the failure value.

#include "redlock/failure.h"

#include <utility>

#include "api/messages/failure_message.h"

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

struct failure::details {
  redlock::votes votes{};
  std::vector<node_answer> nodes;
  std::string text;
  std::string resource = {};
};

failure::failure(errc code, std::string detail)
    : failure(code, redlock::votes{}, {}, std::move(detail)) {}

failure::failure(errc code, redlock::votes votes, std::vector<node_answer> nodes,
                 std::string detail)
    : code_(code),
      details_(std::make_shared<details>(details{votes, std::move(nodes), std::move(detail)})) {}

const failure::details& failure::said() const noexcept {
  static const details nothing;
  return details_ ? *details_ : nothing;
}

const votes& failure::votes() const noexcept { return said().votes; }
std::span<const node_answer> failure::nodes() const noexcept { return said().nodes; }

std::string_view failure::resource() const noexcept { return said().resource; }

failure failure::about(std::string_view resource) const {
  failure f(code_);
  details d = said();
  d.resource = resource;
  f.details_ = std::make_shared<const details>(std::move(d));
  return f;
}

std::string failure::message() const { return detail::failure_message(*this, said().text); }

lock_error::lock_error(failure why)
    : std::system_error(make_error_code(why.code())), why_(std::move(why)), text_(why_.message()) {}

// std::system_error would add the code's own text once more.
const char* lock_error::what() const noexcept { return text_.c_str(); }

}  // namespace redlock
