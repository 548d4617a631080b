// memory_node: a test double for one Redis master. It answers the commands that this library sends,
// and runs its scripts. It has no users, one database, and no network.

#ifndef REDLOCK_LIB_TESTING_MEMORY_NODE_H
#define REDLOCK_LIB_TESTING_MEMORY_NODE_H

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "testing/keyspace.h"
#include "testing/script_engine.h"

namespace redlock::testing {

// `now` is always the node's wall clock, since 1970. Thread safety: one thread at a time.
class memory_node {
 public:
  // One connection.
  class peer {
   public:
    // Receives a published message in RESP. It must not call the node.
    virtual void push(std::string bytes) = 0;

   protected:
    ~peer() = default;
  };

  // What INFO shows, and the conditions under which writes fail.
  struct process_state {
    std::uint64_t run_id = 0;  // must differ between nodes, and after a restart
    std::uint64_t replication_id = 0;
    std::chrono::nanoseconds started{0};
    bool was_promoted = false;
    bool is_replica = false;
    bool is_durable = false;
    bool is_out_of_memory = false;
    bool has_flushed_scripts = false;
    bool can_evict = false;
    std::uint64_t evicted_keys = 0;
  };

  // The engine must outlive the node.
  explicit memory_node(script_engine& engine) noexcept : engine_(engine) {}

  // REQUIRES: at least one word.
  [[nodiscard]] resp_value execute(peer& from, command_words words, std::chrono::nanoseconds now);
  // Ends its subscriptions. Call it before the peer is destroyed.
  void disconnect(const peer& who);

  // Becomes a new process with this state, without scripts and subscribers. The keys stay.
  void restart(const process_state& as);
  void flush_scripts() noexcept {
    scripts_.clear();
    state_.has_flushed_scripts = true;
  }

  [[nodiscard]] process_state& state() noexcept { return state_; }
  [[nodiscard]] keyspace& keys() noexcept { return keys_; }
  [[nodiscard]] const keyspace& keys() const noexcept { return keys_; }

 private:
  struct subscription {
    std::string channel;
    peer* who;
  };

  [[nodiscard]] resp_value run_data_command(command_words words);
  [[nodiscard]] resp_value load_script(std::string_view text);
  [[nodiscard]] resp_value run_script(std::string_view digest, command_words words);
  [[nodiscard]] resp_value publish(std::string_view channel, std::string_view message) const;
  [[nodiscard]] resp_value info(std::string_view section) const;
  [[nodiscard]] std::int64_t subscriptions_of(const peer& who) const;

  script_engine& engine_;
  process_state state_;
  keyspace keys_;
  std::map<std::string_view, const script_engine::script*> scripts_;  // by digest
  std::vector<subscription> subscriptions_;
  std::chrono::nanoseconds now_{0};  // of the current command
  bool has_written_ = false;         // in the current command
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_MEMORY_NODE_H
