// redlock release: takes back the keys of one token; or, by force, whatever lock keys there are.

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "arguments/command_options.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/streams.h"
#include "output/text.h"
#include "redlock/lock_manager.h"

namespace redlock::tool {
namespace {

struct release_request {
  options nodes;
  std::string resource;
  std::string token;
  bool force = false;  // without a token: whatever lock keys there are
  bool yes = false;
};

void add_flags(subcommand& app, release_request& r) {
  add_connection_options(app, r.nodes);
  app.footer(
      "Exit status: 0 released; 1 prompt declined; 64 usage; 69 release not confirmed; "
      "74 lock already lost.");
  app.add_flag("--force", r.force,
               "Delete the lock without its token, after a prompt; a live holder works on until "
               "its next renewal, so stop it first");
  app.add_flag("--yes", r.yes, "Skip the prompt of --force");
  add_resources(app);
}

void complete(const command_words& words, release_request& r) {
  if (r.yes && !r.force) throw parse_error("--yes is for --force");
  if (r.force) {
    r.resource = words.resource();
  } else {
    std::tie(r.resource, r.token) = words.resource_and_token();
  }
  r.nodes.nodes = words.nodes();
}

lock_status look(lock_manager& locks, const std::string& resource) {
  auto seen = locks.inspect(resource);
  if (!seen) throw failed_on(resource, seen.error());
  return std::move(*seen);
}

bool has_key(const node_lock_status& n) { return n.answer == answer::yes; }

// Releases compare the whole value, and of a longer one only the beginning is seen.
bool is_deletable(const lock_holder& one) {
  return !one.token.empty() && one.token.size() < token_bytes_max;
}
bool is_deletable(const node_lock_status& n) {
  return has_key(n) && std::all_of(n.holders.begin(), n.holders.end(),
                                   [](const lock_holder& one) { return is_deletable(one); });
}

bool is_heard(const node_lock_status& n) {
  return has_key(n) || n.answer == answer::absent || n.answer == answer::foreign;
}

// What is on each node, and what would become of it.
std::string plan(const std::string& resource, const lock_status& seen) {
  std::string text = fmt::format("redlock: {}:\n", printable(resource));
  for (const node_lock_status& n : seen.nodes) {
    text += fmt::format("  {}: ", printable(n.node));
    if (has_key(n) && !is_deletable(n)) {
      text += "cannot delete: its value is no token, being empty or too long; use redis-cli\n";
    } else if (has_key(n)) {
      const char* before = "delete ";
      for (const lock_holder& one : n.holders) {
        text += std::exchange(before, "; ") + printable(one.token);
        text += n.key_ttl ? fmt::format(", which has {:.3f} s left",
                                        static_cast<double>(one.ttl.count()) / 1000.0)
                          : ", which has no expiry";
      }
      text += '\n';
    } else if (n.answer == answer::absent) {
      text += "nothing to delete\n";
    } else if (n.answer == answer::foreign) {
      text += fmt::format("leave alone: {}\n", printable(n.text));
    } else {
      text += fmt::format("cannot tell: {}", to_string(n.answer));
      text += n.text.empty() ? "\n" : fmt::format(" ({})\n", printable(n.text));
    }
  }
  return text;
}

bool is_agreed(const release_request& r) {
  if (r.yes) return true;
  if (::isatty(STDIN_FILENO) == 0) {
    throw failed(exit_code::usage, "nothing is deleted without --yes, or a terminal to ask at");
  }
  print_error(
      "A holder that lives learns of this only with its next renewal, and goes on until then.\n"
      "Delete these keys? [y/N] ");
  // The whole line, or the shell would run what is left of it.
  std::array<char, 4096> line{};
  const bool answered = ::read(STDIN_FILENO, line.data(), line.size()) > 0;
  return answered && (line[0] == 'y' || line[0] == 'Y');
}

int force(const release_request& r) {
  lock_manager locks(r.nodes);
  const lock_status before = look(locks, r.resource);
  std::set<std::string> tokens;
  for (const node_lock_status& n : before.nodes) {
    if (!is_deletable(n)) continue;
    for (const lock_holder& one : n.holders) tokens.insert(one.token);
  }
  print_error(plan(r.resource, before));
  const auto heard = std::count_if(before.nodes.begin(), before.nodes.end(), is_heard);
  const bool enough =
      static_cast<std::size_t>(heard) >= before.quorum &&
      std::all_of(before.nodes.begin(), before.nodes.end(),
                  [](const node_lock_status& n) { return !has_key(n) || is_deletable(n); });
  if (tokens.empty()) return enough ? exit_code::ok : exit_code::unavailable;
  if (!is_agreed(r)) return exit_code::declined;

  // By its token, so that one that has changed meanwhile stays.
  for (const std::string& token : tokens) static_cast<void>(locks.release(r.resource, token));
  const lock_status after = look(locks, r.resource);
  bool all_gone = enough;
  for (std::size_t i = 0; i < after.nodes.size(); ++i) {
    if (!is_deletable(before.nodes[i])) continue;
    const node_lock_status& n = after.nodes[i];
    // Of very many, one look shows only some.
    const bool saw_all = before.nodes[i].holders.size() < holders_seen_max;
    const bool is_left =
        std::any_of(n.holders.begin(), n.holders.end(),
                    [&](const lock_holder& one) { return !saw_all || tokens.contains(one.token); });
    if (is_heard(n) && !is_left) continue;
    warn(fmt::format("{}: {} may still have its key", printable(r.resource), printable(n.node)));
    if (!saw_all)
      warn(fmt::format("one run deletes about {} holders: run it again", holders_seen_max));
    all_gone = false;
  }
  return all_gone ? exit_code::ok : exit_code::unavailable;
}

int run(const release_request& r) {
  if (r.force) return force(r);
  lock_manager locks(r.nodes);
  const auto released = locks.release(r.resource, r.token);
  if (!released) throw failed_on(r.resource, released.error());
  return exit_code::ok;
}

}  // namespace

command release_command() {
  return make_command<release_request>(
      {"release", "[OPTIONS] RESOURCE TOKEN | --force [--yes] RESOURCE",
       "Release a lock, given its token"},
      add_flags, complete, run);
}

}  // namespace redlock::tool
