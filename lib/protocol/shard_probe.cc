#include "protocol/shard_probe.h"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <array>

#include "core/safety/types.h"
#include "protocol/errors.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"

namespace redlock::protocol {

void shard_probe::begin(std::string& out, std::uint64_t seed, core::time_point now) {
  state_ = state::running;
  result_ = result::passed;
  replies_left_ = commands;
  not_before_ = now + pause_;
  pause_ = std::min<core::nanoseconds>(2 * pause_, std::chrono::hours{1});

  core::jitter random(seed);
  std::array<std::string, keys> names;
  for (std::string& name : names) {
    name = probe_key({random(), random()});
  }
  append_length(out, 3 + keys);
  append_word(out, "EVAL");
  append_word(out, script_text::probe_shards);
  append_word(out, std::to_string(keys));
  for (const std::string& name : names) append_word(out, name);
  for (const std::string& name : names) {
    append_command(out, {"EVAL", script_text::probe_shards, "1", name});
  }
}

bool shard_probe::on_reply(const redisReply& reply) noexcept {
  const bool is_expected = reply.type == REDIS_REPLY_INTEGER && reply.integer == 1;
  if (result_ == result::passed && !is_expected) {
    result_ = is_transient(reply) ? result::interrupted : result::failed;
  }
  if (--replies_left_ > 0) return false;
  if (result_ == result::interrupted) {
    state_ = state::unknown;
    return false;
  }
  state_ = state::decided;
  not_before_ = {};
  pause_ = first_pause;
  return result_ == result::passed;
}

}  // namespace redlock::protocol
