// Conversions between Lua values and RESP, and the `redis` table.

#include "testing/script_engine.h"

#include <array>
#include <charconv>
#include <cstdint>

#include "testing/private_lua.h"
#include "util/check.h"
#include "util/sha1.h"

namespace redlock::testing {
namespace {

// As in Redis, a script can neither read nor create an undefined global.
constexpr const char* lua_prelude = R"lua(
  function redis.error_reply(text) return {err = text} end
  function redis.acl_check_cmd() return true end
  KEYS, ARGV = {}, {}
  local function refuse(_, name) error('undefined global ' .. tostring(name), 2) end
  setmetatable(_G, {__index = refuse, __newindex = refuse})
)lua";

std::string_view lua_text(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = lua_tolstring(lua, index, &size);
  return {text, size};
}

void push_text(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.data(), text.size());
}

void push_reply(lua_State* lua, const resp_value& v) {
  using enum resp_value::type;
  if (v.is == nil) return lua_pushboolean(lua, 0);
  if (v.is == integer) return lua_pushnumber(lua, static_cast<lua_Number>(v.number));
  if (v.is == bulk) return push_text(lua, v.text);
  lua_createtable(lua, static_cast<int>(v.items.size()), 0);
  if (v.is != array) {
    push_text(lua, v.text);
    lua_setfield(lua, -2, v.is == error ? "err" : "ok");
  }
  int index = 0;
  for (const resp_value& item : v.items) {
    push_reply(lua, item);
    lua_rawseti(lua, -2, ++index);
  }
}

// Converts the top of the stack. May leave more values on it.
resp_value top_as_reply(lua_State* lua) {
  const int top = lua_gettop(lua);
  const int type = lua_type(lua, top);
  if (type == LUA_TSTRING) return resp_value::bulk(lua_text(lua, top));
  if (type == LUA_TNUMBER)
    return resp_value::integer(static_cast<std::int64_t>(lua_tonumber(lua, top)));
  if (type == LUA_TBOOLEAN && lua_toboolean(lua, top) != 0) return resp_value::integer(1);
  if (type != LUA_TTABLE) return {};
  util::check(lua_checkstack(lua, 2) != 0);
  lua_getfield(lua, top, "err");
  if (lua_type(lua, -1) == LUA_TSTRING) return resp_value::error(lua_text(lua, -1));
  lua_getfield(lua, top, "ok");
  if (lua_type(lua, -1) == LUA_TSTRING) return resp_value::status(lua_text(lua, -1));
  std::vector<resp_value> items;
  for (int index = 1;; ++index) {
    lua_settop(lua, top);
    lua_rawgeti(lua, top, index);
    if (lua_isnil(lua, -1)) return resp_value::array(std::move(items));
    items.push_back(top_as_reply(lua));
  }
}

void set_global_list(lua_State* lua, const char* name, command_words words) {
  lua_createtable(lua, static_cast<int>(words.size()), 0);
  int index = 0;
  for (const std::string_view word : words) {
    push_text(lua, word);
    lua_rawseti(lua, -2, ++index);
  }
  lua_setglobal(lua, name);
}

}  // namespace

script_engine::script_engine() : lua_(lua_newstate(lua_heap::reallocate, &heap_), lua_close) {
  lua_State* const lua = lua_.get();
  util::check(lua != nullptr);
  for (const lua_CFunction open : {luaopen_base, luaopen_math, luaopen_string, luaopen_table}) {
    util::check(lua_cpcall(lua, open, nullptr) == 0);
  }
  lua_newtable(lua);
  for (const bool raises : {true, false}) {
    lua_pushlightuserdata(lua, this);
    lua_pushboolean(lua, raises ? 1 : 0);
    lua_pushcclosure(lua, on_call, 2);
    lua_setfield(lua, -2, raises ? "call" : "pcall");
  }
  lua_setglobal(lua, "redis");
  util::check(luaL_loadstring(lua, lua_prelude) == 0 && lua_pcall(lua, 0, 0, 0) == 0);
}

const script_engine::script& script_engine::compile(std::string_view text) {
  if (const auto known = scripts_.find(text); known != scripts_.end()) return known->second;
  script made;
  made.digest = util::sha1_of(text);
  if (luaL_loadbuffer(lua_.get(), text.data(), text.size(), "@user_script") == 0) {
    made.function = luaL_ref(lua_.get(), LUA_REGISTRYINDEX);
  } else {
    made.error.assign("ERR Error compiling script: ").append(lua_text(lua_.get(), -1));
    lua_settop(lua_.get(), 0);
  }
  return scripts_.emplace(text, std::move(made)).first->second;
}

resp_value script_engine::run(const script& s, command_words keys, command_words arguments,
                              const command_runner& runner) {
  lua_State* const lua = lua_.get();
  runner_ = &runner;
  set_global_list(lua, "KEYS", keys);
  set_global_list(lua, "ARGV", arguments);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, s.function);
  const bool has_failed = lua_pcall(lua, 0, 1, 0) != 0;
  resp_value reply = top_as_reply(lua);
  lua_settop(lua, 0);
  if (!has_failed || reply.is == resp_value::type::error) return reply;
  return resp_value::error(std::string("ERR ").append(reply.text));
}

// lua_error() jumps over this frame, so it must have no object with a destructor.
int script_engine::on_call(lua_State* lua) {
  auto* const self = static_cast<script_engine*>(lua_touserdata(lua, lua_upvalueindex(1)));
  const bool raises = lua_toboolean(lua, lua_upvalueindex(2)) != 0;
  return !self->push_reply_to_call() && raises ? lua_error(lua) : 1;
}

// Returns false if the reply is an error.
bool script_engine::push_reply_to_call() {
  lua_State* const lua = lua_.get();
  const int count = lua_gettop(lua);
  words_.clear();
  for (int i = 1; i <= count && lua_isstring(lua, i) != 0; ++i) {
    if (lua_type(lua, i) == LUA_TNUMBER) {  // Lua itself would keep only 14 digits
      std::array<char, 32> digits{};
      char* const end = std::to_chars(digits.data(), digits.data() + digits.size(),
                                      lua_tonumber(lua, i), std::chars_format::general, 17)
                            .ptr;
      push_text(lua, {digits.data(), end});
      lua_replace(lua, i);
    }
    words_.push_back(lua_text(lua, i));
  }
  const resp_value reply =
      count > 0 && std::ssize(words_) == count
          ? (*runner_)(words_)
          : resp_value::error("ERR command arguments must be strings or integers");
  push_reply(lua, reply);
  return reply.is != resp_value::type::error;
}

}  // namespace redlock::testing
