#include "protocol/markers.h"

#include "core/safety/hash.h"
#include "protocol/wire.h"
#include "util/number.h"
#include "util/words.h"

namespace redlock::protocol {
namespace {

std::string proposal_key(const std::string& marker) { return marker + "-proposal"; }

std::string identity_text(const identity& who, std::uint64_t epoch) {
  return who.run_id + ' ' + who.replid + ' ' + std::to_string(epoch);
}

}  // namespace

// The queue of a reserved key: the documented ACL covers it, and no lock can use it.
std::string marker_key(std::string_view tag) {
  return std::string("redlock-queue:redlock-queue:").append(tag).append("owner");
}

std::optional<core::marker> read_marker(std::string_view value) noexcept {
  const std::string_view run_id = util::take_word(value, ' ');
  const std::string_view replid = util::take_word(value, ' ');
  const auto epoch = util::number_in<std::uint64_t>(util::take_word(value, ' '));
  const auto written = util::number_in<std::int64_t>(value);
  if (!epoch || !written || value.starts_with('-')) return {};
  return core::marker{{core::hash_of(run_id), core::hash_of(replid), *epoch},
                      core::milliseconds{*written}};
}

void append_write_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, core::milliseconds wait) {
  append_command(out, {"EVAL", script_text::write_marker, "2", key, proposal_key(key),
                       identity_text(who, epoch), std::to_string(wait.count())});
}

void append_carry_marker(std::string& out, const std::string& key, const identity& who,
                         std::uint64_t epoch, const core::marker& old,
                         core::milliseconds deadline) {
  append_command(out, {"EVAL", script_text::carry_marker, "2", key, proposal_key(key),
                       identity_text(who, epoch), std::to_string(old.of.epoch),
                       std::to_string(old.written.count()), std::to_string(deadline.count())});
}

}  // namespace redlock::protocol
