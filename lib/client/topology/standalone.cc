// A single master: one vote, always at the listed address.

#include "client/topology/node_session.h"

namespace redlock::client {
namespace {

class standalone final : public deployment {
  void set_first_session(node_session& s) override { session_ = &s; }
  void start(core::time_point now) noexcept override { session_->connect(now); }
  route route_of(core::lane_id /*lane*/, std::size_t /*index*/) const noexcept override {
    return {session_};
  }
  std::uint64_t id_of(const protocol::identity& /*server*/) const noexcept override { return 0; }
  std::string explain(core::vote_id /*v*/, const core::guard::standing& standing) const override {
    const std::string& lack = session_->why_not_durable();
    if (standing.why != no_vote_reason::restarted || lack.empty()) return {};
    return "durable=1 is disregarded because " + lack;
  }

  node_session* session_ = nullptr;
};

}  // namespace

std::unique_ptr<deployment> make_standalone() { return std::make_unique<standalone>(); }

}  // namespace redlock::client
