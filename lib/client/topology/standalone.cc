// The deployment for a standalone master. It has one node, which is always at the listed address.

#include "client/topology/master_link.h"

namespace redlock::client {
namespace {

class standalone final : public deployment {
  void set_first_link(master_link& s) override { link_ = &s; }
  void start(core::time_point now) noexcept override { link_->connect(now); }
  route route_of(core::lane_id /*lane*/, std::size_t /*index*/) const noexcept override {
    return {link_};
  }
  std::uint64_t id_of(const protocol::identity& /*server*/) const noexcept override { return 0; }
  protocol::trouble explain(core::voter_id /*v*/,
                            const core::guard::status& status) const override {
    const protocol::server_info& server = link_->setup();
    if (status.reason == no_vote_reason::promoted && !server.record_error.empty()) {
      return {trouble_scope::marker, protocol::trouble_of(server.record_error),
              "the promotion record: " + server.record_error};
    }
    if (status.reason == no_vote_reason::promoted && !server.who.has_ids())
      return {
          .scope = trouble_scope::marker,
          .evidence =
              "its INFO lacks master_replid, and each new client waits again (docs/your-redis.md)"};
    if (status.reason != no_vote_reason::restarted || server.not_durable.empty()) return {};
    return {.evidence = "durable=1 is disregarded because " + server.not_durable +
                        "; remove that flag first"};
  }

  master_link* link_ = nullptr;
};

}  // namespace

std::unique_ptr<deployment> make_standalone() { return std::make_unique<standalone>(); }

}  // namespace redlock::client
