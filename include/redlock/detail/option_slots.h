// The members of the options that own something: a stop token, or a text.
//
// They are no standard types because of one bug of g++ 12. Where an aggregate is a temporary of a
// co_await expression, as in
//
//   co_await locks.acquire_async("x", {.owner = name, .stop = token});
//
// its bytes are moved to another place, and it is destroyed in both. A bare std::stop_token or
// std::string would then free its memory twice.

#ifndef REDLOCK_DETAIL_OPTION_SLOTS_H
#define REDLOCK_DETAIL_OPTION_SLOTS_H

#include <concepts>
#include <cstddef>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

namespace redlock {
namespace detail {

// Holds a T, and knows where it was made. A copy of its bytes elsewhere leaves the T alone when it
// is destroyed. It never moves from its T, since it may be such a copy.
template <class T>
class destroyed_once {
 public:
  explicit destroyed_once(T value = {}) noexcept : value_(std::move(value)) {}
  destroyed_once(const destroyed_once& other) noexcept : value_(other.value_) {}
  destroyed_once& operator=(const destroyed_once& other) noexcept {
    if (this != &other) value_ = other.value_;
    return *this;
  }
  ~destroyed_once() {
    if (made_at_ == this) std::destroy_at(&value_);
  }

  [[nodiscard]] const T& get() const noexcept { return value_; }

 private:
  union {
    T value_;  // NOLINT(readability-identifier-naming): private all the same
  };
  const destroyed_once* const made_at_ = this;
};

}  // namespace detail

// A std::stop_token: it is made from one, and read as one. Thread safety: as for that type.
class stop_slot {
 public:
  stop_slot() noexcept = default;
  stop_slot(std::stop_token token) noexcept : token_(std::move(token)) {}  // NOLINT: stands for it

  operator const std::stop_token&() const noexcept { return token_.get(); }  // NOLINT: the same
  [[nodiscard]] bool stop_requested() const noexcept { return token_.get().stop_requested(); }
  [[nodiscard]] bool stop_possible() const noexcept { return token_.get().stop_possible(); }

 private:
  detail::destroyed_once<std::stop_token> token_;
};

// A std::string_view of a text that it owns. It copies any string or view that it is given, and its
// own copies share that text. Thread safety: as for std::string.
class text_slot : public std::string_view {
 public:
  text_slot() noexcept = default;
  template <std::convertible_to<std::string_view> Text>
  text_slot(const Text& text) : text_slot(copy_of(text)) {}  // NOLINT: stands for a view
  text_slot(const char* text, std::size_t length) : text_slot(copy_of({text, length})) {}

 private:
  using shared_text = std::shared_ptr<const std::string>;

  static shared_text copy_of(std::string_view text) {
    return text.empty() ? nullptr : std::make_shared<const std::string>(text);
  }
  explicit text_slot(shared_text text) noexcept
      : std::string_view(text ? std::string_view(*text) : std::string_view()),
        text_(std::move(text)) {}

  detail::destroyed_once<shared_text> text_;
};

}  // namespace redlock

#endif  // REDLOCK_DETAIL_OPTION_SLOTS_H
