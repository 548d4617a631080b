// redlock doctor: shows what a diagnosis finds.

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "diagnosis.h"
#include "exit_code.h"
#include "json.h"
#include "node_reports.h"
#include "request.h"
#include "text.h"

namespace redlock::tool {
namespace {

std::string_view word(severity s) { return s == severity::unsafe ? "unsafe" : "weak"; }

std::string as_text(const std::vector<finding>& all, bool colours) {
  const auto in_colour = [&](const char* code, std::string_view text) {
    return colours ? fmt::format("\x1b[{}m{}\x1b[0m", code, text) : std::string(text);
  };
  std::size_t width = 0;
  for (const finding& f : all) width = std::max(width, f.node.size());
  std::string out;
  for (const finding& f : all) {
    const bool is_unsafe = f.severity == severity::unsafe;
    out += fmt::format("{}  {:<{}}  {}\n",
                       in_colour(is_unsafe ? "1;31" : "33", fmt::format("{:<6}", word(f.severity))),
                       printable(f.node), width, printable(f.what));
    if (!f.fix.empty()) {
      out += fmt::format("{:{}}  {}\n", "", width + 8, in_colour("36", "-> " + printable(f.fix)));
    }
  }
  const auto unsafe = std::ranges::count(all, severity::unsafe, &finding::severity);
  const std::string verdict = unsafe == 0   ? "Nothing is unsafe."
                              : unsafe == 1 ? "One thing is unsafe."
                                            : fmt::format("{} things are unsafe.", unsafe);
  return out + in_colour(unsafe == 0 ? "1;32" : "1;31", verdict) + "\n";
}

std::string as_json(const std::vector<finding>& all) {
  json out = json::array();
  for (const finding& f : all) {
    out.push_back({{"severity", std::string(word(f.severity))},
                   {"finding", f.name},
                   {"node", f.node.empty() ? json(nullptr) : json(f.node)},
                   {"what", f.what},
                   {"fix", f.fix.empty() ? json(nullptr) : json(f.fix)}});
  }
  return as_line(out);
}

}  // namespace

int doctor(const doctor_request& r) {
  const std::vector<finding> all = diagnose(ask_nodes(r.nodes), r.nodes.max_ttl);
  const bool colours = ::isatty(STDOUT_FILENO) != 0 && std::getenv("NO_COLOR") == nullptr;
  print(r.json ? as_json(all) : as_text(all, colours));
  const bool unsafe =
      std::ranges::any_of(all, [](const finding& f) { return f.severity == severity::unsafe; });
  return unsafe ? exit_code::unsafe : exit_code::ok;
}

}  // namespace redlock::tool
