// queue_inspection: reads the queues of one resource on its nodes, and lists the clients in them.
//
// It sends LLEN, and LINDEX for each of the first entries, since the clients' ACL has no LRANGE.
// All that it finds are hints, so an error of any kind only leaves something out.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_QUEUE_INSPECTION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_QUEUE_INSPECTION_H

#include <string>
#include <vector>

#include "client/topology/node_pool.h"
#include "client/transport/sender.h"
#include "protocol/queue_entry.h"
#include "redlock/status.h"

namespace redlock::client {

// Lives on the loop thread, and must not be destroyed while a node is pending().
class queue_inspection final : public sender {
 public:
  class handler {
   public:
    virtual void on_queue_read() noexcept = 0;  // a node is no longer pending()

   protected:
    ~handler() = default;
  };

  // `key` must outlive it. `prefix_size` is that of options::key_prefix.
  queue_inspection(node_pool& nodes, const std::string& key, std::size_t prefix_size,
                   handler& h) noexcept
      : pool_(nodes), key_(key), prefix_size_(prefix_size), handler_(h) {}

  void ask(core::node_id n, core::time_point now);  // REQUIRES: the node is reachable
  void stop() noexcept { is_stopped_ = true; }      // sends nothing more
  [[nodiscard]] core::node_set pending() const noexcept { return pending_; }

  // Sets `waiting` and `waiters` from the replies so far.
  void report(lock_status& to, core::time_point now);

 private:
  struct queue {
    std::optional<std::size_t> length;
    std::vector<protocol::queue_entry> entries;
    std::size_t unsettled = 0;  // commands
  };

  bool wants(const core::command&, core::time_point) noexcept override { return !is_stopped_; }
  const protocol::call_words& on_write(const core::command& c, core::time_point) noexcept override;
  void on_settled(const core::command& c, const protocol::node_reply& r,
                  core::time_point now) noexcept override;
  // Round 0 asks for the length, and round k for the k-th entry.
  void send(core::node_id n, core::round_id round, core::time_point now);

  node_pool& pool_;
  const std::string& key_;
  const std::size_t prefix_size_;
  handler& handler_;
  const core::lane_id lane_ = pool_.lane_of(key_);
  protocol::call_words question_;
  std::vector<queue> queues_;  // by node
  core::node_set pending_;
  bool is_stopped_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_QUEUE_INSPECTION_H
