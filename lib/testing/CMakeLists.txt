# redlock::testing: the platform in memory. It contains a private Lua. It is always static, since
# it depends on the internal layout of the libredlock that it was built with.

include(find_lua.cmake)
redlock_find_lua()

set(private_lua ${CMAKE_CURRENT_BINARY_DIR}/lua.o)
separate_arguments(compiler UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")  # as in CXX='ccache g++'
add_custom_command(OUTPUT ${private_lua}
  COMMAND sh private_lua.sh ${lua_archive} ${private_lua} ${CMAKE_OBJCOPY}
    ${CMAKE_CXX_COMPILER} ${compiler}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${lua_archive} private_lua.h private_lua.sh VERBATIM)

file(STRINGS ../sources.txt sources REGEX "^testing/")
list(TRANSFORM sources REPLACE "^testing/" "")
add_library(redlock_testing STATIC ${sources} ${private_lua})
add_library(redlock::testing ALIAS redlock_testing)
target_include_directories(redlock_testing PRIVATE ${PROJECT_SOURCE_DIR}/lib)
target_include_directories(redlock_testing SYSTEM PRIVATE ${lua_includes})
target_link_libraries(redlock_testing
  PUBLIC redlock::redlock
  PRIVATE $<BUILD_INTERFACE:redlock_flags>)
set_target_properties(redlock_testing PROPERTIES CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
redlock_compile_together(redlock_testing)
