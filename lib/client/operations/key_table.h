// key_table: the keys that a manager's sessions want or have, and the local queues of each (W12).

#ifndef REDLOCK_LIB_CLIENT_OPERATIONS_KEY_TABLE_H
#define REDLOCK_LIB_CLIENT_OPERATIONS_KEY_TABLE_H

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "core/safety/lanes.h"
#include "core/waiting/local_queue.h"
#include "protocol/replies.h"

namespace redlock::client {

class loop_context;
class lock_session;

// Lives on the loop thread.
class key_table {
 public:
  // What is known of one key. It does not move while a session is open for the key.
  struct key_state {
    core::local_queues queues;
    const std::string* key = nullptr;
    std::uint32_t sessions = 0;
    core::lane_id lane = 0;
    bool changed = false;
    bool is_taken = false;  // by the last grant, refusal or poll of any of its sessions (W15)
    core::early_attempt invitation = core::early_attempt::none;  // to the queued readers
  };

  // The entry for a new session; made if there is none.
  [[nodiscard]] key_state& open(core::lane_id lane, std::string&& key);
  void close(key_state& e) noexcept;

  // Puts a fair session in its local queue, if it belongs in one (W12). Returns nullopt if it may
  // compete now, and otherwise the attempt that it makes before it waits in that queue.
  [[nodiscard]] std::optional<core::early_attempt> enter(key_state& e, lock_session& s);
  // A node says that this owner holds the lock. Its waiters leave the local queue (E6).
  void on_holding_owner(key_state& e, std::string_view owner);
  // The first reader is let in, so that those behind it may try too.
  void invite_readers(key_state& e, core::early_attempt how);
  void on_granted(key_state& e, lock_session& s, core::time_point now);

  // A permit stops using the slot `from`, and uses `to`; 0: none. Returns the next call's `from`.
  [[nodiscard]] static core::permit_id change_permit(key_state& e, core::permit_id from,
                                                     core::permit_id to);

  // The session that a wake-up is for, or null if it has gone.
  [[nodiscard]] lock_session* addressee_of(const protocol::wakeup_message& m) const;

  // The nodes on which other processes were last seen waiting for the key.
  void note_others(const std::string& key, core::node_set at);
  [[nodiscard]] core::node_set others_at(const std::string& key) const;

  // The session waits no longer, or has given the lock back: it may be another's turn.
  void leave(key_state& e, lock_session& s, bool held, core::time_point now);

  // Starts the sessions whose turn has come. Do not call it within a session's input: a started
  // session may leave at once, and so may thousands behind it.
  void start_due(loop_context& loop, core::time_point now) noexcept;

 private:
  void forget_if_unused(const key_state& e) noexcept;
  void on_changed(key_state& e);
  void forget_waiter(const key_state& e, const lock_session& s);
  void on_competing(lock_session& s);
  void start_holding_owners(core::time_point now) noexcept;
  [[nodiscard]] lock_session* queued_session_of(const key_state& e, std::string_view owner) const;

  std::unordered_map<std::string, key_state> all_;
  // The sessions with an owner that are behind others, by key, owner and base.
  std::map<std::tuple<std::string_view, std::string_view, core::operation_id>, lock_session*>
      by_owner_;
  // The competing permits, and those that left their queue to compete, by hexadecimal base.
  std::map<std::string, lock_session*, std::less<>> competing_;
  std::vector<std::pair<key_state*, std::string>> holding_owners_;
  std::vector<key_state*> changed_;
  std::unordered_map<std::string, core::node_set> others_;  // at most others_max (key_table.cc)
};

}  // namespace redlock::client

#endif  // REDLOCK_LIB_CLIENT_OPERATIONS_KEY_TABLE_H
