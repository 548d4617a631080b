#include "oracle.h"

#include <algorithm>
#include <tuple>

namespace redlock::fault {
namespace {

struct interval {
  std::uint32_t resource;
  std::int64_t from, until;
  std::size_t page;
  std::uint32_t most;
  std::uint32_t owner;
};

constexpr std::int64_t microsecond = 1000;

// The intervals from the start of each belief to its member `end`.
std::vector<interval> read(const book& written, std::atomic<std::int64_t> belief::*end) {
  std::vector<interval> all;
  for (std::size_t i = 0; i < pages_max; ++i) {
    const page& p = written.pages[i];
    const std::uint64_t count = std::min(p.beliefs_count.load(), beliefs_max);
    for (std::uint64_t n = 0; n < count; ++n) {
      const belief& b = p.beliefs[n];
      const std::int64_t until = b.*end;  // read first, because it is written last
      const interval one{b.resource, b.from, until, i, b.most, b.owner};
      if (one.from < one.until) all.push_back(one);
    }
  }
  return all;
}

std::vector<overlap> conflicts(std::vector<interval> all) {
  std::sort(all.begin(), all.end(), [](const interval& a, const interval& b) {
    return std::tie(a.resource, a.from) < std::tie(b.resource, b.from);
  });
  std::vector<overlap> found;
  std::vector<interval> there;  // when the next comes, whoever stays longest first
  for (const interval& next : all) {
    std::erase_if(there, [&next](const interval& one) {
      return one.resource != next.resource || one.until <= next.from;
    });
    std::vector<interval> rivals = there;
    std::erase_if(rivals, [&next](const interval& one) {
      return next.owner != 0 && one.owner == next.owner;
    });
    const auto other = std::ranges::find_if(
        rivals, [&next](const interval& one) { return one.most != next.most; });
    const bool is_full = rivals.size() >= next.most;
    if (other != rivals.end() || is_full) {
      const interval& before = other != rivals.end() ? *other : rivals.front();
      found.push_back(
          {next.resource, before.page, next.page, next.from, std::min(next.until, before.until)});
    }
    const auto stays_longer = [&next](const interval& one) { return one.until >= next.until; };
    there.insert(std::ranges::find_if_not(there, stays_longer), next);
  }
  return found;
}

}  // namespace

std::string overlap::text() const {
  return "clients " + std::to_string(first) + " and " + std::to_string(second) +
         " should not both have held resource " + std::to_string(resource) + " for " +
         std::to_string((until - from) / microsecond) + " us";
}

std::string overlap::early_text() const {
  return "client " + std::to_string(second) + " got resource " + std::to_string(resource) +
         " at least " + std::to_string((until - from) / microsecond) +
         " us before the valid_until of client " + std::to_string(first);
}

std::vector<overlap> overlaps(const book& written) {
  return conflicts(read(written, &belief::until));
}

std::vector<overlap> early_grants(const book& written) {
  return conflicts(read(written, &belief::valid_until));
}

std::size_t grants_before(const book& written, std::int64_t time) {
  return static_cast<std::size_t>(std::ranges::count_if(
      read(written, &belief::valid_until), [time](const interval& i) { return i.from < time; }));
}

std::size_t beliefs(const book& written) { return read(written, &belief::until).size(); }

}  // namespace redlock::fault
