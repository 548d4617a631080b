#include "migration.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "support/eventually.h"
#include "support/markers.h"

namespace redlock::fault {
namespace {

std::string current_epoch(const live::member& node) {
  const std::string info = node->require({"CLUSTER", "INFO"}).text;
  const std::size_t at = info.find("cluster_current_epoch:");
  return info.substr(at, info.find('\r', at) - at);
}

}  // namespace

std::vector<long long> voting_slots_of(const live::member& master) {
  std::vector<long long> slots;
  for (const std::string& key : live::marker_keys(master)) {
    slots.push_back(master->require({"CLUSTER", "KEYSLOT", key}).number);
  }
  std::ranges::sort(slots);
  return slots;
}

migration::migration(live::cluster& nodes, live::member& from, live::member& to,
                     std::vector<long long> slots)
    : nodes_(nodes), from_(from), to_(to), slots_(std::move(slots)) {
  if (slots_.empty()) throw std::runtime_error("there is no slot to move");
}

void migration::open() {
  // A target that has missed the source's latest epoch would lose the slots to it again.
  if (!live::eventually([this] { return current_epoch(from_) == current_epoch(to_); })) {
    throw std::runtime_error("the masters disagree on the epoch");
  }
  set_slots(to_, "IMPORTING", from_);
  set_slots(from_, "MIGRATING", to_);
}

void migration::move_locks() { move_keys("redlock:"); }

void migration::move_all_keys() { move_keys(""); }

void migration::tell_target() { set_slots(to_, "NODE", to_); }

void migration::tell_all() {
  for (const live::member* master : nodes_.masters()) set_slots(*master, "NODE", to_);
}

void migration::run() {
  open();
  move_all_keys();
  tell_target();
  tell_all();
}

// A script that finds all its keys runs on the source, and may create others there.
void migration::move_keys(const std::string& prefix) {
  for (const long long slot : slots_) {
    const bool is_empty = live::eventually([&] {
      std::vector<std::string> words{
          "MIGRATE", "127.0.0.1", std::to_string(to_->port()), "", "0", "20000", "REPLACE", "KEYS"};
      const std::size_t without_keys = words.size();
      for (const live::reply& key :
           from_->require({"CLUSTER", "GETKEYSINSLOT", std::to_string(slot), "1000"}).items) {
        if (key.text.starts_with(prefix)) words.push_back(key.text);
      }
      if (words.size() == without_keys) return true;
      from_->require(words);
      return false;
    });
    if (!is_empty) throw std::runtime_error("slot " + std::to_string(slot) + " keeps its keys");
  }
}

void migration::set_slots(const live::member& on, const std::string& state,
                          const live::member& named) {
  const std::string id = live::cluster_id(named);
  for (const long long slot : slots_) {
    on->require({"CLUSTER", "SETSLOT", std::to_string(slot), state, id});
  }
}

}  // namespace redlock::fault
