// Applies the server's faults to each command, and reports the scripts that ran to the checkers.

#include "sim/server.h"

#include <algorithm>
#include <map>

#include "protocol/batch.h"
#include "sim/broken_scripts.h"

namespace redlock::sim {
namespace {

constexpr ns long_ago = 3'600'000 * ms;

// Compiling the scripts takes longer than running a world, so the worlds of a thread share one
// engine.
struct known_scripts {
  testing::script_engine engine;
  std::map<std::string, protocol::script, std::less<>> by_name;  // By digest and by text.
  std::map<std::string, protocol::batch_kind, std::less<>> batches;

  known_scripts() {
    for (const protocol::batch_kind kind : protocol::batch_kinds) {
      batches.emplace(protocol::text_of(kind), kind);
      batches.emplace(engine.compile(protocol::text_of(kind)).digest, kind);
    }
    for (const protocol::script s : protocol::scripts) {
      by_name.emplace(protocol::text_of(s), s);
      by_name.emplace(engine.compile(protocol::text_of(s)).digest, s);
    }
  }
  [[nodiscard]] std::optional<protocol::script> find(std::string_view name) const {
    const auto found = by_name.find(name);
    return found != by_name.end() ? std::optional(found->second) : std::nullopt;
  }
};

known_scripts& scripts_of_thread() {
  thread_local known_scripts all;
  return all;
}

constexpr std::array<const char*, protocol::scripts.size()> script_names{
    "acquire",        "renew",        "release",       "join",        "leave",        "probe",
    "acquire_fenced", "renew_fenced", "acquire_entry", "renew_entry", "release_entry"};

std::string text_of_reply(const testing::resp_value& v) {
  std::string text = v.is == testing::resp_value::type::integer ? std::to_string(v.number) : v.text;
  for (const testing::resp_value& item : v.items) text += text_of_reply(item) + ' ';
  return text;
}

}  // namespace

server::server(run_state& run, std::size_t number, script_observer on_script)
    : id(static_cast<core::node_id>(number)),
      run_(run),
      on_script_(std::move(on_script)),
      node_(scripts_of_thread().engine) {
  const fault_profile& p = run.profile;
  clock = {wall_clock + run.random.upto(p.clock_spread_ms * ms),
           run.random.between(-p.clock_ppm, p.clock_ppm) + p.fast_nodes_ppm};
  if (p.is_covered()) {
    // All servers' clocks drift at the same rate, so they stay as far apart as they start. Often
    // that is the largest difference that the promise allows.
    clock.ppm = chance(run.seed).between(-p.clock_ppm, p.clock_ppm);
    if (run.random.of_1000(700))
      clock.offset = wall_clock + run.random.upto(1) * p.clock_spread_ms * ms;
  }
  restart(run.random.of_1000(p.young) ? -run.random.upto(3'000 * ms) : -long_ago);
}

void server::join_deployment(core::node_id first, key_names names) {
  first_vote_ = first;
  names_ = std::move(names);
}

testing::resp_value server::execute(testing::memory_node::peer& from, const account& as,
                                    testing::command_words words) {
  if (const char* const error = refusal_of(as, words)) return testing::resp_value::error(error);
  if (auto own = intercept ? intercept(words) : std::nullopt) return *std::move(own);
  if (auto own = watch(from, words)) return *std::move(own);
  std::optional<std::string> broken;
  std::vector<std::string_view> changed;
  const std::size_t text_at = words[0] == "EVAL" ? 1 : 2;
  const bool has_text = words[0] == "EVAL" || words[0] == "SCRIPT";
  if (has_text && words[text_at] != protocol::script_text::probe_shards) {
    broken = broken_script(run_.profile, words[text_at]);
  }
  // Clients call a broken script by the digest of its original, so translate between the two.
  std::string_view original;
  if (broken) {
    original = scripts_of_thread().engine.compile(words[text_at]).digest;
    variants_[original] = scripts_of_thread().engine.compile(*broken).digest;
    changed.assign(words.begin(), words.end());
    changed[text_at] = *broken;
  } else if (words[0] == "EVALSHA" && variants_.contains(words[1])) {
    changed.assign(words.begin(), words.end());
    changed[1] = variants_.at(words[1]);
  }
  node_.state().is_out_of_memory = out_of_memory > run_.now();
  node_.state().is_replica = replica_until_ > run_.now();
  node_.state().run_id ^= as.run_id_mask;
  testing::resp_value reply =
      node_.execute(from, changed.empty() ? words : changed, nanoseconds{local_time()});
  node_.state().run_id ^= as.run_id_mask;
  if (loads > run_.now() && words[0] == "INFO" && words[1] == "persistence") {
    reply.text = "loading:1\r\naof_enabled:0\r\n";
  }
  if (broken && words[0] == "SCRIPT") reply.text = original;
  if (words[0].starts_with("EVAL") && words[2] != "0") after_script(words, reply);
  // Sometimes replace the reply to a batch by an error, although the batch has run. A proxy can do
  // that (B2).
  if (words[0] == "EVALSHA" && scripts_of_thread().batches.contains(words[1]) &&
      !run_.profile.is_covered() && run_.strikes(fault::batch_error, run_.profile.cut_reply * 4)) {
    return testing::resp_value::error("ERR the call was interrupted");
  }
  return reply;
}

// Implements WATCH, MULTI and EXEC. The client watches only markers, with empty transactions.
std::optional<testing::resp_value> server::watch(const testing::memory_node::peer& from,
                                                 testing::command_words words) {
  using testing::resp_value;
  if (words[0] == "WATCH") {
    const std::string key(words[1]);
    watches_[&from].emplace(key, version_of(key));
  } else if (words[0] == "UNWATCH") {
    watches_.erase(&from);
  } else if (words[0] == "EXEC") {
    for (const auto& [key, version] : std::exchange(watches_[&from], {})) {
      if (version != version_of(key)) return resp_value();
    }
    return resp_value::array({});
  } else if (words[0] != "MULTI") {
    return {};
  }
  return resp_value::status("OK");
}

std::string server::version_of(const std::string& key) {
  const testing::keyspace::entry* const found = keys().find(key, local_time() / ms);
  return std::to_string(touches_[key]) +
         (found != nullptr ? std::get<std::string>(found->value) : "");
}

const char* server::refusal_of(const account& as, testing::command_words words) {
  const bool is_script = words[0].starts_with("EVAL");
  if (as.denied_until > run_.now()) {
    return words[0] == "AUTH" ? "WRONGPASS invalid username-password pair"
                              : "NOAUTH Authentication required.";
  }
  if (loads > run_.now() && (is_script || words[0] == "SCRIPT" || words[0] == "GET" ||
                             words[0] == "PING" || words[0] == "CLUSTER")) {
    return "LOADING Redis is loading the dataset in memory";
  }
  if (errors > run_.now() && (is_script || words[0] == "SCRIPT" || words[0] == "TIME"))
    return "BUSY Redis is busy running a script.";
  if (!as.may_use_info && words[0] == "INFO") return "NOPERM no permission to run 'info'";
  if (!as.may_load_scripts && words[0] == "SCRIPT") return "NOPERM no permission to run 'script'";
  if (!as.may_use_digests && words[0] == "EVALSHA") {
    return "NOPERM no permissions to run the 'evalsha' command";
  }
  const auto is_queue = [](std::string_view word) { return word.starts_with("redlock-queue:"); };
  if (!as.may_use_queues && (words[0] == "SUBSCRIBE" || std::ranges::any_of(words, is_queue))) {
    return "NOPERM no permission to access a key";
  }
  return nullptr;
}

void server::after_script(testing::command_words words, const testing::resp_value& reply) {
  if (const auto batch = scripts_of_thread().batches.find(words[1]);
      batch != scripts_of_thread().batches.end()) {
    return after_batch(batch->second, words, reply);
  }
  const bool is_number = reply.is == testing::resp_value::type::integer;
  if (reply.text.starts_with("ERR")) run_.violated("script", reply.text);
  const std::optional<protocol::script> what = scripts_of_thread().find(words[1]);
  if (words[1] == protocol::script_text::record_identity && is_number && reply.number == 0) {
    on_promotion_recorded();
  }
  if (!what || what == protocol::script::probe) return;
  report(*what, words[3], words.subspan(words[2] == "1" ? 4 : 5), reply);
}

// Call when a client has written the promotion record. May later erase the promotion from INFO, as
// Redis does when another server starts to replicate from it. That fault waits for the record,
// because otherwise no client could know of the promotion (D7).
void server::on_promotion_recorded() {
  const real at = recorded = run_.now();
  if (!run_.strikes(fault::erase_promotion, run_.profile.erase_promotion)) return;
  run_.at(at + run_.random.upto(run_.profile.ttl_ms * ms / 2), [this, at] {
    if (recorded != at) return;
    run_.note([&] { return "server " + std::to_string(id) + " forgets its promotion"; });
    node_.state().was_promoted = false;
    node_.state().replication_id = run_.random.next();
  });
}

// Reports each item of a batch as a script call, with its token and the first part of its reply.
void server::after_batch(protocol::batch_kind kind, testing::command_words words,
                         const testing::resp_value& reply) {
  using enum protocol::script;
  if (reply.text.starts_with("NOSCRIPT")) return run_.seen.saw(batching::rejected);
  if (reply.is == testing::resp_value::type::error) return run_.violated("B2", reply.text);
  const protocol::script what =
      std::array{acquire, renew, release, acquire_entry, renew_entry, release_entry}.at(
          static_cast<std::size_t>(kind));
  run_.seen.saw(static_cast<batching>(kind));
  const std::size_t keys = std::stoul(std::string(words[2]));
  for (std::size_t item = 0, at = 0; item < words.back().size() / 3; ++item) {
    const testing::resp_value& own = reply.items.empty() ? reply : reply.items.at(at);
    at += 1 + static_cast<std::size_t>(std::max<std::int64_t>(-own.number, 0));
    if (own.is == testing::resp_value::type::error) run_.seen.saw(batching::item_failed);
    if (own.text.find("user_script") != std::string::npos) run_.violated("script", own.text);
    report(what, words[3 + item], words.subspan(3 + keys + item, 1), own);
  }
}

void server::report(protocol::script what, std::string_view name, testing::command_words arguments,
                    const testing::resp_value& reply) {
  using enum protocol::script;
  const bool is_number = reply.is == testing::resp_value::type::integer;
  const std::size_t key = index_of_key(name);
  const std::vector<std::string>& names = names_.at(key);
  const auto found =
      std::ranges::find_if(names, [name](const std::string& one) { return name.ends_with(one); });
  if (found == names.end()) return run_.violated("V1", "a key outside the slots of its lane");
  const auto vote = static_cast<core::node_id>(first_vote_ + (found - names.begin()));
  read_lock(key);
  if (run_.profile.snapshots != 0 && run_.random.of_1000(40)) snapshot_ = node_.keys();
  run_.log.mix(static_cast<std::uint64_t>(reply.number) + reply.items.size());
  run_.note([&] {
    std::string line = std::string("server ") + std::to_string(id) + " runs " +
                       script_names.at(static_cast<std::size_t>(what)) + ' ' + *found;
    for (const std::string_view word : arguments) line.append(" ").append(word);
    return line + ": " + text_of_reply(reply);
  });
  const bool may_set = what != release && what != release_entry && what != leave;
  has_voted = has_voted || (may_set && what != join && is_number && reply.number > 0);
  const bool is_look = what == join && arguments.size() > 1 && arguments[1] == "0";
  on_script_(*this, {what, key, vote, arguments[0], may_set && is_number && reply.number > 0,
                     is_look, reply.number});
}

bool server::is_free(std::size_t key) const { return taken_votes(key).empty(); }

core::node_set server::taken_votes(std::size_t key) const {
  core::node_set taken;
  for (const stored_holder& h : holders(key)) {
    if (h.until > local_time()) taken.insert(h.vote);
  }
  return taken;
}

bool server::has_waiter(std::size_t key, core::node_id vote, std::string_view base) const {
  const std::string name = "redlock-queue:" + names_.at(key).at(vote - first_vote_);
  const testing::keyspace::entry* const queue = node_.keys().find(name, local_time() / ms);
  return queue != nullptr &&
         std::ranges::any_of(std::get<testing::keyspace::list>(queue->value),
                             [base](const std::string& one) { return one.starts_with(base); });
}

void server::restart(real up_at) {
  down = up_at;
  stopped = loads = 0;
  has_voted = false;
  restarted = run_.now();
  promoted = recorded = no_time;
  run_id_ = run_.random.next();
  node_.restart({.run_id = run_id_,
                 .replication_id = run_.random.next(),
                 .started = nanoseconds{clock.at(up_at)},
                 .is_durable = run_.profile.durable != 0,
                 .can_evict = run_.profile.evict != 0});
}

void server::replace_by_replica(real up_at) {
  restart(up_at);
  node_.state().started -= nanoseconds{long_ago};
  node_.state().was_promoted = true;
  promoted = run_.now();
}

// Makes the server a replica until `until`, and then a promoted master. The server keeps its keys,
// but clients cannot know that, and so must guard it.
void server::demote(real until) {
  replica_until_ = until;
  node_.state().was_promoted = true;
  node_.state().replication_id = run_.random.next();
  promoted = run_.now();
  recorded = no_time;
}

// A new replication ID also erases a promotion from INFO. A real server forgets a promotion in this
// way only after a while without replicas, so this function does nothing within 2 s of a promotion.
void server::change_replication_id() {
  if (promoted != no_time && run_.now() < promoted + 2'000 * ms) return;
  node_.state().was_promoted = false;
  node_.state().replication_id = run_.random.next();
}

void server::on_keys_moved() {
  lost_counter = run_.now();
  read_locks();
  for (const auto& of_lock : locks_) {
    for (const stored_holder& h : of_lock) {
      if (h.until != no_time) inherited_until = std::max(inherited_until, h.until);
    }
  }
}

void server::put_foreign_key(const testing::keyspace::entry& e) {
  for (const std::string& name : names_[0]) node_.keys().put(name, e);
  read_locks();
}

void server::remove_stuck_key() {
  if (std::ranges::count(holders(0), no_time, &stored_holder::until) == 0) return;
  for (const stored_holder& h : holders(0)) {
    if (h.until == no_time) node_.keys().erase(names_[0].at(h.vote - first_vote_));
  }
  read_locks();
}

bool server::has_counter(std::size_t key) {
  return std::ranges::any_of(names_.at(key), [this](const std::string& name) {
    return node_.keys().find("redlock-fence:" + name, local_time() / ms) != nullptr;
  });
}

void server::lose_counters() {
  lost_counter = run_.now();
  for (const auto& of_lock : names_) {
    for (const std::string& name : of_lock) node_.keys().erase("redlock-fence:" + name);
  }
}

void server::lose_locks() {
  lose_counters();
  for (const auto& of_lock : names_) {
    for (const std::string& name : of_lock) node_.keys().erase(name);
  }
  read_locks();
}

void server::lose_files() {
  lose_locks();
  node_.keys().clear();
  snapshot_.clear();
}

void server::restore_snapshot() {
  node_.keys() = snapshot_;
  read_locks();
}

void server::lose_queues() {
  for (const auto& of_lock : names_) {
    for (const std::string& name : of_lock) {
      node_.keys().erase("redlock-queue:" + name);
    }
  }
}

bool server::was_taken_since(std::size_t key, real since) const {
  return taken_until_.at(key) >= since || !holders(key).empty();
}

void server::read_lock(std::size_t key) {
  if (!holders(key).empty()) taken_until_.at(key) = run_.now();
  locks_.at(key).clear();
  core::node_id vote = first_vote_;
  for (const std::string& name : names_.at(key)) {
    for (stored_holder& h : read_stored_lock(node_.keys(), name)) {
      h.vote = vote;
      locks_.at(key).push_back(std::move(h));
    }
    ++vote;
  }
}

void server::read_locks() {
  for (std::size_t key = 0; key < lock_keys.size(); ++key) {
    read_lock(key);
  }
}

}  // namespace redlock::sim
