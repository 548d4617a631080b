// script_engine: runs scripts in Lua 5.1 with the conversions that Redis applies. It keeps no data
// between runs, so any number of nodes can share one. It is no sandbox.

#ifndef REDLOCK_LIB_TESTING_SCRIPT_ENGINE_H
#define REDLOCK_LIB_TESTING_SCRIPT_ENGINE_H

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <new>
#include <string>
#include <vector>

#include "testing/resp.h"

struct lua_State;

namespace redlock::testing {

// lua_heap: the allocator of one Lua state. Each script call creates dozens of small closures and
// tables, so freed small blocks are kept for reuse.
//
// It must outlive its Lua state. Thread safety: one thread at a time.
class lua_heap {
 public:
  // A lua_Alloc, whose user data is the heap.
  static void* reallocate(void* heap, void* block, std::size_t old_size,
                          std::size_t size) noexcept {
    lua_heap& self = *static_cast<lua_heap*>(heap);
    void* const moved = size > 0 ? self.take(size) : nullptr;
    if (block == nullptr) return moved;
    if (moved != nullptr) std::memcpy(moved, block, std::min(old_size, size));
    self.give_back(block, old_size);
    return moved;
  }

  lua_heap() = default;
  lua_heap(const lua_heap&) = delete;
  lua_heap& operator=(const lua_heap&) = delete;
  ~lua_heap() {
    for (const std::vector<void*>& blocks : free_) {
      for (void* const block : blocks) ::operator delete(block);
    }
  }

 private:
  static constexpr std::size_t step = 16;  // bytes between two size classes

  void* take(std::size_t size) {
    const std::size_t steps = (size + step - 1) / step;
    if (steps >= free_.size() || free_[steps].empty()) return ::operator new(steps* step);
    void* const block = free_[steps].back();
    free_[steps].pop_back();
    return block;
  }
  void give_back(void* block, std::size_t size) {
    const std::size_t steps = (size + step - 1) / step;
    if (steps < free_.size()) {
      free_[steps].push_back(block);
    } else {
      ::operator delete(block);
    }
  }

  std::array<std::vector<void*>, 33> free_;  // by size class
};

// Thread safety: one thread at a time.
class script_engine {
 public:
  struct script {
    std::string digest;
    std::string error;  // not empty: it does not compile
    int function = 0;   // in the Lua registry
  };
  using command_runner = std::function<resp_value(command_words)>;

  script_engine();
  script_engine(const script_engine&) = delete;
  script_engine& operator=(const script_engine&) = delete;

  // Compiles each text once. The result lives as long as the engine.
  [[nodiscard]] const script& compile(std::string_view text);
  // `runner` serves redis.call() and redis.pcall(). REQUIRES: `s` has no error.
  [[nodiscard]] resp_value run(const script& s, command_words keys, command_words arguments,
                               const command_runner& runner);

 private:
  static int on_call(lua_State* lua);
  [[nodiscard]] bool push_reply_to_call();

  lua_heap heap_;
  const std::unique_ptr<lua_State, void (*)(lua_State*)> lua_;
  std::map<std::string, script, std::less<>> scripts_;
  const command_runner* runner_ = nullptr;
  std::vector<std::string_view> words_;
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_SCRIPT_ENGINE_H
