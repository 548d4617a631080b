// batch: joins script calls into one, and splits its reply (rules B). scripts/modules/batch.lua
// describes both formats.

#ifndef REDLOCK_LIB_PROTOCOL_BATCH_H
#define REDLOCK_LIB_PROTOCOL_BATCH_H

#include <hiredis/hiredis.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "protocol/wire.h"

namespace redlock::protocol {

inline constexpr std::size_t batch_items_max = 64;
inline constexpr std::size_t batch_bytes_max = std::size_t{32} * 1024;  // of keys and arguments

class batch_writer {
 public:
  // REQUIRES: 2 to batch_items_max.
  explicit batch_writer(std::size_t items_max = batch_items_max) noexcept : items_max_(items_max) {}

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool has_room_for(const call_words& item) const noexcept {
    return size_ < items_max_ && bytes_ + item.bytes.size() <= batch_bytes_max;
  }
  // REQUIRES: empty, or has_room_for(item).
  void add(const call_words& item);
  // Appends the call, and empties the batch. A single item is written as its own call, so `name`
  // must then be that of its script. REQUIRES: not empty.
  void finish(std::string& out, std::string_view name);

 private:
  // A byte buffer for one part of the call. Appending to a std::string would cost twice as much.
  class part {
   public:
    void append(const char* bytes, std::size_t count) {
      if (size_ + count > room_.size()) room_.resize(2 * (size_ + count));
      std::copy_n(bytes, count, room_.data() + size_);
      size_ += count;
    }
    void move_to(std::string& out) { out.append(room_, 0, std::exchange(size_, 0)); }

   private:
    std::string room_;
    std::size_t size_ = 0;
  };
  struct argument_list {
    std::size_t at = 0, bytes = 0;  // in lists_
    std::size_t offset = 0;         // in words
  };
  [[nodiscard]] std::size_t offset_of_list(std::string_view list, std::size_t words);

  std::size_t items_max_;
  part keys_, second_keys_, tokens_;
  std::string lists_;
  std::vector<argument_list> known_lists_;
  std::array<char, 3 * batch_items_max> layout_{};
  std::size_t size_ = 0, bytes_ = 0, second_key_count_ = 0, list_words_ = 0;
};

// The replies of a batch's items, each as its own script would give it.
class batch_reader {
 public:
  // `first` is the script of the first item. `reply` must outlive the reader.
  batch_reader(script first, std::size_t items, const redisReply& reply) noexcept;

  // True if the reply has exactly one result for each item (G5).
  [[nodiscard]] bool is_valid() const noexcept { return is_valid_; }
  // True if all items have succeeded, and none has a fence.
  [[nodiscard]] bool is_usual() const noexcept { return reply_.type == REDIS_REPLY_INTEGER; }
  // Valid until the next call. REQUIRES: is_valid(), and an item is left.
  [[nodiscard]] const redisReply& next() noexcept;

 private:
  const redisReply& reply_;
  redisReply item_{};
  std::size_t at_ = 0;
  bool is_valid_ = false;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_BATCH_H
