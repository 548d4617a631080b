# redlock::testing: the platform in memory. It contains a private Lua. It is always static, since
# it depends on the internal layout of the libredlock that it was built with.

# Distributions name the module and the library as they like. A liblua.a in any other directory than
# the module's is probably another version.
pkg_search_module(redlock_lua REQUIRED lua5.1 lua-5.1 lua51 lua<5.2)
list(GET redlock_lua_LIBRARIES 0 lua_name)
find_library(REDLOCK_LUA_ARCHIVE lib${lua_name}.a
  HINTS ${redlock_lua_LIBRARY_DIRS} ${redlock_lua_LIBDIR} NO_DEFAULT_PATH)
if(NOT lua_name STREQUAL "lua")
  find_library(REDLOCK_LUA_ARCHIVE lib${lua_name}.a)
endif()
if(NOT REDLOCK_LUA_ARCHIVE)
  message(FATAL_ERROR "redlock::testing needs Lua 5.1 as a static library, but there is no "
    "lib${lua_name}.a in ${redlock_lua_LIBDIR}. Set REDLOCK_LUA_ARCHIVE to its path, or turn off "
    "REDLOCK_TESTS and REDLOCK_TESTING.")
endif()

set(private_lua ${CMAKE_CURRENT_BINARY_DIR}/lua.o)
separate_arguments(compiler UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")  # as in CXX='ccache g++'
add_custom_command(OUTPUT ${private_lua}
  COMMAND sh private_lua.sh ${REDLOCK_LUA_ARCHIVE} ${private_lua} ${CMAKE_OBJCOPY}
    ${CMAKE_CXX_COMPILER} ${compiler}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${REDLOCK_LUA_ARCHIVE} private_lua.h private_lua.sh VERBATIM)

file(STRINGS ../sources.txt sources REGEX "^testing/")
list(TRANSFORM sources REPLACE "^testing/" "")
add_library(redlock_testing STATIC ${sources} ${private_lua})
add_library(redlock::testing ALIAS redlock_testing)
target_include_directories(redlock_testing PRIVATE ${PROJECT_SOURCE_DIR}/lib)
target_include_directories(redlock_testing SYSTEM PRIVATE ${redlock_lua_INCLUDE_DIRS})
target_link_libraries(redlock_testing
  PUBLIC redlock::redlock
  PRIVATE $<BUILD_INTERFACE:redlock_flags>)
set_target_properties(redlock_testing PROPERTIES CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
redlock_compile_together(redlock_testing)
