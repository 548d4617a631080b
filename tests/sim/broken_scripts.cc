// Each edit replaces a piece of Lua text. sim_test.cc fails if a piece is no longer in the scripts.

#include "sim/broken_scripts.h"

#include <array>

namespace redlock::sim {

std::optional<std::string> broken_script(const fault_profile& p, std::string_view text) {
  struct edit {
    knob_value is_on;
    std::string_view piece, replacement;
  };
  const std::string threshold = "unindexed_max = " + std::to_string(p.unindexed);
  const std::array edits{
      edit{p.unindexed - fault_profile{}.unindexed, "unindexed_max = 8", threshold},
      edit{p.blind_release, "held == ARGV[1] and queued == 0", "queued == 0"},
      edit{p.idle_release, "redis.call('DEL', KEYS[1])", ""},
      edit{p.any_own_attempt, "is_earlier_attempt(value, request.token)",
           "base_of(value) == base_of(request.token)"},
      edit{p.any_takeover, "value == request.handed and value ~= ''",
           "#(request.handed or '') > 0"},
      edit{p.shortening, "math.max(ARGV[2], redis.call('PTTL', KEYS[1]))",
           "math.ceil(ARGV[2] / 2)"},
      edit{p.idle_writes, "redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])", "true"},
      edit{p.idle_writes, "return held and string.sub(held, 1, 512) or 0", "return 1"},
      edit{p.lengthening, "math.max(ARGV[2], redis.call('PTTL', KEYS[1]))", "ARGV[2] * 2"},
      edit{p.stuck_counter, "not fence and hint > stored", "false"},
      edit{p.stuck_counter, "or stored + 1", "or 1"},
      edit{p.stuck_counter, "stored < hint", "false"},
      edit{p.blind_reading, "(entry.mode ~= mode or mode == 'w')", "mode == 'w'"},
      edit{p.counts_permits, "if values[2] then return ARGV[3] == ''",
           "if values[2] then return false"},
      edit{p.counts_permits, "return permit_obstacle(taken, free_slots(lock, request.mode))",
           "local o = permit_obstacle(taken, free_slots(lock, request.mode)) "
           "if o and o.free then request.field = '' .. string.find(o.free, '1') else return o end"},
  };
  std::optional<std::string> changed;
  for (const edit& e : edits) {
    const std::size_t at = e.is_on != 0 ? text.find(e.piece) : std::string_view::npos;
    if (at == std::string_view::npos) continue;
    changed = std::string(text).replace(at, e.piece.size(), e.replacement);
    text = *changed;
  }
  return changed;
}

}  // namespace redlock::sim
