// handshake: the first commands on every connection to a node, and what follows from the replies.
// No socket.
//
// The first write is small, since a server drops a client that sends much before it has
// authenticated. A second one follows only if the server needs scripts or a promotion record.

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
#include "redlock/options.h"

struct redisReply;

namespace redlock::protocol {

struct handshake_options {
  std::string connection_name;  // as CLIENT SETNAME takes it
  std::string key_prefix;
  core::nanoseconds node_timeout{0};
  bool read_only = false;
  bool requires_noeviction = false;  // D10
  bool records_promotion = false;    // D7
  bool was_replica = false;          // when this client last reached the node
  bool uses_queues = false;
  std::string_view tag = {};  // in a cluster, of a slot that the server owns
};

// AUTH, or PING, which asks whether a password is needed.
void append_auth(std::string& out, const credentials& who);

// What each of the client's connections starts with: append_auth(), and CLIENT SETNAME.
void append_login(std::string& out, const credentials& who, std::string_view connection_name);

// Why the reply to append_auth() is a refusal, if it is one. `hint`: from password_hint().
[[nodiscard]] std::optional<connect_error> read_auth(const redisReply& reply, bool has_password,
                                                     std::string_view hint);

// Writes the promotion record, unless the server has it already (D7). REQUIRES: who.has_ids().
void append_record_promotion(std::string& out, const identity& who);

// A refusal in the server's own words. It is for good if only an operator can end it.
[[nodiscard]] connect_error error_from_reply(std::string_view what, const redisReply& reply);

// What is known of a server after the set-up.
struct server_info {
  identity who;
  script_cache scripts;
  core::clock_sample clock;
  core::nanoseconds round_trip{0};
  bool allows_queues = true;
  bool durable = false;     // as declared, unless the server says otherwise
  std::string not_durable;  // what it says instead: "appendfsync is everysec"
  // The least age of its promotion record, if that applies to this process (D7).
  std::optional<core::nanoseconds> record_age;
  bool must_rewrite_record = false;  // with a transient error, so it is to be written again
  std::string warning;               // about a server that may be a node all the same; empty: none
};

class handshake {
 public:
  explicit handshake(server_info& server) noexcept : server_(server) {}

  // Begins anew, and appends the commands for this node.
  void begin(std::string& out, const credentials& who, const endpoint& to,
             const handshake_options& s, core::time_point now);

  // What the next reply leads to. `known`: who.process() is known now, if the server tells it.
  // `failed`: why() says why. `follow_up`: call follow_up().
  enum class step : std::uint8_t { more, known, follow_up, failed, done };
  [[nodiscard]] step on_reply(const redisReply& reply, core::time_point now);

  // Appends the commands that write the promotion record (D7) and load scripts, as needed.
  void follow_up(std::string& out);

  [[nodiscard]] const connect_error& error() const noexcept { return *error_; }

  [[nodiscard]] bool is_following_up() const noexcept { return is_following_up_; }
  [[nodiscard]] bool loads_scripts() const noexcept { return !to_load_.empty(); }  // in that

 private:
  using reading = void (handshake::*)(const redisReply&, core::time_point);
  void ask(std::string& out, std::initializer_list<std::string_view> command, reading then);

  void on_auth(const redisReply& reply, core::time_point now);
  void on_name(const redisReply& reply, core::time_point now);
  void on_info(const redisReply& reply, core::time_point now);
  void on_server(const redisReply& reply, core::time_point now);
  void on_replication(const redisReply& reply, core::time_point now);
  void on_memory(const redisReply& reply, core::time_point now);
  void on_stats(const redisReply& reply, core::time_point now);
  void on_node_id(const redisReply& reply, core::time_point now);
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
  [[nodiscard]] bool plan_follow_up();
  [[nodiscard]] bool apply_record();
  void disregard_durable(std::string_view setting, std::string_view value);

  server_info& server_;
  endpoint to_;
  std::optional<connect_error> error_;
  std::string_view password_hint_;
  std::vector<reading> due_;     // one for each command
  std::size_t read_ = 0;         // of these
  std::size_t next_script_ = 0;  // to be answered: of all scripts, and later of to_load_
  std::vector<std::size_t> to_load_;
  core::nanoseconds node_timeout_{0};
  bool is_following_up_ = false;
  bool is_known_ = false;  // since the last reply
  bool has_password_ = false;
  bool is_read_only_ = false;
  bool requires_noeviction_ = false;
  bool was_replica_ = false;
  bool checks_record_ = false;  // the restart guard is on
  bool writes_record_ = false;
  std::string record_;  // as read; empty if there is none
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_HANDSHAKE_H
