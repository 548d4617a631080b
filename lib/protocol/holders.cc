// Fields and values of the hash.

#include "protocol/holders.h"

#include <algorithm>
#include <charconv>

#include "protocol/reader.h"
#include "protocol/token.h"

namespace redlock::protocol {
namespace {

// "deadline mode token"; see docs/internals/storage.md
std::optional<lock_holder> read_holder(std::string_view field, std::string_view value,
                                       core::milliseconds node_time) {
  std::int64_t deadline = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), deadline);
  value.remove_prefix(static_cast<std::size_t>(end - value.data()));
  if (error != std::errc{} || deadline < 0 || value.size() < 3 || value[0] != ' ') return {};
  const char mode = value[1];
  std::uint32_t permits = 0;
  const char* const after =
      std::from_chars(value.data() + 2, value.data() + value.size(), permits).ptr;
  value.remove_prefix(static_cast<std::size_t>(after - value.data()));
  if (!value.starts_with(' ')) return {};
  if (mode == 'f') return lock_holder{};  // it only waits
  return lock_holder{.token = std::string(value.substr(1)),
                     .owner = std::string(field.substr(std::min(base_digits, field.size()))),
                     .shared = mode == 'r',
                     .permits = permits,
                     .ttl = core::milliseconds{deadline} - node_time};
}

}  // namespace

std::optional<std::vector<lock_holder>> read_holders(const redisReply& reply,
                                                     core::milliseconds node_time) {
  std::vector<lock_holder> all;
  for (std::size_t i = 0; i + 1 < reply.elements; i += 2) {
    const std::string_view field = text_of(*reply.element[i]);
    if (field == "!") continue;
    auto one = read_holder(field, text_of(*reply.element[i + 1]), node_time);
    if (!one) return {};
    if (one->ttl > core::milliseconds{0}) all.push_back(*std::move(one));
  }
  std::ranges::sort(all, std::ranges::greater{}, &lock_holder::ttl);
  if (all.size() > holders_seen_max) all.resize(holders_seen_max);
  return all;
}

}  // namespace redlock::protocol
