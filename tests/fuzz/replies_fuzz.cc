// The way of a reply: whatever bytes a server sends, in whatever pieces they come, they are replies
// with a meaning, replies without one, or an error for good.

#include <hiredis/hiredis.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "fuzz/target.h"
#include "protocol/batch.h"
#include "protocol/errors.h"
#include "protocol/identity.h"
#include "protocol/reader.h"
#include "protocol/replies.h"

namespace redlock::fuzz {
namespace {

void look_at(const redisReply& reply, protocol::script what) {
  const auto read = protocol::read_reply(what, reply);
  const bool error = reply.type == REDIS_REPLY_ERROR;
  must(!error || read.has_value(), "every error means something");
  if (!read) return;
  must(!error || read->answer != answer::yes, "no error is a yes");
  must(read->key_left >= core::milliseconds{0}, "what is left of a key");
  must(read->text.size() < (std::size_t{1} << 21), "a text that is in the reply");
}

void look_at(const redisReply& reply) {
  for (std::size_t size = 2; size <= 5; ++size) {
    protocol::batch_reader items(protocol::script::acquire, size, reply);
    for (std::size_t i = 0; items.is_valid() && i < size; ++i)
      look_at(items.next(), protocol::script::acquire);
  }
  for (const protocol::script what : protocol::scripts) look_at(reply, what);
  must(!protocol::is_unknown_script(reply) || reply.type == REDIS_REPLY_ERROR, "an error");
  if (const auto call = protocol::read_wakeup(protocol::text_of(reply))) {
    const std::size_t parts = call->base.size() + call->handed.size() + call->key.size();
    must(parts < protocol::text_of(reply).size(),
         "parts of a message, and what stands between them");
  }
  protocol::identity self;
  self.read(protocol::text_of(reply));
  self.read(protocol::text_of(reply));
  must(!self.objection() || !self.objection()->message.empty(), "an objection has a reason");
  must(!self.is_verified() || !self.run_id.empty(), "who is verified has an id");
}

// What came, as far as it could be read, in words to be compared.
std::vector<std::string> read_all(std::string_view stream, std::size_t piece) {
  protocol::reader reader;
  std::vector<std::string> all;
  while (!stream.empty() && reader.error().empty()) {
    const std::size_t n = std::min(piece, stream.size());
    reader.feed(stream.substr(0, n));
    stream.remove_prefix(n);
    while (const redisReply* const reply = reader.next()) {
      look_at(*reply);
      all.push_back(std::to_string(reply->type) + " " + std::string(protocol::text_of(*reply)));
    }
  }
  if (!reader.error().empty()) {
    must(reader.next() == nullptr, "nothing follows an error");
    all.emplace_back("an error");
  }
  return all;
}

}  // namespace
}  // namespace redlock::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  redlock::fuzz::bytes input(data, size);
  const std::size_t piece = input.byte() + std::size_t{1};
  const std::string_view stream(reinterpret_cast<const char*>(input.rest()), input.left());
  const auto whole = redlock::fuzz::read_all(stream, std::max(size, std::size_t{1}));
  const auto pieces = redlock::fuzz::read_all(stream, piece);
  redlock::fuzz::must(whole == pieces, "replies do not depend on the pieces they come in");
  return 0;
}
