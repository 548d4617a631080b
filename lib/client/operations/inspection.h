// inspection: asks all nodes who holds a resource, and who waits for it. Ends when all have
// answered, or by time-out.

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H

#include <functional>
#include <string>

#include "client/operations/queue_inspection.h"
#include "client/operations/retiring_list.h"
#include "client/topology/node_pool.h"
#include "client/transport/sender.h"
#include "redlock/result.h"
#include "redlock/status.h"

namespace redlock::client {

// Lives on the loop thread, owned by its list, until every command it sent is settled.
class inspection final : public sender, public timer, private queue_inspection::handler {
 public:
  using callback = std::function<void(result<lock_status>)>;
  enum class scope : bool { holders, with_waiters };

  inspection(scheduler& loop, const settings& config, node_pool& nodes,
             retiring_list<inspection>& list, std::string_view key, scope what, callback then);
  inspection(const inspection&) = delete;
  inspection& operator=(const inspection&) = delete;
  ~inspection();

  void start(core::nanoseconds delay, core::time_point now) noexcept;
  void close() noexcept;  // ends it with errc::shut_down
  [[nodiscard]] bool has_ended() const noexcept { return ended_; }
  [[nodiscard]] bool is_finished() const noexcept { return ended_ && awaited().empty(); }

  // For its list.
  std::uint32_t index = 0;
  bool retired = false;

 private:
  bool wants(const core::command&, core::time_point) noexcept override { return !ended_; }
  const protocol::call_words& on_write(const core::command& c, core::time_point) noexcept override;
  void on_settled(const core::command& c, const protocol::node_reply& r,
                  core::time_point now) noexcept override;
  void on_time(core::time_point now) noexcept override;
  void on_queue_read() noexcept override;
  [[nodiscard]] core::node_set awaited() const noexcept { return pending_ | queues_.pending(); }
  void ask(core::time_point now) noexcept;
  void end() noexcept;
  void read(core::node_id n, const protocol::node_reply& r, core::time_point now);
  void count();
  [[nodiscard]] std::optional<std::uint64_t> agreed_counter() const;

  scheduler& scheduler_;
  const settings& settings_;
  node_pool& pool_;
  const std::string key_;
  const core::lane_id lane_ = pool_.lane_of(key_);
  const lane_nodes& nodes_ = pool_.lane(lane_);
  retiring_list<inspection>& list_;
  const scope scope_;
  queue_inspection queues_{pool_, key_, settings_.key_prefix.size(), *this};
  protocol::call_words question_;
  callback then_;
  lock_status found_;
  std::vector<std::uint64_t> counters_;  // by node; 0: unknown
  core::node_set pending_;
  std::size_t replies_ = 0;  // other than faults
  core::time_point asked_at_{};
  core::time_point ends_at_{};
  bool ended_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_INSPECTION_H
