#include "arguments/parser.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>

namespace redlock::tool {
namespace {

constexpr const char* help_about = "Print this help and exit";

std::string help_of(const std::string& about, const std::string& usage,
                    const std::vector<help_entry>& entries, const std::string& footer) {
  return wrapped(about) + wrapped("Usage: " + usage) + listed(entries) +
         (footer.empty() ? "" : '\n' + wrapped(footer));
}

// Uses a callback, because CLI11's own conversions give a meaning to values like [a,b] and {}.
CLI::Option* add_option(CLI::App& app, const std::string& name, const std::string& type,
                        take_value take, const std::string& about) {
  auto* option = app.add_option(
      name,
      [name, take = std::move(take)](const CLI::results_t& values) {
        try {
          for (const auto& value : values) take(value);
        } catch (const std::invalid_argument& e) {
          throw CLI::ValidationError(name, e.what());
        }
        return true;
      },
      about);
  return option->type_name(type)->expected(1);
}

}  // namespace

subcommand::subcommand(CLI::App& app, std::string usage) : app_(app), usage_(std::move(usage)) {
  app_.allow_extras();
}

void subcommand::list(const std::string& name, const std::string& about) {
  entries_.push_back({heading_, name, about});
}

std::string subcommand::help() const {
  std::vector<help_entry> all = entries_;
  all.push_back({own_options, "-h,--help", help_about});
  std::stable_partition(all.begin(), all.end(),
                        [](const help_entry& e) { return e.heading == own_options; });
  return help_of(app_.get_description(), usage_, all, footer_);
}

void subcommand::add_value(const std::string& name, const std::string& type, take_value take,
                           const std::string& about) {
  add_option(app_, name, type, std::move(take), about)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  list(name + ' ' + type, about);
}

void subcommand::add_values(const std::string& name, const std::string& type, take_value take,
                            const std::string& about) {
  add_option(app_, name, type, std::move(take), about)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->expected(-1)
      ->allow_extra_args(false);
  list(name + ' ' + type, about);
}

void subcommand::add_list(const std::string& name, const std::string& type,
                          const std::string& about) {
  add_values(
      name, type, [&to = lists_[name]](const std::string& s) { to.push_back(s); }, about);
}

void subcommand::add_flag(const std::string& name, bool& to, const std::string& about) {
  app_.add_flag(name, to, about);
  list(name, about);
}

void subcommand::add_flag_callback(const std::string& name, std::function<void()> set,
                                   const std::string& about) {
  app_.add_flag_callback(name, std::move(set), about);
  list(name, about);
}

const std::string& subcommand::name() const { return app_.get_name(); }

bool subcommand::is_chosen() const {
  const auto given = app_.get_parent()->get_subcommands();
  return !given.empty() && given.front() == &app_;
}

bool subcommand::has(const std::string& option) const { return app_.count(option) > 0; }

std::vector<std::string> subcommand::values_of(const std::string& option) const {
  return lists_.contains(option) ? lists_.at(option) : std::vector<std::string>();
}

std::vector<std::string> subcommand::remaining() const { return app_.remaining(); }

parser::parser(const std::string& name, std::string usage, const std::string& about,
               const std::string& version)
    : usage_(std::move(usage)), app_(std::make_unique<CLI::App>(about, name)) {
  app_->set_version_flag("--version", version);
  app_->require_subcommand(1);
}

parser::~parser() = default;

subcommand& parser::add(const std::string& name, std::string usage, const std::string& about) {
  return subcommands_.emplace_back(*app_->add_subcommand(name, about), std::move(usage));
}

std::optional<std::string> parser::parse(const std::vector<std::string>& words) {
  try {
    app_->parse(std::vector<std::string>(words.rbegin(), words.rend()));  // CLI11 reads backwards.
  } catch (const CLI::CallForHelp&) {
    return chosen() != nullptr ? chosen()->help() : help();
  } catch (const CLI::CallForVersion& e) {
    return std::string(e.what()) + "\n";
  } catch (const CLI::ExtrasError&) {  // Its message would repeat the words.
    throw misplaced_option();
  } catch (const CLI::ParseError& e) {
    throw parse_error(e.what());
  }
  return std::nullopt;
}

std::string parser::help() const {
  std::vector<help_entry> all;
  for (const CLI::App* const command : std::as_const(*app_).get_subcommands({})) {
    all.push_back({"Subcommands", command->get_name(), command->get_description()});
  }
  all.push_back({subcommand::own_options, "-h,--help", help_about});
  all.push_back({subcommand::own_options, "--version", "Print the version and exit"});
  return help_of(app_->get_description(), usage_, all, footer_);
}

const subcommand* parser::chosen() const {
  const auto found = std::ranges::find_if(subcommands_, &subcommand::is_chosen);
  return found == subcommands_.end() ? nullptr : &*found;
}

const std::string& parser::usage() const {
  const subcommand* const command = chosen();
  return command != nullptr ? command->usage() : usage_;
}

}  // namespace redlock::tool
