// script_engine: runs scripts in Lua 5.1 with the conversions that Redis applies. It keeps no data
// between runs, so any number of nodes can share one. It is no sandbox.

#ifndef REDLOCK_LIB_TESTING_SCRIPT_ENGINE_H
#define REDLOCK_LIB_TESTING_SCRIPT_ENGINE_H

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "testing/lua_heap.h"
#include "testing/resp.h"

struct lua_State;

namespace redlock::testing {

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
