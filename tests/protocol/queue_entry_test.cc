// The text of a queue entry, with and without hints.

#include <gtest/gtest.h>

#include "protocol/replies.h"
#include "protocol/stored_format.h"

namespace redlock::protocol {
namespace {

const std::string entry_base(32, 'a');

std::string hinted_base(std::string_view name, std::uint64_t since = 1'798'179'201'604) {
  std::string text = entry_base;
  append_waiter_hints(text, since, name);
  return text;
}

TEST(a_queue_entry, has_the_stored_form_of_its_hints) {
  EXPECT_EQ(hinted_base("w-1", 0x1a2b3c4d5e6), entry_base + "01a2b3c4d5e6772d31");
}

TEST(a_queue_entry, gives_back_any_name_and_its_time) {
  std::string every_byte;
  for (int byte = 0; byte < 256; ++byte) every_byte += static_cast<char>(byte);
  for (const std::string& name : {std::string("web r"), std::string("x p3"), every_byte}) {
    const queue_entry read = parse_queue_entry(hinted_base(name) + " c0ffee").value();
    EXPECT_EQ(read.client_name, name);
    EXPECT_EQ(read.since, core::milliseconds{1'798'179'201'604});
    EXPECT_FALSE(read.is_shared);
    EXPECT_EQ(read.permits, 0U);
  }
}

TEST(a_queue_entry, of_an_earlier_version_has_a_mode_but_no_hints) {
  const queue_entry read = parse_queue_entry(entry_base + " c0ffee p10").value();
  EXPECT_EQ(read.permits, 10U);
  EXPECT_EQ(read.client_name, "");
  EXPECT_EQ(read.since, std::nullopt);
  EXPECT_TRUE(parse_queue_entry(entry_base + " c0ffee r").value().is_shared);
}

TEST(a_queue_entry, names_its_manager_alike_on_every_vote) {
  const auto manager = [](const std::string& text) {
    return parse_queue_entry(text).value().manager;
  };
  EXPECT_EQ(manager(entry_base + " {c7v}c0ffee"), manager(hinted_base("a") + " {n81}c0ffee r"));
  EXPECT_NE(manager(hinted_base("a") + " c0ffee"), manager(hinted_base("a") + " decade"));
  EXPECT_EQ(manager(hinted_base("a", 1) + " 0"), manager(hinted_base("a", 2) + " 0"));
  EXPECT_NE(manager(hinted_base("a") + " 0"), manager(hinted_base("b") + " 0"));
  EXPECT_NE(manager(entry_base + " 0"), manager(std::string(32, 'b') + " 0"));
}

TEST(a_queue_entry, with_malformed_hints_has_none) {
  for (const std::string& first : {hinted_base(""), hinted_base("a") + "6", entry_base + "01",
                                   hinted_base(std::string(257, 'x'))}) {
    EXPECT_EQ(parse_queue_entry(first + " c0ffee").value().since, std::nullopt) << first;
  }
}

TEST(a_queue_entry, is_not_read_from_other_text) {
  for (const std::string& text : {std::string(), std::string("x"), std::string("abc c0ffee"),
                                  entry_base, entry_base + " {c7v}", entry_base + "g c0ffee"}) {
    EXPECT_FALSE(parse_queue_entry(text)) << text;
  }
}

}  // namespace
}  // namespace redlock::protocol
