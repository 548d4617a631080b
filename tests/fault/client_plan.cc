#include "client_plan.h"

#include <algorithm>
#include <chrono>
#include <stdexcept>

namespace redlock::fault {
namespace {

constexpr std::size_t settings = 12;  // words before the URIs

}  // namespace

std::vector<std::string> client_plan::words() const {
  std::vector<std::string> all{role,
                               ledger,
                               std::to_string(page),
                               std::to_string(seed),
                               std::to_string(resources),
                               std::to_string(readers),
                               std::to_string(permit_seekers),
                               std::to_string(max_ttl_ms),
                               std::to_string(restart_guard ? 1 : 0),
                               std::to_string(clock_guard ? 1 : 0),
                               std::to_string(host),
                               std::to_string(rounds_per_manager)};
  all.insert(all.end(), uris.begin(), uris.end());
  return all;
}

client_plan client_plan::of(std::span<const std::string> words) {
  if (words.size() <= settings) throw std::invalid_argument("too few words");
  return {.role = words[0],
          .ledger = words[1],
          .page = std::stoul(words[2]),
          .seed = std::stoull(words[3]),
          .resources = static_cast<std::uint32_t>(std::stoul(words[4])),
          .readers = std::stoi(words[5]),
          .permit_seekers = std::stoi(words[6]),
          .max_ttl_ms = std::stol(words[7]),
          .restart_guard = words[8] == "1",
          .clock_guard = words[9] == "1",
          .host = static_cast<std::uint8_t>(std::stoul(words[10])),
          .rounds_per_manager = std::stol(words[11]),
          .uris = {words.begin() + settings, words.end()}};
}

redlock::options client_plan::options() const {
  redlock::options o;
  for (const std::string& uri : uris) o.nodes.emplace_back(uri);
  o.tls.verify = std::ranges::none_of(o.nodes, &endpoint::tls);
  o.connect_timeout = std::chrono::milliseconds(500);
  o.hung_timeout = std::chrono::milliseconds(500);
  o.client_name = "client-" + std::to_string(page);
  o.restart_guard = restart_guard;
  o.clock_guard = clock_guard;
  o.on_event = [](const event& e) { static_cast<void>(e.message()); };
  o.long_wait = std::chrono::milliseconds(20);  // often, to meet the end of waits
  return o;
}

std::string resource_name(std::uint32_t number) { return "r" + std::to_string(number); }

}  // namespace redlock::fault
