// health_check: notices on an open connection that the server's role (D2, D3) or eviction policy
// (D10) has changed, and writes the promotion record (D7).

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_HEALTH_CHECK_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_HEALTH_CHECK_H

#include "client/transport/command_pipeline.h"

namespace redlock::client {

// Thread safety: the loop thread.
class health_check final : private query {
 public:
  class handler {
   public:
    virtual void on_replication(const protocol::identity& seen, core::time_point sent,
                                core::time_point now) noexcept = 0;
    virtual void on_warnings_changed() noexcept = 0;  // the server_info has the eviction policy
    virtual void fail(protocol::refusal why, core::time_point now) noexcept = 0;

   protected:
    ~handler() = default;
  };

  health_check(command_pipeline& pipeline, handler& h, protocol::server_info& server,
               bool requires_noeviction) noexcept
      : pipeline_(pipeline),
        handler_(h),
        server_(server),
        requires_noeviction_(requires_noeviction) {}

  // Asks only for what the server has told before, and repeats a record that it refused for now.
  void start();
  void read_role() { enqueue(replication); }
  void record_promotion() { enqueue(record); }

 private:
  enum step : std::uint8_t { replication, memory, stats, record };

  void enqueue(step s) { pipeline_.enqueue({.plain = this, .step = s}); }
  void write(const request& r, core::time_point now) noexcept override;
  void on_reply(const request& r, const redisReply& reply, core::time_point sent,
                core::time_point now) noexcept override;
  void on_replication(const redisReply& reply, core::time_point sent,
                      core::time_point now) noexcept;

  command_pipeline& pipeline_;
  handler& handler_;
  protocol::server_info& server_;
  const bool requires_noeviction_;
  std::uint32_t checks_ = 0;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_HEALTH_CHECK_H
