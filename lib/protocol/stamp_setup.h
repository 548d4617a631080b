// stamp_setup: what a connection to a standalone node does before its first vote, so that a later
// flush cannot pass for a database that was never used (D10). No socket.
//
// The *trace* is a script that clients load before they vote, and that a flush leaves in the cache.
// A stamp that existed while there was no trace is older than any vote, and is backdated to 0:
//
//     look:     probe the trace, and read the stamp. Usually that is all.
//     propose:  write a candidate for the stamp, read it, and probe the trace again.
//     finish:   backdate the candidate, load the trace, and read the stamp.

#ifndef REDLOCK_LIB_PROTOCOL_STAMP_SETUP_H
#define REDLOCK_LIB_PROTOCOL_STAMP_SETUP_H

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/identity.h"

struct redisReply;

namespace redlock::protocol {

// What a connection knows about its stamp.
struct stamp_access {
  // True once this connection may count votes: the trace is loaded, or the user cannot load it.
  bool is_set_up = false;
  std::string denial;  // The server's error if the user may not use the stamp; else empty.
  std::string error;   // Why the stamp could not be read or written the last time; else empty.
  // The stamp as the setup has last read it, and the clock sample that followed.
  std::string value;
  core::clock_sample clock;

  // Sets `denial` or `error`.
  void on_error(const redisReply& reply);
};

class stamp_setup {
 public:
  // Both must outlive the setup. `last_process` is the hashed run ID with which a setup of this
  // link has last finished. A trace that is missing from that process was lost, and proves nothing.
  stamp_setup(stamp_access& result, std::optional<std::uint64_t>& last_process) noexcept
      : result_(result), last_process_(last_process) {}

  // Starts again. Each round returns the number of replies that on_reply() must get before the
  // next one, or 0 if the setup has ended. Without `may_write`, it only reads the stamp, and leaves
  // the connection unable to vote.
  [[nodiscard]] std::size_t first_round(std::string& out, int database, bool may_write,
                                        core::time_point now);
  // `may_load` is false if the user is known to lack SCRIPT LOAD.
  [[nodiscard]] std::size_t next_round(std::string& out, const identity& server, bool may_load,
                                       core::time_point now);
  void on_reply(const redisReply& reply, core::time_point now);

 private:
  enum class round : std::uint8_t { look, propose, finish };
  enum class step : std::uint8_t { probe, read, time, write, flushes, trial_load, load };
  enum class trace : std::uint8_t { unknown, missing, loaded };

  void ask(std::string& out, std::initializer_list<std::string_view> command, step s);
  void probe(std::string& out);
  void read_stamp_and_clock(std::string& out, core::time_point now);

  stamp_access& result_;
  std::optional<std::uint64_t>& last_process_;
  bool may_write_ = false;
  bool may_backdate_ = false;
  std::string key_;
  std::string trace_text_;
  round round_ = round::finish;
  trace trace_ = trace::unknown;
  std::vector<step> due_;  // The commands of this round.
  std::size_t read_ = 0;   // How many of their replies have arrived.
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_STAMP_SETUP_H
