// address_book: the addresses at which the masters of a Sentinel group or a cluster may be, and the
// one to use for each. It decides only where the client connects: V4 checks who answers. No I/O.

#ifndef REDLOCK_LIB_PROTOCOL_ADDRESS_BOOK_H
#define REDLOCK_LIB_PROTOCOL_ADDRESS_BOOK_H

#include <functional>
#include <map>
#include <vector>

#include "protocol/witnesses.h"

namespace redlock::protocol {

// What the connections to an address show about one master.
enum class reachability : std::uint8_t {
  unknown,     // No connection has had a result yet.
  reachable,   // The master answers there.
  votes_only,  // The master answers there on the master_link, but not to polls.
  failed,      // Nothing answers there, or another server does.
};

class address_book {
 public:
  using check = std::function<reachability(std::uint64_t master, const server_address& at)>;

  // An address is dropped if `lifetime` passes in which witnesses reply, and none names it.
  explicit address_book(core::nanoseconds lifetime) noexcept : lifetime_(lifetime) {}

  // Takes the masters of an accepted reply. A listed master's own address counts too.
  void on_report(const topology_report& report, const server_address& asked, core::time_point now);
  // Chooses each master's address: the current one if it works, and otherwise the best one that has
  // not failed.
  void choose(const check& reachability_of);
  // For each master whose chosen address has failed, lets its other addresses be tried again.
  void forget_failures() noexcept;

  // The host is empty if no address is known. Master 0 is one that a Sentinel has no ID for.
  [[nodiscard]] server_address address_of(std::uint64_t master) const;
  // Returns the master's best address, whether or not it works. This is its name in messages and
  // metrics.
  [[nodiscard]] server_address name_of(std::uint64_t master) const;
  // The best host name of the master that has this address; empty if it has none.
  [[nodiscard]] std::string host_name_at(const server_address& at) const;
  [[nodiscard]] std::vector<server_address> all_addresses_of(std::uint64_t master) const;
  // The witness that has named this address first; the host is empty if none has.
  [[nodiscard]] server_address announcer_of(const server_address& at) const;
  // Each master's address, and where that does not work, the ones that may replace it.
  [[nodiscard]] std::vector<server_address> addresses_to_poll() const;
  // True if masters are announced at this address, and `server` is none of them.
  [[nodiscard]] bool is_unexpected(std::uint64_t server, const server_address& at) const noexcept;

 private:
  // Where an address came from, the most reliable source first. A master's own report ranks below
  // other witnesses', since it still shows its old IP address after a restart at a new one. A
  // listed name ranks last, since it may lead to another node with each connection.
  enum class source : std::uint8_t { other, other_alternative, own, own_alternative, listed };
  struct candidate {
    server_address at;
    source from = source::other;
    server_address announcer;
    core::time_point named_at{};
    bool has_failed = false;  // Stays true until the address is found reachable.
    bool was_chosen = false;
  };
  struct record {
    std::vector<candidate> candidates;  // sorted by source
    core::time_point named_at{};
    server_address chosen;
    reachability state = reachability::unknown;  // of `chosen`
  };

  static void add(record& to, candidate named);

  core::nanoseconds lifetime_;
  std::map<std::uint64_t, record> masters_;  // by ID
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_ADDRESS_BOOK_H
