// The commands that concern the server or a connection. keyspace.cc has those on keys.

#include "testing/memory_node.h"

#include <algorithm>

#include "util/text.h"

namespace redlock::testing {

resp_value memory_node::execute(peer& from, command_words words, std::chrono::nanoseconds now) {
  now_ = now;
  has_written_ = false;
  const std::string_view name = words[0];
  if (name == "EVALSHA" && words.size() >= 3) return run_script(words[1], words.subspan(2));
  if (name == "EVAL" && words.size() >= 3) {
    const resp_value digest = load_script(words[1]);
    return digest.is == resp_value::type::error ? digest
                                                : run_script(digest.text, words.subspan(2));
  }
  if (name == "SCRIPT" && words.size() == 3 && words[1] == "LOAD") return load_script(words[2]);
  if (name == "INFO" && words.size() == 2) return info(words[1]);
  if (name == "AUTH" || name == "CLIENT") return resp_value::status("OK");
  if (name == "PING") {
    if (subscriptions_of(from) == 0) return resp_value::status("PONG");
    return resp_value::array({resp_value::bulk("pong"), resp_value::bulk("")});
  }
  if (name == "CONFIG") {
    return resp_value::array({resp_value::bulk("appendfsync"),
                              resp_value::bulk(state_.is_durable ? "always" : "everysec")});
  }
  if ((name == "SUBSCRIBE" || name == "SSUBSCRIBE") && words.size() == 2) {
    const auto is_same = [&](const subscription& s) {
      return s.who == &from && s.channel == words[1];
    };
    if (std::ranges::none_of(subscriptions_, is_same)) {
      subscriptions_.push_back({std::string(words[1]), &from});
    }
    return resp_value::array({resp_value::bulk("subscribe"), resp_value::bulk(words[1]),
                              resp_value::integer(subscriptions_of(from))});
  }
  return run_data_command(words);
}

void memory_node::disconnect(const peer& who) {
  std::erase_if(subscriptions_, [&who](const subscription& s) { return s.who == &who; });
}

void memory_node::restart(const process_state& as) {
  state_ = as;
  scripts_.clear();
  subscriptions_.clear();
}

// The commands that a script may call, too.
resp_value memory_node::run_data_command(command_words words) {
  const std::int64_t micros = now_ / std::chrono::microseconds{1};
  if (words[0] == "TIME") {
    return resp_value::array({resp_value::bulk(std::to_string(micros / 1'000'000)),
                              resp_value::bulk(std::to_string(micros % 1'000'000))});
  }
  if ((words[0] == "PUBLISH" || words[0] == "SPUBLISH") && words.size() == 3) {
    return publish(words[1], words[2]);
  }
  if (words[0] == "PUBSUB" && words.size() == 3 && words[1] == "NUMSUB") {
    const auto count = std::ranges::count(subscriptions_, words[2], &subscription::channel);
    return resp_value::array({resp_value::bulk(words[2]), resp_value::integer(count)});
  }
  const keyspace::access access = keyspace::access_of(words[0]);
  if (access != keyspace::access::reads) {
    if (state_.is_replica)
      return resp_value::error("READONLY You can't write against a read only replica.");
    // A script that has written may finish.
    if (state_.is_out_of_memory && access == keyspace::access::grows && !has_written_) {
      return resp_value::error("OOM command not allowed when used memory > 'maxmemory'.");
    }
    has_written_ = true;
  }
  return keys_.execute(words, micros / 1000);
}

resp_value memory_node::load_script(std::string_view text) {
  const script_engine::script& s = engine_.compile(text);
  if (!s.error.empty()) return resp_value::error(s.error);
  scripts_[s.digest] = &s;
  return resp_value::bulk(s.digest);
}

// `words`: the number of keys, the keys, and the arguments.
resp_value memory_node::run_script(std::string_view digest, command_words words) {
  const auto found = scripts_.find(digest);
  if (found == scripts_.end()) return resp_value::error("NOSCRIPT No matching script.");
  const auto keys = util::number_in<std::size_t>(words[0]);
  if (!keys || *keys >= words.size()) return resp_value::error("ERR wrong number of keys");
  return engine_.run(*found->second, words.subspan(1, *keys), words.subspan(1 + *keys),
                     [this](command_words inner) { return run_data_command(inner); });
}

resp_value memory_node::publish(std::string_view channel, std::string_view message) const {
  std::int64_t receivers = 0;
  for (const subscription& s : subscriptions_) {
    if (s.channel != channel) continue;
    std::string bytes;
    resp_value::array(
        {resp_value::bulk("message"), resp_value::bulk(channel), resp_value::bulk(message)})
        .append_to(bytes);
    s.who->push(std::move(bytes));
    ++receivers;
  }
  return resp_value::integer(receivers);
}

resp_value memory_node::info(std::string_view section) const {
  std::string text;
  const auto add = [&text](std::string_view name, std::string_view value) {
    text.append(name).append(":").append(value).append("\r\n");
  };
  if (section == "server") {
    add("redis_version", "in-memory");
    add("redis_mode", "standalone");
    add("run_id", std::to_string(state_.run_id));
    add("uptime_in_seconds",
        std::to_string(now_ / std::chrono::seconds{1} - state_.started / std::chrono::seconds{1}));
  } else if (section == "replication") {
    add("role", state_.is_replica ? "slave" : "master");
    add("master_replid", std::to_string(state_.replication_id));
    add("second_repl_offset", state_.was_promoted ? "1" : "-1");
  } else if (section == "memory") {
    add("maxmemory_policy", state_.can_evict ? "allkeys-lru" : "noeviction");
  } else if (section == "stats") {
    text = "# Stats\r\n";
    add("evicted_keys", std::to_string(state_.evicted_keys));
  } else if (section == "commandstats" && state_.has_flushed_scripts) {
    add("cmdstat_script|flush", "calls=1");
  } else if (section == "persistence") {
    add("aof_enabled", state_.is_durable ? "1" : "0");
  }
  return resp_value::bulk(text);
}

std::int64_t memory_node::subscriptions_of(const peer& who) const {
  return std::ranges::count(subscriptions_, &who, &subscription::who);
}

}  // namespace redlock::testing
