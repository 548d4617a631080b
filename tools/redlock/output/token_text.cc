// JSON of a lease.

#include "output/token_text.h"

#include <chrono>

#include "output/json_line.h"

namespace redlock::tool {

std::string token_json(const lease& held) {
  json out;
  out["resource"] = std::string(held.resource());
  out["token"] = std::string(held.token());
  out["valid_ms"] = std::chrono::floor<std::chrono::milliseconds>(held.remaining()).count();
  out["fence"] = held.has_fence() ? json(held.fence()) : json(nullptr);
  return as_line(out);
}

}  // namespace redlock::tool
