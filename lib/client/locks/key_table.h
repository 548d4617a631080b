// key_table: the keys that our sessions want or have, and the local_queues (core/local_queues.h) of
// each. Decides nothing.

#ifndef REDLOCK_LIB_CLIENT_LOCKS_KEY_TABLE_H
#define REDLOCK_LIB_CLIENT_LOCKS_KEY_TABLE_H

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/local_queues.h"
#include "protocol/replies.h"

namespace redlock::client {

class scheduler;
class lock_session;

// Lives on the loop thread.
class key_table {
 public:
  // What is known of one key. It does not move while a session is open for the key.
  struct entry {
    core::local_queues queues;
    const std::string* key = nullptr;
    std::uint32_t sessions = 0;
    bool changed = false;
  };

  // The entry for a new session; made if there is none.
  [[nodiscard]] entry& open(std::string key);
  void close(entry& e) noexcept;

  // The session waits outside the local_queues, and can be called all the same.
  void enter_apart(entry& e, lock_session& t) { apart_.emplace(&e, &t); }

  // The session that is called, or null if it has gone.
  [[nodiscard]] lock_session* called_by(const protocol::call_message& m) const;

  // The nodes on which other processes were last seen waiting for the key.
  void note_others(const std::string& key, core::node_set at);
  [[nodiscard]] core::node_set others_at(const std::string& key) const;

  // The session waits no longer, or has given the lock back: it may be another's turn.
  void leave(entry& e, const lock_session& t);

  // Admits the sessions whose turn has come. Do not call it within a session's input: the admitted
  // session may leave at once, and so may thousands behind it.
  void admit(scheduler& loop, core::time_point now) noexcept;

 private:
  void forget_if_unused(const entry& e) noexcept;
  void on_left(entry& e);

  std::unordered_map<std::string, entry> all_;
  std::unordered_multimap<const entry*, lock_session*> apart_;
  std::vector<entry*> changed_;
  std::unordered_map<std::string, core::node_set> others_;  // at most others_max (key_table.cc)
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_LOCKS_KEY_TABLE_H
