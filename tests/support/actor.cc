#include "actor.h"

#include <vector>

#include "eventually.h"
#include "locations.h"

namespace redlock::live {
namespace {

std::vector<std::string> command_line(const std::string& role, const std::string& argument,
                                      masters& nodes) {
  std::vector<std::string> words{program_path("live_actor"), role, argument};
  for (redis_server& node : nodes) words.push_back(node.uri());
  return words;
}

}  // namespace

actor::actor(const std::string& role, const std::string& argument, masters& nodes)
    : process_(command_line(role, argument, nodes), {.captures_output = true}) {}

bool actor::says(const std::string& line) {
  return eventually(
      [&] { return ("\n" + process_.output()).find("\n" + line + "\n") != std::string::npos; });
}

}  // namespace redlock::live
