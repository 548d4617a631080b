// lua_heap: the allocator of one Lua state. Each script call creates dozens of small closures and
// tables, so freed small blocks are kept for reuse.

#ifndef REDLOCK_LIB_TESTING_LUA_HEAP_H
#define REDLOCK_LIB_TESTING_LUA_HEAP_H

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <new>
#include <vector>

namespace redlock::testing {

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
    steps < free_.size() ? free_[steps].push_back(block) : ::operator delete(block);
  }

  std::array<std::vector<void*>, 33> free_;  // by size class
};

}  // namespace redlock::testing

#endif  // REDLOCK_LIB_TESTING_LUA_HEAP_H
