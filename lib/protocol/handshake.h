// handshake: the first commands on every connection to a node, and what follows from the replies.
// No socket.
//
// The first write is small, since a server drops a client that sends much before it has
// authenticated. More follow only if the server needs scripts, a promotion record or a stamp.

#ifndef REDLOCK_LIB_PROTOCOL_HANDSHAKE_H
#define REDLOCK_LIB_PROTOCOL_HANDSHAKE_H

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/safety/guard.h"
#include "protocol/identity.h"
#include "protocol/script_cache.h"
#include "protocol/stamp_setup.h"
#include "redlock/options.h"

struct redisReply;

namespace redlock::protocol {

struct handshake_options {
  std::string connection_name;  // The name for CLIENT SETNAME.
  std::string key_prefix;
  core::nanoseconds node_timeout{0};
  bool read_only = false;
  bool only_observes = false;        // True if the client takes no locks, and may have few rights.
  bool requires_noeviction = false;  // True if a server that can evict keys is refused (D10).
  bool records_promotion = false;    // True if the client may write the promotion record (D7).
  bool reads_stamp = false;          // True for a standalone node with the restart guard (D10).
  bool writes_stamp = false;
  bool was_replica = false;  // True if the server was a replica when this client last reached it.
  bool uses_queues = false;
  std::string_view tag = {};  // In a cluster: the hash tag of a slot that the server owns.
};

// Appends AUTH. Without a password it appends PING, whose reply shows whether one is needed.
void append_auth(std::string& out, const credentials& who);

// Appends the first commands of every connection: append_auth(), and CLIENT SETNAME.
void append_login(std::string& out, const credentials& who, std::string_view connection_name);

// Returns the error in the reply to append_auth(), if any. `hint` comes from password_hint().
[[nodiscard]] std::optional<connect_error> read_auth(const redisReply& reply, bool has_password,
                                                     std::string_view hint);

// Writes the promotion record, unless the server has it already (D7). REQUIRES: who.has_ids().
void append_record_promotion(std::string& out, const identity& who);

// Turns the server's error into a connect_error. It counts as a denial if only an operator can end
// it.
[[nodiscard]] connect_error error_from_reply(std::string_view what, const redisReply& reply);

// What is known about a server after the handshake.
struct server_info {
  identity who;
  script_cache scripts;
  core::clock_sample clock;
  core::nanoseconds round_trip{0};
  bool allows_queues = true;
  stamp_access stamp;
  std::string marker_denial;  // The server's error if the user may not read markers; else empty.
  bool durable = false;  // True if declared durable, unless the server's settings contradict that.
  std::string not_durable;  // The contradicting setting, such as "appendfsync is everysec".
  // A lower bound on the age of its promotion record, if it has one that applies (D7).
  std::optional<core::nanoseconds> record_age;
  // True if writing the record has failed with a transient error.
  bool must_rewrite_record = false;
  std::string record_error;  // Why the record could not be written; empty if it could.
  std::string write_error;   // An error that has shown that it refuses writes; empty if none.
  std::string warning;  // A warning that does not keep the server from being a node; empty if none.
};

class handshake {
 public:
  explicit handshake(server_info& server) noexcept : server_(server) {}

  // For any other stamp_setup of the same link.
  [[nodiscard]] std::optional<std::uint64_t>& last_process() noexcept { return last_process_; }

  // Starts a new handshake, and appends its first commands.
  void begin(std::string& out, const credentials& who, const endpoint& to,
             const handshake_options& s, core::time_point now);

  // The result of a reply. `known`: who.process() is now set, unless the server hides it. `failed`:
  // why() has the reason. `follow_up`: the caller must call follow_up().
  enum class step : std::uint8_t { more, known, follow_up, failed, done };
  [[nodiscard]] step on_reply(const redisReply& reply, core::time_point now);

  // Appends the commands that write the promotion record (D7), set the stamp up (D10) and load
  // scripts, as needed.
  void follow_up(std::string& out);

  [[nodiscard]] const connect_error& error() const noexcept { return *error_; }

  // True if all reads before the first script have been answered, and that script has not.
  [[nodiscard]] bool awaits_first_script() const noexcept {
    return read_ < due_.size() && due_[read_] == &handshake::on_script && next_script_ == 0;
  }
  [[nodiscard]] bool is_following_up() const noexcept { return is_following_up_; }
  // True if the follow-up loads scripts, which includes the stamp's trace.
  [[nodiscard]] bool loads_scripts() const noexcept {
    return !to_load_.empty() || stamp_replies_ > 0;
  }

 private:
  using reading = void (handshake::*)(const redisReply&, core::time_point);
  void ask(std::string& out, std::initializer_list<std::string_view> command, reading then);

  void on_auth(const redisReply& reply, core::time_point now);
  void on_optional(const redisReply& reply, core::time_point now);
  void on_info(const redisReply& reply, core::time_point now);
  void on_server(const redisReply& reply, core::time_point now);
  void on_replication(const redisReply& reply, core::time_point now);
  void on_memory(const redisReply& reply, core::time_point now);
  void on_stats(const redisReply& reply, core::time_point now);
  void on_node_id(const redisReply& reply, core::time_point now);
  void on_marker(const redisReply& reply, core::time_point now);
  void on_select(const redisReply& reply, core::time_point now);
  void on_script(const redisReply& reply, core::time_point now);
  void on_trial_load(const redisReply& reply, core::time_point now);
  void on_loaded(const redisReply& reply, core::time_point now);
  void on_time(const redisReply& reply, core::time_point now);
  void on_queue(const redisReply& reply, core::time_point now);
  void on_config(const redisReply& reply, core::time_point now);
  void on_persistence(const redisReply& reply, core::time_point now);
  void on_record(const redisReply& reply, core::time_point now);
  void on_record_read(const redisReply& reply, core::time_point now);
  void on_stamp(const redisReply& reply, core::time_point now);
  [[nodiscard]] bool plan_follow_up();
  [[nodiscard]] bool plan_stamp_round(core::time_point now);
  [[nodiscard]] bool apply_record();
  void check_durable_in(std::string_view info);
  void check_durable(std::string_view name, std::string_view value);

  server_info& server_;
  endpoint to_;
  std::optional<connect_error> error_;
  std::string_view password_hint_;
  std::vector<reading> due_;  // The function that reads each expected reply.
  std::size_t read_ = 0;      // How many of those replies have arrived.
  // The script that the next reply is about: an index of all scripts, and later of to_load_.
  std::size_t next_script_ = 0;
  std::vector<std::size_t> to_load_;
  core::nanoseconds node_timeout_{0};
  bool is_following_up_ = false;
  core::time_point last_reply_at_{};
  bool is_known_ = false;  // True if the latest reply has identified the server.
  bool has_password_ = false;
  bool is_read_only_ = false;
  bool requires_noeviction_ = false;
  bool was_replica_ = false;
  bool checks_record_ = false;  // True if the restart guard is on.
  bool writes_record_ = false;
  bool may_load_ = true;  // False once SCRIPT LOAD has failed.
  bool reads_stamp_ = false;
  std::optional<std::uint64_t> last_process_;
  stamp_setup stamp_{server_.stamp, last_process_};
  std::string stamp_commands_;  // Its next round, and the number of replies to that.
  std::size_t stamp_replies_ = 0;
  std::string marker_key_;  // The marker that on_marker() is about.
  std::string record_;      // The promotion record as it was read; empty if there is none.
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_HANDSHAKE_H
