// oracle: whether more clients ever believed to hold the same resource at the same instant than may
// do so.
//
// Stands outside of all of them, and knows nothing of quorums, tokens or nodes: only intervals by
// one clock. What is in the ledger is certain (testimony.h), so what it finds is a violation.

#ifndef REDLOCK_FAULT_ORACLE_H
#define REDLOCK_FAULT_ORACLE_H

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "ledger.h"

namespace redlock::fault {

// Two beliefs in one resource, and the time that they have in common.
struct overlap {
  std::uint32_t resource;
  std::size_t first, second;  // pages: who was in, and who came
  std::int64_t from, until;

  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string early_text() const;  // for one of early_grants()
};

// Every belief that begins while others in the same resource stand that exclude it, with the one of
// those that stands longest. May be asked while clients still write.
[[nodiscard]] std::vector<overlap> overlaps(const book& written);

// Every grant that came before the valid_until of a conflicting lease, whose holder had not let go
// of it. `from` is the later grant. REQUIRES: the clients have ended or are stopped.
[[nodiscard]] std::vector<overlap> early_grants(const book& written);

// The number of grants that early_grants() looks at, of those before this time.
[[nodiscard]] std::size_t grants_before(const book& written, std::int64_t time);

// The number of beliefs that an overlap could have been found in.
[[nodiscard]] std::size_t beliefs(const book& written);

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_ORACLE_H
