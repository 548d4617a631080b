// driver: owns everything on the loop: the nodes, the tickets, and what they share. Decides nothing
// about locks.

#ifndef REDLOCK_LIB_IO_DRIVER_H
#define REDLOCK_LIB_IO_DRIVER_H

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/claim.h"
#include "core/guard.h"
#include "core/hold_times.h"
#include "core/node_table.h"
#include "io/board.h"
#include "io/lines.h"
#include "io/loop.h"
#include "io/node.h"
#include "io/random.h"
#include "io/reentry.h"
#include "io/settings.h"
#include "io/survey.h"
#include "io/ticket.h"
#include "io/watchers.h"

namespace redlock::io {

class driver final : private timer, private tenant {
 public:
  // Throws std::system_error if the system gives no descriptor.
  explicit driver(settings s);
  driver(const driver&) = delete;
  driver& operator=(const driver&) = delete;
  // On any thread, after loop::run() has returned or `gone` was called, or if it was never started.
  ~driver();

  // On the loop thread, before or while the loop runs. On the user's loop, `gone` is called once
  // close() has ended and nothing is left on the loop; it may destroy the driver.
  void start(std::function<void()> gone = {}) noexcept;

  // Any thread.

  [[nodiscard]] io::board& board() noexcept { return board_; }
  [[nodiscard]] const settings& config() const noexcept { return settings_; }

  // Only the loop thread.

  // Null if there are max_locks already: too_many() says so. REQUIRES: not is_closing().
  [[nodiscard]] ticket* open(const core::terms& t, const core::base& who, std::string key,
                             std::string token, std::shared_ptr<owner> its_owner,
                             std::string name = {});
  [[nodiscard]] static failure too_many();
  [[nodiscard]] bool has_place() const noexcept { return active_ + kept_ < settings_.max_locks; }
  // One place less for open(), until it is given up.
  void keep_place() noexcept { ++kept_; }
  void give_up_place() noexcept { --kept_; }
  void inspect(std::string_view key, survey::callback then);

  // Ends all waiting and all leases (signal, then release). Ends the loop once the releases are
  // answered or one node time-out has passed.
  void close(core::time_point now);

  // Writes what is queued now, instead of at the end of this turn.
  void flush(core::time_point now) noexcept;

  // For the objects on the loop.
  [[nodiscard]] io::loop& loop() noexcept { return loop_; }
  [[nodiscard]] const io::loop& loop() const noexcept { return loop_; }
  [[nodiscard]] core::outbox& outbox() noexcept { return outbox_; }
  // The terms as tickets keep them: those that are equal in a row share one copy. `key`: whose
  // usual hold to fill in, if the retry policy asks for it.
  [[nodiscard]] std::shared_ptr<const core::terms> shared(core::terms t, const std::string& key);
  // Buffers for what a ticket is about to send; all tickets share them.
  struct texts {
    std::string token, queue, waiter, counter, field, mode;
    call_words words;
    std::vector<std::unique_ptr<wording>> spare;
  };
  [[nodiscard]] texts& scratch() noexcept { return scratch_; }
  [[nodiscard]] node& node_at(core::node_id n) noexcept { return *nodes_[n]; }
  [[nodiscard]] core::node_set busy_nodes() const noexcept;
  [[nodiscard]] core::nanoseconds slowest_round_trip() const noexcept;  // of the responsive nodes
  // What is known of the nodes. Pass the effects of each input to follow().
  [[nodiscard]] core::node_table& table() noexcept { return table_; }
  void follow(const core::node_table::effects& e, core::time_point now) noexcept;
  // What the nodes' wall clocks show, in microseconds since 1970. The same for the same `now`, so
  // that locks that are taken together get the same fence.
  [[nodiscard]] std::uint64_t shown_by_nodes(core::time_point now) noexcept;
  // The time on that node, since 1970.
  [[nodiscard]] core::nanoseconds shown_by(core::node_id n, core::time_point now) const noexcept {
    return now.time_since_epoch() + table_.wall_ahead(n, wall_ahead_of(now));
  }
  // How far the system's wall clock is ahead of the clock of `now`.
  [[nodiscard]] static core::nanoseconds wall_ahead_of(core::time_point now) noexcept;
  [[nodiscard]] const core::reach& reach() const noexcept { return table_.known(); }
  // Those of reach().denied that may accept the next credentials. They end no wait (D8).
  [[nodiscard]] core::node_set denied_for_now() const noexcept {
    return denied_for_now_ & reach().denied;
  }
  void set_denied_for_now(core::node_id n, bool is) noexcept {
    is ? denied_for_now_.insert(n) : denied_for_now_.erase(n);
  }
  // The node that keeps the queue of that lock now.
  [[nodiscard]] std::optional<core::node_id> lead_of(std::string_view key) const noexcept;
  // The name of our channel, on which we are called when our turn comes.
  [[nodiscard]] const std::string& channel() const noexcept { return channel_; }
  [[nodiscard]] bool listens() const noexcept { return listens_; }
  void listen(core::time_point now) noexcept;
  void on_call(core::node_id from, const call_message& m, core::time_point now) noexcept;
  [[nodiscard]] lines& waiters() noexcept { return lines_; }
  // What belongs to the owner of that name.
  [[nodiscard]] owned_lock& owned_lock_of(const std::string& key, const std::string& name) {
    return owned_locks_.of(*this, key, name);
  }
  [[nodiscard]] core::base draw_base() noexcept { return bases_.draw(); }

  void on_queued() noexcept { queued_ = true; }
  void write_first(core::node_id n) noexcept { write_first_ = n; }
  [[nodiscard]] bool is_closing() const noexcept { return phase_ != phase::open; }
  // The hold times of a key that an adaptive acquire has asked for.
  [[nodiscard]] core::hold_times& holds_of(const std::string& key);
  void watch_nodes(ticket& t, core::claim::interest in) noexcept;
  void on_over() noexcept { --active_; }
  void on_ended(ticket& t) noexcept;  // only releases are left of it
  void retire(ticket& t) noexcept;    // at the end of this turn
  void retire(survey& s) noexcept;

 private:
  bool on_turn_end(core::time_point now) noexcept override;
  void on_gone() noexcept override { std::exchange(gone_, {})(); }  // it may destroy the driver
  void on_time(core::time_point now) noexcept override;
  void bury() noexcept;
  [[nodiscard]] bool is_quiet() const noexcept;
  void finish(core::time_point now) noexcept;

  const settings settings_;
  io::board board_;
  io::loop loop_;
  core::outbox outbox_;
  texts scratch_;
  base_source bases_;

  const std::string channel_;
  bool listens_ = false;  // somebody has waited

  // Wakes the table at node_table::wake().
  struct table_timer final : timer {
    explicit table_timer(driver& d) noexcept : owner(d) {}
    void on_time(core::time_point now) noexcept override;
    driver& owner;
  };
  core::node_table table_;
  table_timer table_timer_{*this};
  std::vector<std::unique_ptr<node>> nodes_;
  core::node_set denied_for_now_;
  lines lines_;
  owned_locks owned_locks_;
  std::shared_ptr<const core::terms> terms_;  // the last ones; most tickets have the same
  std::vector<std::unique_ptr<ticket>> tickets_;
  std::size_t active_ = 0;  // of these, those under way or held
  std::size_t kept_ = 0;    // places of tickets to come
  watchers node_watchers_;  // told when a node connects or disconnects
  watchers lead_watchers_;  // told of that, and when a node falls silent
  std::vector<std::unique_ptr<survey>> surveys_;
  std::vector<ticket*> finished_tickets_;
  std::vector<survey*> finished_surveys_;
  std::unordered_map<std::string, core::hold_times> holds_;  // at most holds_max (driver.cc)
  core::time_point asked_at_{};  // when shown_by_nodes() was last asked, and what it said
  std::uint64_t shown_ = 0;
  core::node_id write_first_ = 0;
  bool queued_ = false;  // a node has commands to be written at the end of this turn

  enum class phase : std::uint8_t { open, signalling, releasing, closed };
  phase phase_ = phase::open;
  core::time_point close_by_{};
  std::function<void()> gone_;
};

}  // namespace redlock::io

#endif  // REDLOCK_LIB_IO_DRIVER_H
