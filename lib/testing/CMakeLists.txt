# redlock::testing: the platform in memory. Only this target links Lua. It is always static, since
# it depends on the internal layout of the libredlock that it was built with.
pkg_check_modules(redlock_lua REQUIRED IMPORTED_TARGET lua5.1)

file(STRINGS ../sources.txt sources REGEX "^testing/")
list(TRANSFORM sources REPLACE "^testing/" "")
add_library(redlock_testing STATIC ${sources})
add_library(redlock::testing ALIAS redlock_testing)
target_include_directories(redlock_testing PRIVATE ${PROJECT_SOURCE_DIR}/lib)
target_link_libraries(redlock_testing
  PUBLIC redlock::redlock
  PRIVATE PkgConfig::redlock_lua $<BUILD_INTERFACE:redlock_flags>)
set_target_properties(redlock_testing PROPERTIES CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
redlock_compile_together(redlock_testing)
