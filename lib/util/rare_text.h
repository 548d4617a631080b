// rare_text: a text that is usually empty, and then takes no more than a pointer.

#ifndef REDLOCK_LIB_UTIL_RARE_TEXT_H
#define REDLOCK_LIB_UTIL_RARE_TEXT_H

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace redlock::util {

class rare_text {
 public:
  explicit rare_text(std::string&& text)
      : text_(text.empty() ? nullptr : std::make_unique<const std::string>(std::move(text))) {}

  [[nodiscard]] bool empty() const noexcept { return text_ == nullptr; }
  [[nodiscard]] std::string_view view() const noexcept {
    return text_ != nullptr ? std::string_view(*text_) : std::string_view();
  }

 private:
  std::unique_ptr<const std::string> text_;
};

}  // namespace redlock::util

#endif  // REDLOCK_LIB_UTIL_RARE_TEXT_H
