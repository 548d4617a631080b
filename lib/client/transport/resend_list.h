// resend_list: the commands that a node rejected without running them, until all later commands are
// answered. Only then is it known which of them can be resent without changing a key's order (B3).

#ifndef REDLOCK_LIB_CLIENT_TRANSPORT_RESEND_LIST_H
#define REDLOCK_LIB_CLIENT_TRANSPORT_RESEND_LIST_H

#include <cstddef>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace redlock::client {

template <class Command>
class resend_list {
 public:
  struct entry {
    Command command;
    bool is_overtaken = false;  // the node has run a later command for its key
  };

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }

  // Call these two in the order of the replies.
  void on_rejected(const Command& c, std::string_view key) {
    positions_.emplace(key, entries_.size());
    entries_.push_back({c});
  }
  void on_executed(std::string_view key) {
    const auto [first, last] = positions_.equal_range(std::string(key));
    for (auto one = first; one != last; ++one) entries_[one->second].is_overtaken = true;
    positions_.erase(first, last);
  }

  // Empties the list. The oldest command comes first.
  [[nodiscard]] std::vector<entry> take() noexcept {
    decltype(positions_)().swap(positions_);  // clear() would keep the buckets
    return std::exchange(entries_, {});
  }

 private:
  std::vector<entry> entries_;
  std::unordered_multimap<std::string, std::size_t> positions_;  // in entries_, by key
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TRANSPORT_RESEND_LIST_H
