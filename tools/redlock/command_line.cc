// The command line in terms of CLI11. All that stands behind the first "--" is taken away before
// CLI11 sees it, so nothing of CMD can be mistaken for an option of ours; RESOURCE is what is left
// over. Each command is one function below, with all that it may be given.

#include "command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <concepts>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "command_options.h"
#include "exit_code.h"
#include "node_list.h"
#include "redlock/version.h"
#include "text.h"

namespace redlock::tool {
namespace {

using strings = std::vector<std::string>;

struct command {
  std::string usage;
  std::function<request()> finish;
};
using commands = std::map<const CLI::App*, command>;

int parse_exit_code(const std::string& s) {
  unsigned char code = 0;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), code);
  if (error != std::errc{} || end != s.data() + s.size()) {
    throw std::invalid_argument(fmt::format("'{}' is not a number from 0 to 255", s));
  }
  return code;
}

// Usage lines of our own: CLI11 knows nothing of what stands behind "--".
class formatter : public CLI::Formatter {
 public:
  explicit formatter(const commands& all) : all_(all) {}
  std::string make_usage(const CLI::App* app, std::string) const override {
    return fmt::format("Usage: {}\n", usage_of(*app));
  }
  [[nodiscard]] std::string usage_of(const CLI::App& app) const {
    const auto found = all_.find(&app);
    return found == all_.end() ? "redlock COMMAND [OPTIONS] ..." : found->second.usage;
  }

 private:
  const commands& all_;
};

class command_line {
 public:
  // `own` without the program's name; `behind` is what stands behind "--", if that was there.
  command_line(strings own, bool has_mark, strings behind)
      : own_(std::move(own)), has_mark_(has_mark), behind_(std::move(behind)) {
    app_.formatter(formatter_);
    app_.set_version_flag("--version", std::string("redlock ") + redlock::version());
    app_.require_subcommand(1);
    add_run();
    add_acquire();
    add_renew();
    add_release();
    add_status();
    add_list();
    add_top();
    add_nodes();
    add_doctor();
    add_bench();
    add_sandbox();
  }

  request parse() {
    if (!own_.empty()) check_command(own_.front());
    std::reverse(own_.begin(), own_.end());  // as CLI11 wants it
    try {
      app_.parse(std::move(own_));
    } catch (const CLI::CallForHelp&) {
      return text_request{app_.help()};
    } catch (const CLI::CallForVersion& e) {
      return text_request{fmt::format("{}\n", e.what())};
    } catch (const CLI::ParseError& e) {
      refuse(e.what());
    }
    return all_.at(&chosen()).finish();
  }

 private:
  void add_run() {
    const auto r = std::make_shared<run_request>();
    CLI::App& app = add(r, "run", "[OPTIONS] RESOURCE... -- CMD [ARGS...]",
                        "Hold a lock, or several, while a command runs", [this, r] {
                          expect_mark(resources_.empty() ? 1 : 0);
                          r->resources = left_over();
                          if (r->resources.empty()) refuse("RESOURCE is missing");
                          if (behind_.empty()) refuse("CMD is missing");
                          const bool has_permits = r->lock.permits != 0;
                          if (r->resources.size() > 1) {
                            if (r->shared) refuse("--shared is for one RESOURCE");
                            if (has_permits) refuse("--permits is for one RESOURCE");
                          }
                          if (r->shared && has_permits) refuse("--shared excludes --permits");
                          if (r->max_hold.count() != 0 && r->hold_at_least > r->max_hold) {
                            refuse("--hold-at-least is longer than --max-hold");
                          }
                          r->command = std::move(behind_);
                        });
    app.footer(
        "Exit status: that of CMD (128+n for signal n); 64 usage; 69 no quorum answered in time;\n"
        "74 the lock was lost, or --max-hold was reached; 75 others hold it; 78 misconfigured\n"
        "nodes; 126, 127 CMD cannot be run, or found.");
    add_ttl(app, r->lock.ttl);
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_wait(app, r->lock.wait);
    add_policy(app, r->lock.policy);
    add_duration(app, "--stop-margin", r->lock.stop_margin,
                 "How long before the lock would be lost CMD is sent SIGTERM");
    app.add_flag("--fence", r->lock.fenced,
                 "Give CMD a number in REDLOCK_FENCE, greater than that of every earlier run");
    app.add_flag("--shared", r->shared,
                 "Hold the lock together with others that ask for it so, and with no others");
    add_value(
        app, "--permits",
        [r](const std::string& s) { r->lock.permits = parse_number(s, permits_max); },
        "Let at most N such runs hold RESOURCE at once")
        ->type_name("N");
    add_value(
        app, "--owner", [r](const std::string& s) { r->owner = s; },
        "Share the lock with whoever acquires it under the same name: CMD, for example")
        ->type_name("NAME");
    add_duration(app, "--hold-at-least", r->hold_at_least,
                 "How long to keep the lock, also if CMD ends sooner");
    add_duration(app, "--kill-after", r->kill_after,
                 "How long a job that is being ended has between SIGTERM and SIGKILL");
    add_duration(app, "--max-hold", r->max_hold,
                 "End the job once it has held the lock this long; 0 means no limit");
    add_value(
        app, "-E,--conflict-exit-code",
        [r](const std::string& s) { r->conflict_exit_code = parse_exit_code(s); },
        "Exit with N instead of 75 if others hold the lock")
        ->type_name("N");
    add_resources(app);
  }

  void add_acquire() {
    const auto r = std::make_shared<acquire_request>();
    r->lock.renewal = renewal::manual();
    CLI::App& app =
        add(r, "acquire", "[OPTIONS] RESOURCE", "Take a lock and print its token, for scripts",
            [this, r] { r->resource = std::move(words(1)[0]); });
    app.footer(
        "Prints the token of the lock, which ends after its ttl unless it is renewed.\n"
        "Exit status: 0 acquired; 64 usage; 69 no quorum answered in time; 75 others hold it; 78\n"
        "misconfigured nodes; 128+n ended by signal n while waiting.");
    add_ttl(app, r->lock.ttl);
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_wait(app, r->lock.wait);
    add_policy(app, r->lock.policy);
    add_resources(app);
  }

  void add_renew() {
    const auto r = std::make_shared<renew_request>();
    r->lock.renewal = renewal::manual();
    CLI::App& app = add(r, "renew", "[OPTIONS] RESOURCE TOKEN",
                        "Start the ttl of an acquired lock anew", [this, r] {
                          strings both = words(2);
                          r->resource = std::move(both[0]);
                          r->token = std::move(both[1]);
                        });
    app.footer(
        "Exit status: 0 renewed; 64 usage; 69 no quorum answered in time; 74 the lock was lost;\n"
        "78 misconfigured nodes.");
    add_ttl(app, r->lock.ttl);
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
    add_resources(app);
  }

  void add_release() {
    const auto r = std::make_shared<release_request>();
    CLI::App& app = add(r, "release", "[OPTIONS] RESOURCE TOKEN | --force [--yes] RESOURCE",
                        "Release an acquired lock", [this, r] {
                          if (r->yes && !r->force) refuse("--yes is for --force");
                          strings given = words(r->force ? 1 : 2);
                          r->resource = std::move(given[0]);
                          if (!r->force) r->token = std::move(given[1]);
                        });
    app.footer(
        "Exit status: 0 released; 1 not agreed to; 64 usage; 69 unconfirmed, for whatever reason;\n"
        "74 the lock had been lost before.");
    app.add_flag("--force", r->force, "Delete the lock's keys whatever their token; asks first");
    app.add_flag("--yes", r->yes, "Do not ask");
    add_resources(app);
  }

  void add_status() {
    const auto r = std::make_shared<status_request>();
    CLI::App& app = add(r, "status", "[OPTIONS] RESOURCE...",
                        "Show who holds a lock, and on which nodes", [this, r] {
                          r->resources = left_over_and_behind();
                          if (r->resources.empty()) refuse("RESOURCE is missing");
                        });
    app.footer("Exit status: 0 a quorum holds each RESOURCE; 1 it does not; 64 usage; 69 unknown.");
    add_max_ttl(app, r->nodes);
    add_resources(app);
  }

  void add_list() {
    const auto r = std::make_shared<list_request>();
    CLI::App& app =
        add(r, "list", "[OPTIONS] [PATTERN]", "Show all locks: who holds them, and how many wait",
            [this, r] { r->pattern = pattern(); });
    app.footer(
        "PATTERN is as in KEYS of Redis: 'nightly/*'. Looks at all keys, a thousand at a time.\n"
        "Exit status: 0; 64 usage; 69 no quorum answered.");
  }

  void add_top() {
    const auto r = std::make_shared<top_request>();
    CLI::App& app =
        add(r, "top", "[OPTIONS] [PATTERN]", "Show the locks for which most wait, again and again",
            [this, r] { r->pattern = pattern(); });
    app.footer(
        "PATTERN is as in KEYS of Redis: 'nightly/*'. Ends with Ctrl-C.\n"
        "Exit status: 0; 64 usage; 69 no quorum answered.");
    add_duration(app, "--every", r->every, "The pause between two looks");
    add_value(
        app, "-n,--times", [r](const std::string& s) { r->times = parse_number(s, 1'000'000); },
        "How many times to look (default: until Ctrl-C)")
        ->type_name("N");
  }

  void add_nodes() {
    const auto r = std::make_shared<nodes_request>();
    CLI::App& app =
        add(r, "nodes", "[OPTIONS]", "Show how the nodes stand", [this, r] { expect_no_words(); });
    app.footer("Exit status: 0 enough nodes vote; 64 usage; 69 they do not.");
    add_value(
        app, "--require",
        [r](const std::string& s) {
          if (s != "all" && s != "quorum")
            throw std::invalid_argument(fmt::format("'{}' is not all or quorum", s));
          r->required = s == "all" ? nodes_request::voters::all : nodes_request::voters::quorum;
        },
        "Exit with 0 only if all nodes, or a quorum, would vote for a new client")
        ->type_name("all|quorum");
    add_wait(app, r->wait, "How long to wait for those votes");
    add_max_ttl(app, r->nodes);
    add_guards(app, r->nodes);
  }

  void add_doctor() {
    const auto r = std::make_shared<doctor_request>();
    CLI::App& app =
        add(r, "doctor", "[OPTIONS]", "Find out what is unsafe about the nodes, and say what to do",
            [this, r] { expect_no_words(); });
    app.footer("Exit status: 0 nothing is unsafe; 1 something is; 64 usage.");
    add_value(
        app, "--change-to",
        [r](const std::string& s) { r->change_to = nodes_in("--change-to", s); },
        "Check only whether clients with this node list can run beside the current ones")
        ->type_name("LIST");
    add_guards(app, r->nodes);
    add_max_ttl(app, r->nodes);
  }

  void add_bench() {
    const auto r = std::make_shared<bench_request>();
    CLI::App& app = add(r, "bench", "[OPTIONS]", "Measure how fast locks are on these nodes",
                        [this, r] { expect_no_words(); });
    app.footer(
        "Takes and releases locks of its own, on one node, on two, and so on up to all.\n"
        "Exit status: 0; 64 usage; 69 no quorum answered in time; 78 misconfigured nodes.");
    add_guards(app, r->nodes);
    add_duration(app, "--for", r->span, "How long to measure each");
    add_value(
        app, "--at-once", [r](const std::string& s) { r->at_once = parse_number(s, 10'000); },
        fmt::format("How many locks are under way at once, for the throughput (default {})",
                    r->at_once))
        ->type_name("N");
    add_value(
        app, "--plot", [r](const std::string& s) { r->plot = s; },
        "Draw a picture of it as well; needs gnuplot")
        ->type_name("FILE.svg");
  }

  void add_sandbox() {
    const auto r = std::make_shared<sandbox_request>();
    CLI::App& app = add(r, "sandbox", "[OPTIONS] [-- CMD [ARGS...]]",
                        "Run a command with throw-away masters", [this, r] {
                          expect_mark(0);
                          if (!left_over().empty()) refuse("only -- and CMD may follow");
                          if (has_mark_ && behind_.empty()) refuse("CMD is missing");
                          r->command = std::move(behind_);
                        });
    app.footer(
        "Without CMD, a shell. Exit status: that of CMD (128+n for signal n); 64 usage; 69 no\n"
        "server could be started; 126, 127 CMD cannot be run, or found.");
    add_value(
        app, "-n,--nodes", [r](const std::string& s) { r->nodes = parse_number(s, nodes_max); },
        fmt::format("How many (default {})", r->nodes))
        ->type_name("N");
  }

  // A command that fills `r`; `finish` is called once all words are read.
  template <class Request, class F>
  CLI::App& add(const std::shared_ptr<Request>& r, const char* name, const char* usage,
                const char* about, F finish) {
    CLI::App& app = *app_.add_subcommand(name, about);
    app.formatter(formatter_);
    app.allow_extras();
    constexpr bool asks_nodes = std::same_as<decltype(r->nodes), options>;
    if constexpr (asks_nodes) {
      add_node_options(app, nodes_);
      add_client_options(app, r->nodes);
      // bench measures every number of nodes, each with its majority.
      if constexpr (!std::same_as<Request, bench_request>) add_quorum(app, r->nodes);
    }
    if constexpr (requires { r->json; }) app.add_flag("--json", r->json, "Print JSON");
    const auto give = [this, r, finish] {
      finish();
      if constexpr (asks_nodes) use_nodes(r->nodes);
      return request(*r);
    };
    all_.emplace(&app, command{fmt::format("redlock {} {}", name, usage), give});
    return app;
  }

  // Named as well, so that a script can pass on a name that begins with a dash: --resource=NAME.
  void add_resources(CLI::App& app) {
    add_values(
        app, "--resource", [this](const std::string& s) { resources_.push_back(s); },
        "The same as RESOURCE, for names that begin with a dash: --resource=NAME")
        ->type_name("NAME");
  }

  void check_command(const std::string& name) const {
    if (name.starts_with('-')) return;
    if (std::ranges::none_of(all_, [&](const auto& c) { return c.first->get_name() == name; })) {
      refuse(fmt::format("unknown subcommand {}", name));
    }
  }

  // Whoever forgets the "--" has CMD among the words that are left over.
  void expect_mark(std::size_t words) const {
    if (has_mark_) return;
    for (const auto& word : chosen().remaining()) {
      if (word.starts_with('-')) return;
      if (words-- == 0) refuse("put -- before the command");
    }
  }

  // Those that were named, and the words before "--".
  strings left_over() {
    for (auto& word : chosen().remaining()) {
      if (word.starts_with('-')) refuse(fmt::format("unknown option {}", word));
      resources_.push_back(std::move(word));
    }
    return std::exchange(resources_, {});
  }

  strings left_over_and_behind() {
    strings all = left_over();
    std::ranges::move(behind_, std::back_inserter(all));
    return all;
  }

  // RESOURCE, and what else is named by its place.
  strings words(std::size_t count) {
    strings all = left_over_and_behind();
    if (all.empty()) refuse("RESOURCE is missing");
    if (all.size() > count) {
      refuse(count == 1 ? "more than one RESOURCE" : "more than RESOURCE and TOKEN");
    }
    if (all.size() < count) refuse("TOKEN is missing");
    return all;
  }

  std::string pattern() {
    strings all = left_over_and_behind();
    if (all.size() > 1) refuse("more than one PATTERN: put it in quotes");
    return all.empty() ? "*" : std::move(all[0]);
  }

  void expect_no_words() {
    if (!left_over_and_behind().empty()) refuse("nothing but options may follow");
  }

  void use_nodes(options& o) const {
    o.nodes = node_list(nodes_.uris);
    o.password_file = nodes_.password_file;
    o.tls = nodes_.tls;
    o.hung_timeout = std::max(o.hung_timeout, o.node_timeout);
  }

  [[nodiscard]] const CLI::App& chosen() const {
    const auto given = app_.get_subcommands();
    return given.empty() ? app_ : *given.front();
  }

  [[noreturn]] void refuse(std::string_view why) const {
    throw failed(exit_code::usage,
                 fmt::format("{}\nUsage: {}", printable(why), formatter_->usage_of(chosen())));
  }

  strings own_;
  bool has_mark_;
  strings behind_;
  node_words nodes_;
  strings resources_;
  commands all_;
  std::shared_ptr<formatter> formatter_ = std::make_shared<formatter>(all_);
  CLI::App app_{"Distributed locks on a quorum of Redis masters.", "redlock"};
};

}  // namespace

request parse_command_line(int argc, const char* const* argv) {
  const strings all(argv + std::min(argc, 1), argv + argc);
  const auto mark = std::find(all.begin(), all.end(), "--");
  const bool has_mark = mark != all.end();
  return command_line(strings(all.begin(), mark), has_mark,
                      strings(has_mark ? mark + 1 : mark, all.end()))
      .parse();
}

}  // namespace redlock::tool
