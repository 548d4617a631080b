// scripts/modules/names.lua: its letters and lengths are those that the client sends.

#include <gtest/gtest.h>

#include <bit>
#include <cstdint>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "core/waiting/handover.h"
#include "protocol/parsed.h"
#include "protocol/stored_format.h"
#include "protocol/wire.h"
#include "redlock/options.h"
#include "support/locations.h"

namespace redlock::protocol {
namespace {

using values_by_name = std::map<std::string, std::string>;

values_by_name names_in_lua() {
  values_by_name values;
  std::ifstream file(live::source_path("lib/protocol/scripts/modules/names.lua"));
  for (std::string line; std::getline(file, line);) {
    std::string keyword, name, equals, value;
    std::istringstream(line) >> keyword >> name >> equals >> value;
    if (keyword == "local") values[name] = value;
  }
  return values;
}

// The script's ARGV[position], or "" if the call has fewer arguments.
std::string argument_of(const script_call& call, std::size_t position) {
  call_words words;
  words.write(call);
  std::string bytes;
  append_call(bytes, name_by_digest("digest"), words);
  const auto all = parsed(bytes).strings();
  const std::size_t at = 2 + std::stoul(all.at(2)) + position;
  return at < all.size() ? all[at] : "";
}

std::string letters_of(core::command_options options) {
  return argument_of({.what = script::acquire, .key = "key", .options = options}, 4);
}

std::string how_to_join(core::queueing how, core::command_options options = {}) {
  return argument_of({.what = script::join, .key = "key", .queueing = how, .options = options}, 2);
}

std::string as_literal(const std::string& text) { return "'" + text + "'"; }

const std::map<std::string, core::command_options>& options_by_name() {
  static const std::map<std::string, core::command_options> all{
      {"SETS_FLAG", {.sets_flag = true}},
      {"IGNORES_FLAGS", {.ignores_flags = true}},
      {"HAS_TURN", {.has_turn = true}},
      {"FLAGS_FOR_NEXT", {.flags_for_next = true}},
      {"REENTERS_ONLY", {.reenters_only = true}},
      {"IS_UNQUEUED", {.is_unqueued = true}},
      {"IS_BY_TOKEN", {.is_by_token = true}},
      {"IGNORES_STALE_KEY", {.ignores_stale_key = true}},
      {"OVERTOOK", {.overtook = true}},
      {"PROMPTS_WAITER", {.prompts_waiter = true}},
      {"KEEPS_FLAG", {.keeps_flag = true}},
      {"MAY_HAVE_OTHER_SLOTS", {.may_have_other_permits = true}},
      {"PASSES_NO_TURN", {.passes_no_turn = true}}};
  return all;
}

TEST(ScriptNames, HaveTheValuesThatTheClientUses) {
  using core::queueing;
  const std::string writer = word_of(core::lock_mode::exclusive, 0);
  values_by_name expected{
      {"FLAGS_FOR_NEXT_OR_REENTERS_ONLY",
       "'[" + letters_of({.flags_for_next = true, .reenters_only = true}) + "]'"},
      {"JOIN_IF_WAITERS", as_literal(how_to_join(queueing::join_if_waiters))},
      {"RETURNS_TURN", as_literal(how_to_join(queueing::join_front, {.returns_turn = true}))},
      {"JOIN_FRONT", as_literal(how_to_join(queueing::join_front))},
      {"BASE_DIGITS", std::to_string(base_digits)},
      {"OWNER_START", std::to_string(base_digits + 1)},
      {"PERMIT_FIELD_MAX", std::to_string(std::to_string(permits_max).size())},
      {"NON_PERMIT_LENGTH", std::to_string(writer.size())},
      {"PERMITS_START", std::to_string(word_of(core::lock_mode::permit, 7).find('7') + 1)},
      {"RESERVED_MS", as_literal(std::to_string(core::milliseconds{core::reserved_for}.count()))},
      {"TOKEN_BYTES_MAX", std::to_string(token_bytes_max)},
      {"BYTE_OF_DOT", std::to_string(int{'.'})},
      {"BYTE_OF_ZERO", std::to_string(int{'0'})}};
  for (const auto& [name, options] : options_by_name()) {
    expected[name] = as_literal(letters_of(options));
  }
  EXPECT_EQ(names_in_lua(), expected);
}

TEST(ScriptNames, CoverEveryOptionThatHasALetter) {
  unsigned named = 0;
  for (const auto& one : options_by_name()) named |= std::bit_cast<std::uint16_t>(one.second);
  const auto others = static_cast<std::uint16_t>(~named);
  EXPECT_EQ(letters_of(std::bit_cast<core::command_options>(others)), "");
}

}  // namespace
}  // namespace redlock::protocol
