// node_pool: the sessions of all nodes, and what is known about them (core/safety/node_table.h).

#ifndef REDLOCK_LIB_CLIENT_NODES_NODE_POOL_H
#define REDLOCK_LIB_CLIENT_NODES_NODE_POOL_H

#include <memory>
#include <string>
#include <vector>

#include "client/nodes/node_session.h"

namespace redlock::client {

// Thread safety: the loop thread.
class node_pool final : private timer, private node_session::coordinator {
 public:
  class observer {
   public:
    virtual void on_nodes_changed(const core::node_table::effects& e,
                                  core::time_point now) noexcept = 0;
    virtual void on_queues_changed(core::time_point now) noexcept = 0;
    virtual void on_wakeup(core::node_id from, const protocol::call_message& m,
                           core::time_point now) noexcept = 0;

   protected:
    ~observer() = default;
  };

  node_pool(scheduler& loop, const settings& config, status_cache& status);

  // The observer must live until stop().
  void start(observer& o, core::time_point now) noexcept;
  void on_closing() noexcept;
  void stop(core::time_point now) noexcept;

  // These queue a command until flush(). REQUIRES: its node is up or fresh.
  void send(sender& from, const core::command& c, core::time_point now);
  void send_inspect(sender& from, const core::command& c, core::time_point now);
  // Returns false if there was nothing to write.
  bool flush(core::time_point now) noexcept;

  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] const node_session& operator[](core::node_id n) const noexcept {
    return *nodes_[n];
  }
  [[nodiscard]] const core::node_table& table() const noexcept { return table_; }
  [[nodiscard]] core::node_view view() const noexcept { return queues_.view(table_); }
  [[nodiscard]] std::optional<core::node_id> lead_of(std::string_view key) const noexcept {
    return queues_.lead_of(core::hash_of(key), table_);
  }
  // Those of view().denied that may accept the next credentials. They end no wait (D8).
  [[nodiscard]] core::node_set denied_for_now() const noexcept;
  // Whether the client's login and permissions have been right at some time.
  [[nodiscard]] bool has_worked() const noexcept;
  [[nodiscard]] core::node_set busy_nodes() const noexcept;
  // Those that are up, and have not owed a reply in silence for a node timeout.
  [[nodiscard]] core::node_set answering_nodes() const noexcept;
  [[nodiscard]] core::nanoseconds slowest_round_trip() const noexcept;  // of the responsive nodes
  // The channel on which this client receives wake-ups.
  [[nodiscard]] const std::string& channel() const noexcept { return channel_; }

  // The median of the nodes' wall clocks, in microseconds since 1970. It is the same for the same
  // `now`, so that locks that are taken together get the same fence.
  [[nodiscard]] std::uint64_t median_time(core::time_point now) noexcept;
  // The wall clock of one node, since 1970.
  [[nodiscard]] core::nanoseconds time_on(core::node_id n, core::time_point now) const noexcept {
    return now.time_since_epoch() + table_.wall_ahead(n, scheduler_.wall_ahead_of(now));
  }

 private:
  void on_time(core::time_point now) noexcept override { apply(table_.on_timer(now), now); }
  void apply(const core::node_table::effects& e, core::time_point now) noexcept override;
  void on_queues_changed(core::time_point now) noexcept override {
    observer_->on_queues_changed(now);
  }
  core::node_table::admission admit(core::node_id n, std::uint32_t tries,
                                    core::time_point now) noexcept override;
  void on_wakeup(core::node_id from, const protocol::call_message& m,
                 core::time_point now) noexcept override {
    observer_->on_wakeup(from, m, now);
  }
  [[nodiscard]] command_pipeline& pipeline_of(core::node_id n) noexcept;

  scheduler& scheduler_;
  const core::nanoseconds node_timeout_;
  observer* observer_ = nullptr;
  core::node_table table_;
  core::queue_nodes queues_;
  std::vector<std::unique_ptr<node_session>> nodes_;
  const std::string channel_;
  bool must_subscribe_;  // when an acquire first joins a queue
  core::node_id write_first_ = 0;
  core::time_point queued_since_ = core::never;  // of the commands since the last flush()
  core::time_point median_at_{};
  std::uint64_t median_time_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_NODES_NODE_POOL_H
