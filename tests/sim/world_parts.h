// What a world is made of: masters, clients, and what is between them.

#ifndef REDLOCK_TESTS_SIM_WORLD_PARTS_H
#define REDLOCK_TESTS_SIM_WORLD_PARTS_H

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/claim.h"
#include "core/entrance.h"
#include "core/node_table.h"
#include "sim/climate.h"
#include "sim/model_master.h"
#include "sim/skewed_clock.h"
#include "sim/witness.h"

namespace redlock::sim {

inline constexpr std::uint64_t the_key = 1;  // its hash, of the only resource

struct master {
  skewed_clock clock;
  model_master keys;
  bool knows_scripts = true;
  // What it tells of itself.
  std::uint32_t process = 0, replid = 0;  // numbers never used again
  ns born = 0;                            // by its own clock
  bool promoted = false;
  std::uint32_t recorded_replid = 0;  // its promotion record (D7)
  ns recorded_at = 0;
  // When it last forgot a key, and when its clock last went forward, in a way that guards see.
  real forgot = no_time, stepped = no_time;
  real lost_counter = no_time;
  // Until when it is so.
  real down = 0, stopped = 0, slow = 0, out_of_memory = 0, errors = 0, replica = 0;
};

// A command, and the ticket that it belongs to.
struct request {
  core::command cmd;
  std::uint8_t slot = 0;
  std::uint32_t epoch = 0;  // of the ticket: a later one in that slot hears no more of it
  core::base who{};
  owner_id owner = 0;
  core::slot_id permits = 0;
  bool by_text = false;              // EVAL, which loads the script
  bool unknown = false;              // NOSCRIPT
  bool look = false;                 // at the clock: no claim's
  bool ends_write = false;           // … behind the votes of a write (D4)
  std::optional<token> handed = {};  // on to us, as it was written
  std::uint64_t time = 0;            // of a fenced attempt, in microseconds
  real at = 0;                       // it was written
  channel_id from = 0;               // the client
  core::time_point written{};
  model_reply said{};
  real executed = 0;
  ns shown = 0;  // the node's TIME; 0: it told none
};

// The connection on which a client is told of its turn. Either end may think that it stands.
struct ear {
  std::uint32_t generation = 0;
  bool listens = false;  // as the client knows it
  bool heard = false;    // as the node knows it
  real deaf = 0;         // until then nothing arrives, or no new one can be made
  real haunted = 0;      // until then the node thinks that an earlier one stands
};

struct link {
  ear turns;
  std::uint32_t generation = 0;  // which connection
  std::uint32_t replid = 0;      // of its server at the last set-up
  std::uint32_t tries = 0;       // to take a server from another node, in a row
  bool up = false;
  bool severed = false;  // the server's end is gone, and the client does not know yet
  std::vector<request> unwritten;
  std::vector<request> written;  // not yet answered, in order; the first `executed` are on their
  std::size_t executed = 0;      // way back
  std::vector<request> votes;    // yes, until the clock behind them is known
  real last_request = 0, last_reply = 0, last_heard = 0;
  real blocked_out = 0, blocked_back = 0, deny = 0;
  bool watched = false;  // the hung rule's timer is set
  bool timed = false;    // the timer that finds that out is set
};

// Who executed a round, and when it began.
struct mark {
  core::round_id round = 0;
  core::node_set executed;
  real since = 0;
};

struct ticket : core::line::place {
  core::terms terms;  // the client's, but for the mode
  owner_id owner = 0;
  std::optional<core::claim> claim;
  std::optional<witness> watch;
  core::base who{};
  std::uint32_t epoch = 0;
  real armed = no_time;
  std::uint32_t timer = 0;
  std::size_t pending = 0;  // commands not yet settled
  bool told_end = false;    // the user asks for the next lock
  bool in_line = false;
  std::optional<token> handed;            // on to us: a key that carries it is ours to take
  core::node_set others;                  // were last seen to wait there
  real asked = no_time, waits = no_time;  // has begun, and has a place in a queue since
  std::size_t overtaken = 0;              // since then
  mark confirmed, open;
  bool excused = false;  // it has lost more keys than it withstands, and others hold it too
  std::array<real, nodes_max> voted{};  // when nodes executed the acquire they said yes to
};

// Whether both may have the lock at once.
inline bool may_share(const ticket& a, const ticket& b) noexcept {
  return may_share(a.terms.mode, a.owner, b.terms.mode, b.owner) &&
         a.terms.permits == b.terms.permits;
}

struct client {
  skewed_clock clock;
  core::terms terms;
  bool may_ask = true;  // who a node is
  bool alive = true;
  ns wall_error = 0;      // of its wall clock
  bool sick = false;      // reaches no quorum for a while, also in the calm
  real stands_still = 0;  // until then
  knob_value claims_left = 0;
  std::array<ticket, 5> tickets;
  core::entrance entrance;
  std::size_t turns = 0;     // on their way
  bool listens = false;      // has begun to
  core::node_set others;     // were last seen to wait there
  std::uint32_t accent = 0;  // it calls the nodes by other names than others do, if not 0
  std::optional<core::node_table> nodes;
  std::uint32_t table_timer = 0;
  std::vector<link> links;
};

inline std::string lock_name(std::size_t who, std::uint32_t epoch) {
  return "client " + std::to_string(who) + " lock " + std::to_string(epoch);
}

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_WORLD_PARTS_H
