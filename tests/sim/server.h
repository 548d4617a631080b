// server: a simulated Redis process, with its own clock and faults. A memory_node holds its keys
// and runs the scripts.

#ifndef REDLOCK_TESTS_SIM_SERVER_H
#define REDLOCK_TESTS_SIM_SERVER_H

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "protocol/batch.h"
#include "sim/accept_queue.h"
#include "sim/run_state.h"
#include "sim/stored_lock.h"
#include "testing/memory_node.h"

namespace redlock::sim {

inline constexpr std::size_t zones = 3;

// A client's node list: for each position, the node's number in the world (see layout.h).
using node_list = std::vector<core::node_id>;

// By resource: the name of its key on each node of a deployment.
using key_names = std::array<std::vector<std::string>, lock_keys.size()>;

// The permissions of one client on a server.
struct account {
  bool may_use_info = true;
  bool may_use_queues = true;
  bool may_load_scripts = true;
  bool may_use_digests = true;
  // If not 0, the client sees different run IDs, and so chooses different leads.
  std::uint64_t run_id_mask = 0;
  real denied_until = 0;
};

// A script that a server has run on a lock.
struct script_run {
  protocol::script what;
  std::size_t key = 0;
  core::node_id vote = 0;
  // The token that the script got. For a join or leave, this is the waiter's name, which starts
  // with the token's base.
  std::string_view token;
  bool has_set_key = false;
  bool is_look = false;  // True for a join that only looks for waiters on another lead (W10).
  std::int64_t number =
      0;  // The reply, if it is a number. For a fenced acquire, that is the fence.
};

class server {
 public:
  using script_observer = std::function<void(const server&, const script_run&)>;
  server(run_state& run, std::size_t number, script_observer on_script);

  [[nodiscard]] testing::resp_value execute(testing::memory_node::peer& from, const account& as,
                                            testing::command_words words);
  // Makes every WATCH on this key fail, even if the key gets the same value back.
  void touch(const std::string& key) { ++touches_[key]; }
  void disconnect(const testing::memory_node::peer& who) { node_.disconnect(who); }

  // Makes the server a member of a Sentinel group or a cluster, whose nodes are numbered from
  // `first`.
  void join_deployment(core::node_id first, key_names names);
  [[nodiscard]] core::node_id first_vote() const noexcept { return first_vote_; }
  // True if the server is that node, or belongs to its Sentinel group or cluster.
  [[nodiscard]] bool may_serve(core::node_id vote) const noexcept {
    return vote >= first_vote_ && vote < first_vote_ + names_[0].size();
  }

  [[nodiscard]] ns local_time() const noexcept { return clock.at(run_.now()); }
  // Returns the resource's stored holders, on all nodes that this server serves.
  [[nodiscard]] const std::vector<stored_holder>& holders(std::size_t key) const {
    return locks_.at(key);
  }
  [[nodiscard]] bool is_free(std::size_t key) const;
  [[nodiscard]] bool has_counter(std::size_t key);
  [[nodiscard]] core::node_set taken_votes(std::size_t key) const;
  [[nodiscard]] bool was_taken_since(std::size_t key, real since) const;
  [[nodiscard]] bool has_waiter(std::size_t key, core::node_id vote, std::string_view base) const;

  [[nodiscard]] std::uint64_t run_id() const noexcept { return run_id_; }
  [[nodiscard]] std::uint64_t replication_id() noexcept { return node_.state().replication_id; }
  [[nodiscard]] testing::keyspace& keys() noexcept { return node_.keys(); }
  // Call after a replication or migration has changed keys().
  void on_keys_moved();

  // The functions from here on inject faults. restart() keeps the keys.
  void restart(real up_at);
  void lose_files();  // Deletes all keys and the snapshot.
  void replace_by_replica(real up_at);
  void demote(real until);
  void change_replication_id();  // Redis does this when a master gets its first replica.
  void flush_scripts() noexcept { node_.flush_scripts(); }
  void put_foreign_key(const testing::keyspace::entry& e);
  void remove_stuck_key();
  void lose_locks();  // Deletes the locks and their fence counters.
  void count_eviction() noexcept { ++node_.state().evicted_keys; }
  void lose_counters();
  void lose_queues();
  void restore_snapshot();  // Brings back the keys of some earlier moment.

  const core::node_id id;
  // If this function is set and returns a reply, the server sends that reply and does not run the
  // command. The simulated Sentinel groups and clusters use it.
  std::function<std::optional<testing::resp_value>(testing::command_words)> intercept;
  skewed_clock clock;
  bool has_stepped_back = false;
  // When each of these faults ends.
  real down = 0, stopped = 0, slow = 0, refuses = 0, out_of_memory = 0, errors = 0, loads = 0;
  ns lag = 0;         // The extra delay of each reply.
  ns lag_spread = 0;  // Each reply gets a further random delay, up to this.
  // If not 0, the server reads its connections only at this interval, as if other clients kept it
  // busy.
  ns cycle = 0;
  accept_queue accepts;
  // When the server last forgot keys, and when its clock last stepped. Only faults that a guard can
  // detect are recorded here.
  real forgot = no_time, stepped = no_time;
  real lost = no_time;  // When it last lost keys while running, if a stamp shows that (D10).
  // True once this process has set a lock's key. An earlier loss needs no guard.
  bool has_voted = false;
  real busy = 0;  // When the server will have run all commands that have arrived so far.
  real restarted = no_time;
  real lost_counter = no_time;
  // The latest expiry, on this server's clock, among the locks that came from other servers.
  ns inherited_until = 0;
  real promoted = no_time;  // When the server was promoted from a replica.
  real recorded = no_time;  // When a client wrote the promotion record (D7).

 private:
  [[nodiscard]] const char* refusal_of(const account& as, testing::command_words words);
  [[nodiscard]] std::optional<testing::resp_value> watch(const testing::memory_node::peer& from,
                                                         testing::command_words words);
  [[nodiscard]] std::string version_of(const std::string& key);
  void after_script(testing::command_words words, const testing::resp_value& reply);
  void after_batch(protocol::batch_kind kind, testing::command_words words,
                   const testing::resp_value& reply);
  void report(protocol::script what, std::string_view name, testing::command_words arguments,
              const testing::resp_value& reply);
  void read_locks();
  void read_lock(std::size_t key);
  void on_promotion_recorded();

  run_state& run_;
  const script_observer on_script_;
  core::node_id first_vote_ = id;
  key_names names_{{{std::string(lock_keys[0])}, {std::string(lock_keys[1])}}};
  testing::memory_node node_;
  testing::keyspace snapshot_;
  // Maps the digest of a script to that of its broken variant. The script engine owns the strings.
  std::map<std::string_view, std::string_view> variants_;
  std::map<const testing::memory_node::peer*, std::map<std::string, std::string>> watches_;
  std::map<std::string, int> touches_;
  std::uint64_t run_id_ = 0;
  real replica_until_ = 0;
  std::array<std::vector<stored_holder>, lock_keys.size()> locks_;
  // By resource: the last time at which read_lock() replaced a list of holders that was not empty.
  // was_taken_since() needs this for holders that are no longer in `locks_`.
  std::array<real, lock_keys.size()> taken_until_{-1, -1};
};

using server_list = std::deque<server>;

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_SERVER_H
