// The two batch scripts, and their calls.

#include "bench/batched.h"

#include <algorithm>

namespace redlock::bench {
namespace {

constexpr std::size_t batch_max = 64;
constexpr std::string_view time_command = "*1\r\n$4\r\nTIME\r\n";
constexpr std::size_t time_reply_lines = 5;  // an array of two bulk strings

constexpr const char* acquire_all = R"(
local call, keys, tokens = redis.call, KEYS, ARGV
for i = 1, #keys do
  if not call('SET', keys[i], tokens[i], 'NX', 'PX', '10000') then return 0 end
end
return 1)";

constexpr const char* release_all = R"(
local stored, tokens = redis.call('MGET', unpack(KEYS)), ARGV
for i = 1, #tokens do
  if stored[i] ~= tokens[i] then return 0 end
end
redis.call('DEL', unpack(KEYS))
return 1)";

}  // namespace

batched_client::batched_client(live::masters& nodes)
    : bare_client(nodes),
      acquire_digest_(load_script(nodes, acquire_all)),
      release_digest_(load_script(nodes, release_all)) {}

// Keys and tokens are as long as the library's. Tokens differ, because Lua interns equal strings.
void batched_client::add_lock(std::size_t index) {
  const std::string number = std::to_string(index);
  encoded_keys_.push_back(live::bulk_strings({"redlock:batched/" + number}));
  const std::string id = number + std::string(32 - number.size(), 'f');
  encoded_tokens_.push_back(live::bulk_strings({id + ".1@bench-host:" + number}));
}

void batched_client::queue_turn(lock_indexes acquires, lock_indexes releases) {
  queue_calls(release_digest_, releases);
  queue_calls(acquire_digest_, acquires);
  if (!acquires.empty()) queue_unchecked(time_command, time_reply_lines);
}

void batched_client::queue_calls(const std::string& digest, lock_indexes locks) {
  while (!locks.empty()) {
    const lock_indexes batch = locks.first(std::min(locks.size(), batch_max));
    std::string call = live::array_header(3 + 2 * batch.size());
    call += live::bulk_strings({"EVALSHA", digest, std::to_string(batch.size())});
    for (const std::uint32_t index : batch) call += encoded_keys_[index];
    for (const std::uint32_t index : batch) call += encoded_tokens_[index];
    queue_vote(call, batch);
    locks = locks.subspan(batch.size());
  }
}

}  // namespace redlock::bench
