// The replies of a replicated_set's servers. Each server answers from the latest configuration that
// it knows.

#include <algorithm>

#include "sim/owners/replicated_set.h"

namespace redlock::sim {

namespace {

std::string_view hash_tag_of(std::string_view key) {
  const std::size_t start = key.find('{');
  return start == key.npos ? "" : key.substr(start, key.find('}') + 1 - start);
}

}  // namespace

using testing::resp_value;

std::optional<resp_value> replicated_set::answer(std::size_t i, testing::command_words words) {
  const server& host = members_[i].host;
  if (words[0] == "SENTINEL" && sentinels_) return sentinels_->answer(host, words[1]);
  if (words[0] == "CLUSTER") {
    return resp_value::bulk(words[1] == "MYID" ? "id" + std::to_string(host.id) : cluster_nodes(i));
  }
  if (words[0] == "GET" && hides_markers_until_ > run_.now()) return resp_value::error("BUSY");
  if (!is_cluster()) return {};
  if (words[0] == "INFO" && words.size() > 1 && words[1] == "server") {
    return resp_value::bulk(
        "redis_version:7.0.0\nredis_mode:cluster\nuptime_in_seconds:1\nrun_id:" +
        std::to_string(host.run_id()));
  }
  return route(i, words);
}

// Returns a redirection or another cluster error, or nothing if the server may run the command.
std::optional<resp_value> replicated_set::route(std::size_t i, testing::command_words words) {
  testing::command_words keys;
  if (words[0].starts_with("EVAL")) {
    keys = words.subspan(3, std::stoul(std::string(words[2])));
  } else if (words.size() > 1 && words[1].find('{') != std::string_view::npos) {
    keys = words.subspan(1, 1);
  }
  if (keys.empty()) return {};
  const std::string_view tag = hash_tag_of(keys[0]);
  const auto slot = std::ranges::find(slots_, tag, &core::hash_slot::tag);
  if (slot == slots_.end() || std::ranges::count(keys, tag, hash_tag_of) != std::ssize(keys)) {
    run_.violated("V2", "the keys of a call are not in one voting slot");
    return resp_value::error("CROSSSLOT");
  }
  const auto number = static_cast<std::size_t>(slot - slots_.begin());
  const configuration& c = history_[members_[i].view];
  if (index_of(c.shard_of.at(number), c) != i) return resp_value::error("MOVED 1 elsewhere:1");
  if (migrating_ != number || run_.random.of_1000(500)) return {};
  return resp_value::error(run_.random.of_1000(500) ? "ASK 1 elsewhere:1" : "TRYAGAIN");
}

std::string replicated_set::cluster_nodes(std::size_t i) const {
  const configuration& c = history_[members_[i].view];
  std::string text;
  for (std::size_t j = 0; j < members_.size(); ++j) {
    const std::string id = std::to_string(members_[j].host.id);
    const bool is_master = index_of(j / 2, c) == j;
    text.append("id").append(id).append(" ").append(id).append(".invalid:1@2 ");
    text.append(j == i ? "myself," : "").append(is_master ? "master" : "slave");
    text.append(" - 0 0 ").append(std::to_string(c.masters[j / 2].epoch)).append(" connected");
    for (std::size_t slot = 0; slot < slots_.size() && is_master; ++slot) {
      if (c.shard_of.at(slot) == j / 2)
        text.append(" ").append(std::to_string(slots_[slot].number));
    }
    text += '\n';
  }
  return text;
}

}  // namespace redlock::sim
