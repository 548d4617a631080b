// owning_list: owns objects that finish inside their own member functions, where they cannot be
// destroyed. They mark themselves, and the list destroys them later.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_OWNING_LIST_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_OWNING_LIST_H

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace redlock::client {

// T must have two public members for this list: `std::uint32_t index` and `bool is_removed`.
template <class T>
class owning_list {
 public:
  T& add(std::unique_ptr<T> item) {
    item->index = static_cast<std::uint32_t>(items_.size());
    return *items_.emplace_back(std::move(item));
  }

  // Marks the item to be destroyed by the next sweep(). A second call does nothing.
  void remove_later(T& item) noexcept {
    if (!std::exchange(item.is_removed, true)) removed_.push_back(&item);
  }

  void sweep() noexcept {
    for (const T* const item : removed_) {
      const std::uint32_t index = item->index;
      std::swap(items_[index], items_.back());
      items_[index]->index = index;
      items_.pop_back();
    }
    removed_.clear();
  }

  void clear() noexcept {
    removed_.clear();
    items_.clear();
  }

  // Calls f on each item. f may call add() and remove_later().
  template <class F>
  void for_each(F f) const {
    for (std::size_t i = 0; i < items_.size(); ++i) f(*items_[i]);
  }

  [[nodiscard]] const std::vector<std::unique_ptr<T>>& items() const noexcept { return items_; }
  [[nodiscard]] std::size_t size() const noexcept { return items_.size(); }

 private:
  std::vector<std::unique_ptr<T>> items_;
  std::vector<T*> removed_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_OWNING_LIST_H
