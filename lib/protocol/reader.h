// reader: parses replies from a stream of bytes with hiredis, within limits: nothing that a server
// sends costs much memory or time. All replies are built in the same memory, so that a steady flow
// does not allocate.

#ifndef REDLOCK_LIB_PROTOCOL_READER_H
#define REDLOCK_LIB_PROTOCOL_READER_H

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reply.h"
#include "redlock/status.h"

struct redisReader;
struct redisReply;

namespace redlock::protocol {

// The most hash fields in one reply. Half of a lock's fields may be its index, and a sample of this
// size still contains holders_seen_max holders.
inline constexpr std::size_t hash_fields_max = holders_seen_max * 12 / 5;

// Each connection needs a new reader, since nothing more can be read after an error.
class reader {
 public:
  reader();
  reader(const reader&) = delete;
  reader& operator=(const reader&) = delete;
  ~reader();

  // From now on, accepts arrays of flat arrays too, as SENTINEL SENTINELS returns them.
  void allow_rows() noexcept;

  void feed(std::string_view bytes);

  // The next complete reply, valid until the next call of any member but error(); null if more
  // bytes are needed, or after an error.
  [[nodiscard]] const redisReply* next();

  // A message on what was wrong with the server's bytes; empty if nothing was.
  [[nodiscard]] const std::string& error() const noexcept { return error_; }

 private:
  class builder;

  std::unique_ptr<builder> builder_;
  redisReader* reader_;
  std::string error_;
};

// Returns the text of a string, status or error reply, and otherwise an empty view. It is valid as
// long as the reply.
[[nodiscard]] std::string_view text_of(const redisReply& reply) noexcept;

// copying_reader: parses replies of any size into values. The lock itself uses reader.h.
class copying_reader {
 public:
  copying_reader();

  // Appends the replies that these bytes complete. Throws std::runtime_error if they are not RESP.
  void feed(std::string_view bytes, std::vector<reply>& into);

 private:
  std::unique_ptr<redisReader, void (*)(redisReader*)> reader_;
};

// Detects that the process has bound our calls to an incompatible hiredis. Its symbols have no
// versions, so the first hiredis in a process serves everyone, and its structures changed in 1.0.
//
// Throws std::system_error if using a reader would corrupt memory.
void check_hiredis();

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_READER_H
