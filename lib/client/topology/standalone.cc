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
  std::string explain(core::voter_id /*v*/, const core::guard::status& status) const override {
    const std::string& lack = link_->why_not_durable();
    if (status.reason != no_vote_reason::restarted || lack.empty()) return {};
    return "durable=1 is disregarded because " + lack;
  }

  master_link* link_ = nullptr;
};

}  // namespace

std::unique_ptr<deployment> make_standalone() { return std::make_unique<standalone>(); }

}  // namespace redlock::client
