// The deployment for a Redis Cluster. Each voter is a hash slot (V1), and the cluster's masters are
// the witnesses (V3).

#include <hiredis/hiredis.h>

#include "client/topology/replicated.h"
#include "core/safety/types.h"

namespace redlock::client {
namespace {

class cluster_witness final : public witness_link {
 public:
  cluster_witness(const services& with, std::span<const core::hash_slot> slots)
      : witness_link(with, "cluster node"), slots_(slots) {}

 private:
  void append_poll(connection& to, bool /*is_first*/) override {
    protocol::append_command(to.out(), {"CLUSTER", "NODES"});
  }
  // Polls may overlap only without TLS. Each poll is a TLS record, and a busy server reads only one
  // record between two commands of other clients. Overlapping polls would therefore queue up.
  bool may_overlap_polls() const noexcept override { return !listed().tls; }
  void on_poll_reply(const redisReply& reply, core::time_point now) noexcept override {
    auto report = reply.type == REDIS_REPLY_STRING
                      ? protocol::read_cluster_nodes(protocol::text_of(reply), slots_, address())
                      : std::nullopt;
    if (report) {
      on_report(*std::move(report), now);
    } else {
      on_bad_reply("CLUSTER NODES", reply, now);
    }
  }

  const std::span<const core::hash_slot> slots_;
};

class cluster final : public replicated {
 public:
  cluster(const services& with, std::vector<core::hash_slot> slots)
      : replicated(with, slots, /*masters_witness=*/true), slots_(std::move(slots)) {}

 private:
  route route_of(core::lane_id lane, std::size_t index) const noexcept override {
    return route_of_voter(
        static_cast<core::voter_id>(lane * slots_.size() / core::lane_count + index));
  }
  std::uint64_t id_of(const protocol::identity& server) const noexcept override {
    return core::hash_of(server.node_id);
  }
  std::unique_ptr<witness_link> make_witness(const witness_link::services& with) override {
    return std::make_unique<cluster_witness>(with, slots_);
  }
  std::vector<server_address> unlisted_witnesses() const override {
    return witnesses().announced_servers();
  }
  std::string why_no_master(core::voter_id v) const override {
    return "no master has hash slot " + std::to_string(slots_[v].number);
  }
  std::string why_no_majority(const std::string& failures) const override {
    return joined("no majority of the masters agrees on the owner", ": ", failures);
  }

  const std::vector<core::hash_slot> slots_;
};

}  // namespace

std::unique_ptr<deployment> make_cluster(const deployment::services& with) {
  return std::make_unique<cluster>(with, core::voting_slots(with.config.nodes[with.entry].votes));
}

}  // namespace redlock::client
