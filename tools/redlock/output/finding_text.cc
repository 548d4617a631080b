// The text gives a finding once for all nodes that share it. The JSON has one for each node.

#include "output/finding_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <span>

#include "diagnostics/long_locks.h"
#include "output/json_line.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

std::string_view severity_name(severity s) { return s == severity::unsafe ? "unsafe" : "weak"; }

// The findings that say the same about different nodes.
using finding_group = std::vector<const finding*>;

// Guards that began together can still differ in the time that they have left.
std::string_view without_time_left(std::string_view what) {
  return what.substr(0, what.rfind(" for another "));
}

std::vector<finding_group> group_findings(const std::vector<finding>& all) {
  std::vector<finding_group> groups;
  for (const finding& f : all) {
    const auto same = std::ranges::find_if(groups, [&f](const finding_group& g) {
      return !f.node.empty() && g[0]->severity == f.severity && g[0]->name == f.name &&
             without_time_left(g[0]->what) == without_time_left(f.what);
    });
    (same != groups.end() ? *same : groups.emplace_back()).push_back(&f);
  }
  return groups;
}

std::string in_colour(bool colours, const char* code, std::string_view text) {
  return colours ? fmt::format("\x1b[{}m{}\x1b[0m", code, text) : std::string(text);
}

// `width` is that of the nodes' column. A fix with a command for one server appears for each.
std::string group_text(const finding_group& group, std::size_t width, bool colours) {
  const finding& first = *group.front();
  const char* const colour = first.severity == severity::unsafe ? "1;31" : "33";
  std::string out =
      fmt::format("{}  {:<{}}  {}\n",
                  in_colour(colours, colour, fmt::format("{:<6}", severity_name(first.severity))),
                  printable(first.node), width, printable(first.what));
  for (const finding* const f : std::span(group).subspan(1)) {
    const std::size_t common =
        f->what == first.what ? f->what.size() : without_time_left(f->what).size();
    out += fmt::format("{:6}  {:<{}}  likewise{}\n", "", printable(f->node), width,
                       printable(f->what.substr(common)));
  }
  std::set<std::string_view> fixes{""};
  for (const finding* const f : group) {
    if (!fixes.insert(f->fix).second) continue;
    out += fmt::format("{:{}}  {}\n", "", width + 8,
                       in_colour(colours, "36", "-> " + printable(f->fix)));
  }
  for (std::size_t i = 0; i < first.steps.size(); ++i) {
    out += fmt::format("{:{}}  {}. {}\n", "", width + 11, i + 1, printable(first.steps[i]));
  }
  return out;
}

}  // namespace

std::string findings_text(const std::vector<finding>& all, std::string_view remark, bool colours) {
  std::size_t width = 0;
  for (const finding& f : all) width = std::max(width, f.node.size());
  std::string out;
  std::size_t unsafe = 0;
  for (const finding_group& group : group_findings(all)) {
    out += group_text(group, width, colours);
    if (group.front()->severity == severity::unsafe) ++unsafe;
  }
  out += fmt::format("{}\n", remark);
  const auto has = [&all](std::string_view name) {
    return std::ranges::count(all, name, &finding::name) > 0;
  };
  const char* const all_clear =
      has(guard_off_finding)      ? "A guard is off. Turn it on, and repeat this check."
      : has("unlisted_witnesses") ? "Check the unlisted Sentinels above. Nothing else is unsafe."
      : has(long_locks_finding)   ? "Check the clients' TTLs. Nothing else is unsafe."
                                  : "Nothing is unsafe.";
  const std::string verdict = unsafe == 0   ? all_clear
                              : unsafe == 1 ? "One thing is unsafe."
                                            : fmt::format("{} things are unsafe.", unsafe);
  return out + in_colour(colours, unsafe == 0 ? "1;32" : "1;31", verdict) + "\n";
}

std::string findings_json(const std::vector<finding>& all) {
  json out = json::array();
  for (const finding& f : all) {
    out.push_back(json::object({{"severity", std::string(severity_name(f.severity))},
                                {"finding", f.name},
                                {"node", f.node.empty() ? json(nullptr) : json(f.node)},
                                {"what", f.what},
                                {"fix", f.fix.empty() ? json(nullptr) : json(f.fix)}}));
    if (f.steps.empty()) continue;
    json& steps = out.back()["steps"] = json::array();
    for (const std::string& step : f.steps) steps.push_back(step);
  }
  return as_line(out);
}

}  // namespace redlock::tool
