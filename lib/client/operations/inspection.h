// inspection: asks all nodes who holds a resource and who waits for it, and combines their replies
// into a lock_status. It ends when all nodes have answered, or after a timeout.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H

#include <functional>
#include <string>
#include <vector>

#include "client/operations/owning_list.h"
#include "client/topology/node_pool.h"
#include "client/transport/sender.h"
#include "protocol/stored_format.h"
#include "redlock/result.h"
#include "redlock/status.h"

namespace redlock::client {

class inspection;

// queue_inspection: reads one resource's queues on its nodes, and lists the clients in them.
//
// It sends LLEN, and then LINDEX for each of the first entries, since the documented ACL does not
// allow LRANGE. The result is only informative, so an error just leaves something out.
//
// Thread safety: the loop thread. The object must not be destroyed while a node is pending().
class queue_inspection final : public sender {
 public:
  // `key` must outlive this object. `prefix_size` is the length of options::key_prefix.
  queue_inspection(node_pool& nodes, const std::string& key, std::size_t prefix_size,
                   inspection& of) noexcept
      : pool_(nodes), key_(key), prefix_size_(prefix_size), inspection_(of) {}

  // Starts to read the queue on node n, unless that has begun. REQUIRES: the node is up or
  // expected.
  void ask(core::node_id n, core::time_point now);
  // Sends no further commands.
  void stop() noexcept { is_stopped_ = true; }
  // The nodes that still owe a reply.
  [[nodiscard]] core::node_set pending() const noexcept { return pending_; }

  // Sets `to.waiting` and `to.waiters` from the replies so far.
  void report(lock_status& to, core::time_point now);

 private:
  struct queue {
    std::optional<std::size_t> length;  // Empty until LLEN has been answered.
    std::vector<protocol::queue_entry> entries;
    std::size_t next_index = 0;  // The entry that the next LINDEX reads.
    std::size_t unsettled = 0;   // The number of commands without a result.
  };

  bool wants(const core::command&, core::time_point) noexcept override { return !is_stopped_; }
  const protocol::call_words& on_write(const core::command& c, core::time_point) noexcept override;
  void on_result(const core::command& c, const protocol::node_reply& r,
                 core::time_point now) noexcept override;
  // The first command to a node asks for the length of its queue, and each later one for an entry.
  void send(core::node_id n, core::time_point now);

  node_pool& pool_;
  const std::string& key_;
  const std::size_t prefix_size_;
  inspection& inspection_;
  const core::lane_id lane_ = pool_.lane_of(key_);
  protocol::call_words question_;
  std::vector<queue> queues_;  // The queue on each node.
  core::node_set pending_;
  bool is_stopped_ = false;
};

// The owning_list destroys an inspection once all its commands have a result. Thread safety: the
// loop thread.
class inspection final : public sender, public timer {
 public:
  using callback = std::function<void(result<lock_status>)>;
  enum class scope : bool { holders, with_waiters };

  inspection(loop_context& loop, const settings& config, node_pool& nodes,
             owning_list<inspection>& list, std::string_view key, scope what, callback then);
  inspection(const inspection&) = delete;
  inspection& operator=(const inspection&) = delete;
  ~inspection();

  void start(core::nanoseconds delay, core::time_point now) noexcept;
  // Ends the inspection with errc::shut_down.
  void close() noexcept;
  // Called when the queue_inspection has received all the replies of one node.
  void on_queue_read() noexcept;

  [[nodiscard]] bool has_ended() const noexcept { return ended_; }
  [[nodiscard]] bool is_finished() const noexcept { return ended_ && awaited().empty(); }

  std::uint32_t index = 0;  // The owning_list uses `index` and `is_removed`.
  bool is_removed = false;

 private:
  bool wants(const core::command&, core::time_point) noexcept override { return !ended_; }
  const protocol::call_words& on_write(const core::command& c, core::time_point) noexcept override;
  void on_result(const core::command& c, const protocol::node_reply& r,
                 core::time_point now) noexcept override;
  void on_time(core::time_point now) noexcept override;
  [[nodiscard]] core::node_set awaited() const noexcept { return pending_ | queues_.pending(); }
  void ask(core::time_point now) noexcept;
  void ask_node(core::node_id n, core::time_point now) noexcept;
  [[nodiscard]] bool was_cut_off(core::node_id n, const protocol::node_reply& r) const noexcept;
  void end() noexcept;
  void read(core::node_id n, const protocol::node_reply& r, core::time_point now);
  void count();
  [[nodiscard]] std::optional<std::uint64_t> agreed_counter() const;

  loop_context& loop_;
  const settings& settings_;
  node_pool& pool_;
  const std::string key_;
  const core::lane_id lane_ = pool_.lane_of(key_);
  const lane_nodes& nodes_ = pool_.lane(lane_);
  owning_list<inspection>& list_;
  const scope scope_;
  queue_inspection queues_{pool_, key_, settings_.key_prefix.size(), *this};
  protocol::call_words question_;  // The buffer for the commands that are being written.
  callback then_;
  lock_status found_;                    // The result so far.
  std::vector<std::uint64_t> counters_;  // Each node's fence counter; 0 if unknown.
  core::node_set pending_;               // The nodes that still owe a reply about the key.
  core::node_set has_hash_;     // The nodes whose key is not a string, and is read again as a hash.
  core::node_set asked_again_;  // The nodes whose read was repeated after a reconnect.
  std::size_t replies_ = 0;     // The number of nodes that have answered without a fault.
  core::time_point asked_at_{};
  core::time_point ends_at_{};
  core::time_point first_reads_end_at_;  // Like ends_at_, but without the time for second reads.
  bool ended_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H
