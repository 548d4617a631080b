// Queries: the plain Redis commands that a client sends to a master besides its lock scripts.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_QUERIES_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_QUERIES_H

#include <optional>
#include <string>
#include <string_view>

#include "client/transport/command_pipeline.h"
#include "core/safety/lanes.h"
#include "core/safety/role_check.h"
#include "core/safety/voter_guard.h"
#include "protocol/reader.h"

namespace redlock::client {

// Receives what the queries on one connection find out. Each function may end the connection.
class query_listener {
 public:
  // TIME has been answered; `sample` is empty after an error. Returns true if the server's clock
  // has stepped forward.
  virtual bool on_clock(const std::optional<core::clock_sample>& sample,
                        core::time_point now) noexcept = 0;
  // A voter's marker was read, followed by the clock sample `s`. Returns true if the votes that the
  // server gave before this read are valid.
  virtual bool on_marker(core::voter_id v, const std::optional<core::marker>& read,
                         const core::clock_sample& s) noexcept = 0;
  virtual void on_marker_error(core::voter_id v, const redisReply& error,
                               core::time_point now) noexcept = 0;
  // `seen` is the reply to an INFO replication that was written at `sent`.
  virtual void on_replication(const protocol::identity& seen, core::time_point sent,
                              core::time_point now) noexcept = 0;
  // The promotion record was read again, and has this time on the server's clock.
  virtual void on_promotion_record(core::milliseconds recorded, core::time_point now) noexcept = 0;
  // The guard of a voter's stamp has changed.
  virtual void on_stamps_changed(core::time_point now) noexcept = 0;
  // The warning about eviction, the stamp or about a ttl_limit may have changed.
  virtual void on_warnings_changed() noexcept = 0;
  // The write_check has changed the server's trouble_record.
  virtual void on_writes_changed() noexcept = 0;
  virtual void on_probe_error(std::string_view text) noexcept = 0;
  // Must end the connection.
  virtual void fail(protocol::connect_error why, core::time_point now) noexcept = 0;

 protected:
  ~query_listener() = default;
};

// health_check: notices on an open connection that the server's role (D2, D3) or its eviction
// policy (D10) has changed. It does the I/O for the connection's core::role_check, and writes and
// reads the promotion record (D7).
//
// Thread safety: the loop thread.
class health_check final : private query {
 public:
  health_check(command_pipeline& pipeline, query_listener& l, protocol::server_info& server,
               bool requires_noeviction) noexcept
      : pipeline_(pipeline),
        listener_(l),
        server_(server),
        requires_noeviction_(requires_noeviction) {}

  // The handshake of a new connection has succeeded.
  void on_set_up() noexcept { role_.on_set_up(server_.who.is_verified(), server_.clock.sent); }
  // Queues the periodic INFO commands. A section that the server did not answer in the handshake is
  // left out. Also writes or reads the promotion record again, if that has failed with a transient
  // error. `refuses_writes` says whether the server is known to do so.
  void start(bool refuses_writes);
  void read_role() { enqueue(replication); }
  void record_promotion() { enqueue(record_write); }
  // Reads the promotion record. No vote on an acquire or adoption counts until it has arrived.
  void read_record();
  // Writes a check of the role ahead of `c`, if its vote would not count without one.
  void on_script_write(const core::command& c, core::time_point now) noexcept {
    if (role_.is_due(c, now)) write({.plain = this, .step = replication}, now);
  }

  [[nodiscard]] const core::role_check& role() const noexcept { return role_; }

 private:
  enum step : std::uint8_t { replication, memory, stats, record_write, record_read };

  void enqueue(step s) { pipeline_.enqueue({.plain = this, .step = s}); }
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void on_replication(const redisReply& reply, core::time_point sent,
                      core::time_point now) noexcept;
  void on_record(const redisReply& reply, core::time_point now) noexcept;

  command_pipeline& pipeline_;
  query_listener& listener_;
  protocol::server_info& server_;
  const bool requires_noeviction_;
  core::role_check role_;
  std::uint32_t checks_ = 0;  // The number of calls of start() so far.
};

// limit_mismatch_check: finds out whether the clients of one server disagree about its ttl_limit
// (D11). The clients share two expiring keys on the server, called notes. One note holds the
// shortest guard of any client, and the other holds the longest TTL of any client. A mismatch only
// causes a warning.
//
// A client without a ttl_limit writes nothing, unless it finds a guard that is too short for its
// own TTLs.
//
// Thread safety: the loop thread.
class limit_mismatch_check final : private query {
 public:
  limit_mismatch_check(command_pipeline& pipeline, query_listener& l, const settings& config,
                       std::size_t entry);

  // Reads the two shared keys (the notes), and then writes those that need an update. `tag` is the
  // hash tag of a slot that the server owns.
  void check(std::string_view tag);
  void on_disconnected() noexcept { is_denied_ = false; }

  [[nodiscard]] std::optional<node_warning> warning() const;

 private:
  enum step : std::uint8_t { read_guard, read_ttl, write_guard, write_ttl };
  // An expiring key that the clients of a server share. It holds either their shortest guard or
  // their longest TTL.
  struct note {
    core::milliseconds own;                         // This client's value.
    std::optional<core::milliseconds> stored = {};  // The value last read from the server.
    core::time_point refresh_at{};  // When to write the note again, before it expires.
  };

  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void write_if_due(note& n, step with, core::time_point now);
  // True if another client's guard is shorter than this client's longest TTL.
  [[nodiscard]] bool is_guard_too_short() const noexcept {
    return shortest_guard_.stored && *shortest_guard_.stored < longest_ttl_.own;
  }

  command_pipeline& pipeline_;
  query_listener& listener_;
  const bool has_limit_;
  const bool may_write_;
  std::string_view tag_;
  note shortest_guard_;
  note longest_ttl_;
  // True once this connection was denied the keys. Asking again would fill the ACL log.
  bool is_denied_ = false;
};

// What an inspection reads from one node.
enum class inspect_kind : std::uint8_t {
  key,           // The lock's key, with protocol::append_inspect().
  hash,          // The holders in its hash, with protocol::append_inspect_holders().
  queue_length,  // The length of the lock's queue, with LLEN.
  queue_entry,   // One entry of that queue, with LINDEX.
};

// inspect_reader: writes the commands that inspect a lock on one server, and combines their replies
// into one result.
//
// Thread safety: the loop thread.
class inspect_reader final : private query {
 public:
  explicit inspect_reader(command_pipeline& pipeline) noexcept : pipeline_(pipeline) {}

  // `from` supplies the commands' text, and gets one result for all of their replies.
  void enqueue(sender& from, core::node_id n, inspect_kind kind, core::voter_id v);
  void on_disconnected() noexcept {
    counter_denied_until_ = length_denied_until_ = entries_denied_until_ = {};
  }

  // Each of the next three functions returns false for a while after the server has denied its
  // command. Repeating a denied command would fill the server's ACL log.
  [[nodiscard]] bool may_read_counter(core::time_point now) const noexcept {
    return now >= counter_denied_until_;
  }
  [[nodiscard]] bool may_read_length(core::time_point now) const noexcept {
    return now >= length_denied_until_;
  }
  [[nodiscard]] bool may_read_entries(core::time_point now) const noexcept {
    return now >= entries_denied_until_;
  }

 private:
  // Says which reply is expected. A request gets one or more replies. The first four values stand
  // for the last reply of a request, which completes its result. The other three stand for replies
  // that come before the last one.
  enum step : std::uint8_t {
    value_again,
    hash_fields,
    queue_length,
    queue_entry,
    key_left,
    value,
    counter
  };

  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;

  command_pipeline& pipeline_;
  protocol::inspect_prelude prelude_;
  core::time_point counter_denied_until_{};
  core::time_point length_denied_until_{};
  core::time_point entries_denied_until_{};
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_NODE_QUERIES_H
