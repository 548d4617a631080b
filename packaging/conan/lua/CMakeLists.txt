# Builds the library from the sources of Lua 5.1, which have only a Makefile.
cmake_minimum_required(VERSION 3.25...4.4)
project(lua LANGUAGES C)

file(GLOB sources src/l*.c)
list(FILTER sources EXCLUDE REGEX "/luac?\\.c$")
add_library(lua5.1 STATIC ${sources})
target_compile_definitions(lua5.1 PRIVATE LUA_USE_POSIX)
set_target_properties(lua5.1 PROPERTIES POSITION_INDEPENDENT_CODE ON)

install(TARGETS lua5.1)
install(FILES src/lauxlib.h src/lua.h src/luaconf.h src/lualib.h etc/lua.hpp TYPE INCLUDE)
install(FILES COPYRIGHT DESTINATION licenses)
