#include "faults/fault.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string_view>

#include "arguments/duration.h"
#include "util/text.h"

namespace redlock::tool {
namespace {

// In the order of fault_verb.
constexpr std::array<std::string_view, 12> verb_names{"kill",   "start", "restart",    "pause",
                                                      "resume", "flush", "evict",      "route",
                                                      "delay",  "cut",   "disconnect", "heal"};

std::string route_name(const std::string& word) {
  constexpr std::size_t length_max = 64;
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '.' || c == '-';
  };
  if (word.empty() || word.size() > length_max || word.front() == '-' ||
      !std::ranges::all_of(word, is_plain)) {
    throw std::invalid_argument(fmt::format(
        "a route's name has 1 to {} letters, digits, '_', '.' or '-' (not first), but is '{}'",
        length_max, word));
  }
  return word;
}

unsigned server_number(const std::string& word) {
  const unsigned number = util::number_in<unsigned>(word).value_or(0);
  if (number == 0) {
    throw std::invalid_argument(fmt::format(
        "'{}' is not the number of a server; list those that the sandbox has printed, as in 1 2",
        word));
  }
  return number;
}

std::chrono::milliseconds delay_in(const std::string& word) {
  std::chrono::nanoseconds delay{0};
  try {
    delay = parse_duration(word);
  } catch (const std::invalid_argument& why) {
    throw std::invalid_argument(fmt::format("delay takes its DURATION first: {}", why.what()));
  }
  if (delay > std::chrono::hours{1}) {
    throw std::invalid_argument("a delay must be at most 1h, but is " + to_text(delay));
  }
  return std::chrono::ceil<std::chrono::milliseconds>(delay);
}

}  // namespace

fault parse_fault(const std::vector<std::string>& words, const std::vector<std::string>& routes) {
  const auto* const name = std::ranges::find(verb_names, words.empty() ? "" : words.front());
  if (name == verb_names.end()) {
    throw std::invalid_argument(fmt::format(
        "{}: use {} or random", words.empty() ? "VERB is missing" : "unknown verb " + words.front(),
        fmt::join(verb_names, ", ")));
  }
  fault f{.verb = static_cast<fault_verb>(name - verb_names.begin())};
  if (!routes.empty() && !is_network_fault(f.verb)) {
    throw std::invalid_argument("--route is for delay, cut and disconnect");
  }
  for (const std::string& route : std::set(routes.begin(), routes.end()))
    f.routes.push_back(route_name(route));

  auto next = words.begin() + 1;
  if (f.verb == fault_verb::heal) {
    if (next != words.end()) throw std::invalid_argument("heal takes no argument: it undoes all");
    return f;
  }
  if (f.verb == fault_verb::route) {
    if (words.size() != 2) throw std::invalid_argument("route needs one NAME");
    f.routes = {route_name(*next)};
    return f;
  }
  if (f.verb == fault_verb::delay) {
    if (next == words.end()) throw std::invalid_argument("delay needs a DURATION");
    f.delay = delay_in(*next++);
  }
  if (next == words.end()) {
    throw std::invalid_argument(fmt::format("{} needs the numbers of servers, as in 1 2", *name));
  }
  std::set<unsigned> numbers;
  for (; next != words.end(); ++next) numbers.insert(server_number(*next));
  f.servers.assign(numbers.begin(), numbers.end());
  return f;
}

std::string fault_text(const fault& f) {
  std::string text(verb_names.at(static_cast<std::size_t>(f.verb)));
  if (f.verb == fault_verb::delay) text += ' ' + to_text(f.delay);
  for (const unsigned number : f.servers) text += ' ' + std::to_string(number);
  for (const std::string& route : f.routes) {
    text += (f.verb == fault_verb::route ? " " : " --route ") + route;
  }
  return text;
}

fault fault_in(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> words(std::istream_iterator<std::string>(in), {});
  std::vector<std::string> routes;
  while (words.size() > 2 && words[words.size() - 2] == "--route") {
    routes.push_back(words.back());
    words.resize(words.size() - 2);
  }
  return parse_fault(words, routes);
}

}  // namespace redlock::tool
