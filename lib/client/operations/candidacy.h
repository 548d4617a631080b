// candidacy: what sets an election's acquire apart from others. It has its own label in the token,
// and waits for a while when nodes that have worked refuse its login or its commands (D8).

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_CANDIDACY_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_CANDIDACY_H

#include <optional>
#include <string>

#include "client/topology/lane_nodes.h"
#include "redlock/failure.h"

namespace redlock::client {

// Thread safety: the loop thread.
class candidacy {
 public:
  explicit candidacy(std::string label) noexcept : label_(std::move(label)) {}

  [[nodiscard]] std::string_view label() const noexcept { return label_; }  // empty: the client's

  // While refusals are tolerated, these two turn them into faults that end no wait.
  void mask_denials(core::node_view& view, const lane_nodes& nodes, std::size_t quorum,
                    core::time_point now) noexcept;
  void mask_denials(core::reply& r, const lane_nodes& nodes, core::time_point now) noexcept;

  // Returns the cause, once each time that refusals begin to prevent a quorum.
  [[nodiscard]] std::optional<failure> take_new_denial(const lane_nodes& nodes);

 private:
  [[nodiscard]] bool tolerates(const lane_nodes& nodes, core::time_point now) const noexcept;

  const std::string label_;
  core::node_set denied_login_, denied_attempt_;
  core::time_point denied_since_ = core::never;
  bool has_new_denial_ = false;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_CANDIDACY_H
