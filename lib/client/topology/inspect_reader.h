// inspect_reader: writes the commands that inspect a lock on one server, and joins their replies.

#ifndef REDLOCK_LIB_CLIENT_TOPOLOGY_INSPECT_READER_H
#define REDLOCK_LIB_CLIENT_TOPOLOGY_INSPECT_READER_H

#include "client/transport/command_pipeline.h"
#include "core/safety/lanes.h"
#include "protocol/reader.h"

namespace redlock::client {

// Thread safety: the loop thread.
class inspect_reader final : private query {
 public:
  explicit inspect_reader(command_pipeline& pipeline) noexcept : pipeline_(pipeline) {}

  void enqueue(sender& from, const core::command& c, core::vote_id v) {
    pipeline_.enqueue(
        {.from = &from, .plain = this, .command = c, .rank = rank::acquires, .group = v});
  }

 private:
  enum step : std::uint8_t { last, key_left, value, counter, queue };

  void write(const request& r, core::time_point now) noexcept override {
    pipeline_.out() += r.from->on_write(r.command, now).bytes;
    if (r.command.queue == core::queueing::look) {  // one command that reads the queue
      request asked = r;
      asked.step = queue;
      return pipeline_.expect_reply(asked, now);
    }
    for (const step s : {key_left, value, counter}) {
      pipeline_.expect_reply({.plain = this, .rank = r.rank, .step = s}, now);
      if (r.command.round != 0) break;  // a second round reads only a hash and its TTL
    }
    pipeline_.expect_reply(r, now);
  }
  void on_reply(const request& r, const redisReply& reply, core::time_point /*sent*/,
                core::time_point now) noexcept override {
    if (r.step == queue) return r.from->on_settled(r.command, protocol::read_queue(reply), now);
    if (r.step == key_left) return prelude_.on_key_left(reply);
    if (r.step == value) return prelude_.on_value(reply);
    if (r.step == counter) return prelude_.on_counter(reply);
    if (pipeline_.detect_redirection(reply, now)) {
      return r.from->on_settled(r.command,
                                {.answer = answer::error, .text = protocol::text_of(reply)}, now);
    }
    const std::optional<protocol::node_reply> read = prelude_.read(reply);
    r.from->on_settled(r.command, read.value_or(protocol::node_reply{.answer = answer::error}),
                       now);
    if (!read) pipeline_.on_unexpected_reply(now);
  }

  command_pipeline& pipeline_;
  protocol::inspect_prelude prelude_;
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_TOPOLOGY_INSPECT_READER_H
