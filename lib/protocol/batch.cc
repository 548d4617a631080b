// A batch is assembled from the pieces of its items, which are already in RESP.

#include "protocol/batch.h"

#include <algorithm>
#include <span>

namespace redlock::protocol {
namespace {

// An item's arguments are compared with this many earlier lists, to share one. Most batches have
// one to three different lists, but permits have one for each slot.
constexpr std::size_t lists_compared_max = 16;

// The number of elements after this one that belong to the same item.
std::size_t list_length(const redisReply& first) noexcept {
  const bool is_list = first.type == REDIS_REPLY_INTEGER && first.integer < 0;
  return is_list ? static_cast<std::size_t>(-std::max(first.integer, -1'000'000LL)) : 0;
}

}  // namespace

[[gnu::flatten]] void batch_writer::add(const call_words& item) {
  constexpr std::size_t key_at = std::string_view("$1\r\n1\r\n").size();
  const char* const bytes = item.bytes.data();
  const std::size_t second_keys = item.token_at > item.second_key_at ? 1 : 0;
  keys_.append(bytes + key_at, item.second_key_at - key_at);
  if (second_keys > 0)
    second_keys_.append(bytes + item.second_key_at, item.token_at - item.second_key_at);
  tokens_.append(bytes + item.token_at, item.rest_at - item.token_at);
  const std::size_t offset =
      item.rest_count == 0
          ? 0
          : offset_of_list(std::string_view(item.bytes).substr(item.rest_at), item.rest_count);
  layout_[3 * size_] = static_cast<char>('0' + offset / 64);
  layout_[3 * size_ + 1] = static_cast<char>('0' + offset % 64);
  layout_[3 * size_ + 2] = static_cast<char>('0' + 2 * item.rest_count + second_keys);
  ++size_;
  second_key_count_ += second_keys;
  bytes_ += item.bytes.size();
}

std::size_t batch_writer::offset_of_list(std::string_view list, std::size_t words) {
  for (const argument_list& known :
       std::span(known_lists_).last(std::min(known_lists_.size(), lists_compared_max))) {
    if (std::string_view(lists_.data() + known.at, known.bytes) == list) return known.offset;
  }
  known_lists_.push_back({lists_.size(), list.size(), list_words_});
  lists_ += list;
  list_words_ += words;
  return known_lists_.back().offset;
}

void batch_writer::finish(std::string& out, std::string_view name) {
  const std::size_t keys = size_ + second_key_count_;
  append_length(out, 3 + keys + size_ + list_words_ + (size_ > 1 ? 1 : 0));
  out += name;
  append_word(out, std::to_string(keys));
  for (part* const one : {&keys_, &second_keys_, &tokens_}) one->move_to(out);
  out += lists_;
  lists_.clear();
  if (size_ > 1) append_word(out, {layout_.data(), 3 * size_});
  known_lists_.clear();
  size_ = bytes_ = second_key_count_ = list_words_ = 0;
}

batch_reader::batch_reader(script first, std::size_t items, const redisReply& reply) noexcept
    : reply_(reply) {
  item_.type = reply.type;
  if (is_usual()) {
    item_.integer = first == script::release || first == script::release_entry ? 0 : 1;
    is_valid_ = reply.integer == static_cast<long long>(items);
  } else if (reply.type == REDIS_REPLY_ARRAY) {
    std::size_t at = 0;
    for (; items > 0 && at < reply.elements; --items) at += 1 + list_length(*reply.element[at]);
    is_valid_ = items == 0 && at == reply.elements;
  }
}

const redisReply& batch_reader::next() noexcept {
  if (is_usual()) return item_;
  const redisReply& first = *reply_.element[at_++];
  item_.elements = list_length(first);
  item_.element = reply_.element + at_;
  at_ += item_.elements;
  return item_.elements > 0 ? item_ : first;
}

}  // namespace redlock::protocol
