// One plain command for each operation.

#include "bench/floor.h"

namespace redlock::bench {
namespace {

constexpr const char* compare_and_delete =
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
constexpr const char* floor_token = "0123456789abcdef0123456789abcdef";  // as long as others draw

}  // namespace

floor_client::floor_client(live::masters& nodes)
    : bare_client(nodes), release_digest_(load_script(nodes, compare_and_delete)) {}

void floor_client::add_lock(std::size_t index) {
  const std::string key = "floor:" + std::to_string(index);
  acquire_commands_.push_back(live::resp_command({"SET", key, floor_token, "NX", "PX", "10000"}));
  release_commands_.push_back(
      live::resp_command({"EVALSHA", release_digest_, "1", key, floor_token}));
}

void floor_client::queue_turn(lock_indexes acquires, lock_indexes releases) {
  for (const std::uint32_t& index : releases) queue_vote(release_commands_[index], {&index, 1});
  for (const std::uint32_t& index : acquires) queue_vote(acquire_commands_[index], {&index, 1});
}

}  // namespace redlock::bench
