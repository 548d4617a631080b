// world: clients that drive real claims, masters, the connections between them, and the faults that
// befall all three, in one thread. Time is a number, and one seed is one history on every machine.
//
//     users ── claims ── links ══ delays, breaks, blocks ══ masters (model_master)
//      world_users.cc      world_links.cc                    world_faults.cc
//      world_clients.cc
//                          world_guards.cc
//                          world_queues.cc
//
// One resource. First a phase in which faults happen; then all of them stop, and everything must
// come to rest. After every event: what must hold of all claims and masters together (world.cc),
// and what must hold of each claim (witness.h).

#ifndef REDLOCK_TESTS_SIM_WORLD_H
#define REDLOCK_TESTS_SIM_WORLD_H

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/chance.h"
#include "sim/climate.h"
#include "sim/coverage.h"
#include "sim/history.h"
#include "sim/world_parts.h"

namespace redlock::sim {

struct violation {
  breach broken;
  real at = 0;
  std::uint64_t events = 0;  // until then
};

class world {
 public:
  world(const climate& c, std::uint64_t seed, coverage& seen, history::printer print = {});

  // Runs until all has come to rest. Gives what was violated first, or nothing.
  std::optional<violation> run();

  [[nodiscard]] std::uint64_t hash() const noexcept { return history_.hash(); }

 private:
  enum class kind : std::uint8_t {
    begin,
    turn,
    user,
    use,
    signal,
    wake,
    write,
    request,
    answer,
    ghost,
    broken,
    hung,
    connect,
    look,
    silence,
    listen,
    deaf,
    told,
    fault,
    calm,
  };
  struct event {
    real at = 0;
    std::uint32_t order = 0;
    kind what = kind::begin;
    std::uint8_t who = 0;
    std::uint8_t node = 0;
    std::uint8_t slot = 0;
    std::uint32_t tag = 0;  // generation, epoch, timer or index: what makes it stale
    bool operator<(const event& o) const noexcept {
      return at != o.at ? at > o.at : order > o.order;
    }
  };

  // world.cc: the loop, and what must hold.
  void push(event e);
  void handle(const event& e);
  [[nodiscard]] bool client_is_there(const event& e);
  void on_client(const event& e);
  void violated(const char* rule, std::string what);
  void hear(const ticket& t);
  void check_exclusion();
  void note_sharing(const std::vector<ticket*>& held);
  void check_backing(const client& c, const ticket& t);
  void check_all_backing();
  void check_ttl(std::size_t n);
  void check_nothing_left(const ticket& t);
  void check_rest();
  [[nodiscard]] bool is_held(const client& c, const ticket& t) const;
  [[nodiscard]] bool withstands(const ticket& t) const;

  // world_users.cc: users.
  void begin(std::size_t who);
  void enter(std::size_t who, std::size_t slot);
  void choose_mode(ticket& t);
  void admit(std::size_t who);
  void push_turn(std::size_t who);
  void follow_line(std::size_t who, std::size_t slot, core::claim::state was);
  void detach(std::size_t who, std::size_t slot);
  [[nodiscard]] bool was_handed_over(const core::base& base) const;
  void user(std::size_t who, std::size_t slot);
  void stop_reaches(std::size_t who, std::size_t slot);

  // world_clients.cc: their claims.
  template <class Input>
  void step(std::size_t who, std::size_t slot, Input input);
  void follow(std::size_t who, std::size_t slot, core::claim::state was);
  void send(std::size_t who, std::size_t slot);
  void tell(std::size_t who, std::size_t slot, core::news told);
  void arm(std::size_t who, std::size_t slot);
  void wake(std::size_t who, std::size_t slot);
  void expire(std::size_t who);
  void finish(std::size_t who, std::size_t slot);
  void tell_reach(std::size_t who, bool all);
  void tell_call(std::size_t who, std::size_t slot, core::node_id from, const model_message& m);
  void step_clock(std::size_t who, std::size_t slot, std::size_t n);
  void settle(std::size_t who, const request& r, const model_reply& said);
  [[nodiscard]] core::reach known(const client& c, const ticket& t) const;
  [[nodiscard]] core::time_point local(const client& c) const {
    return core::time_point{core::nanoseconds{c.clock.at(now_)}};
  }

  // world_links.cc: what the driver and the network do.
  void write(std::size_t who, std::size_t n);
  void end_write(std::size_t who, std::size_t n);
  void transmit(std::size_t who, std::size_t n, request r);
  void deliver(const event& e);
  void haunt(const event& e);
  void answer_arrives(std::size_t who, std::size_t n);
  void on_clock(std::size_t who, std::size_t n, const request& r);
  model_reply execute(std::size_t n, const request& r);
  void cut(std::size_t who, std::size_t n, answer why = answer::unreachable);
  void check_hung(const event& e);
  void connect(const event& e);
  [[nodiscard]] ns travel_time(std::size_t n);

  // world_guards.cc: what clients know of their nodes, and what may follow from it.
  bool come_up(std::size_t who, std::size_t n);
  bool take_server(std::size_t who, core::node_id n);
  void set_up(std::size_t who, std::size_t n);
  void check_promotion_guard(client& c, core::node_id n, const core::node_table::server& said);
  void follow(std::size_t who, const core::node_table::effects& e);
  void note_standing(std::size_t who, core::node_id n);
  void run_look(std::size_t n, request& r);
  bool on_shown(std::size_t who, std::size_t n, const request& r);
  [[nodiscard]] core::nanoseconds wall_ahead(const client& c) const;
  void arm_table(std::size_t who);
  void check_votes(const ticket& t);
  void check_fence(const ticket& t);
  [[nodiscard]] bool is_busy(const client& c) const;

  // world_queues.cc: the lead, who listens, and who is told.
  [[nodiscard]] std::optional<core::node_id> lead_of(const client& c, const ticket& t) const;
  [[nodiscard]] hearers listening(std::size_t n) const;
  [[nodiscard]] model_call call_of(std::size_t n, const request& r) const;
  void start_listening(std::size_t who);
  void connect_ear(std::size_t who, std::size_t n);
  void listen(const event& e);
  void close_ear(std::size_t who, std::size_t n);
  void go_deaf(const event& e);
  void cut_ear(std::size_t who, std::size_t n, real until);
  void on_queue(std::size_t n, const request& r, const model_reply& said);
  void publish(std::size_t n, const model_message& m);
  void told(const event& e);
  void watch_silence(std::size_t who, std::size_t n);
  void check_silence(const event& e);
  void note_grant(const ticket& t);
  [[nodiscard]] bool is_free() const;
  [[nodiscard]] bool has_free_permit() const;
  [[nodiscard]] bool is_wanted() const;
  void check_served();

  // world_faults.cc
  void strike();
  void afflict(fault f);
  void sever(std::size_t who, std::size_t n);
  void crash(std::size_t n, real until);
  void step_forward();
  void lose(std::size_t n, bool noticed = false);
  void calm_down();
  [[nodiscard]] real fault_end();

  const climate climate_;
  const core::terms terms_;
  chance chance_;
  coverage& seen_;
  history history_;

  // Of two nodes that are one server, the one that has none of its own; else beyond all nodes.
  std::size_t twin_ = nodes_max;
  std::size_t twin_of_ = 0;
  [[nodiscard]] std::size_t server_of(std::size_t n) const { return n == twin_ ? twin_of_ : n; }

  real now_ = 0;
  bool calm_ = false;
  std::uint32_t order_ = 0;
  std::uint32_t epochs_ = 0;
  std::uint32_t processes_ = 0;
  std::uint64_t count_ = 0;
  std::vector<master> masters_;
  std::vector<client> clients_;
  std::vector<request> ghosts_;
  struct message {
    model_message what;
    std::uint32_t generation = 0;  // of the ear
  };
  std::vector<message> messages_;
  bool expired_ = false;                 // the last lock was not released, or not in time
  real free_since_ = no_time;            // a quorum would give it to somebody who waits
  std::vector<token> detached_;          // for somebody to adopt, once
  std::vector<core::base> handed_over_;  // what was on its way before may set a key again
  struct given_fence {
    std::uint64_t number = 0;
    core::node_set servers;  // that have accepted it
    real at = 0;
    core::lock_mode mode = core::lock_mode::exclusive;
    owner_id owner = 0;
  };
  std::vector<given_fence> fences_;  // of all grants
  real reading_since_ = 0;           // for how long others have been able to read with those who do
  std::vector<real> losses_;         // of a key, that no guard noticed
  std::vector<core::base> finished_;  // claims that owe nothing any more
  std::size_t holders_ = 0;           // claims in state held
  std::vector<event> events_;         // a heap
  core::outbox out_;
  std::optional<violation> violation_;
};

// One input to a claim: what it says is judged, and then done.
template <class Input>
void world::step(std::size_t who, std::size_t slot, Input input) {
  core::claim& k = *clients_[who].tickets[slot].claim;
  const core::claim::state was = k.where();
  k.see(clients_[who].nodes->known());
  input(k);
  follow(who, slot, was);
}

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_WORLD_H
