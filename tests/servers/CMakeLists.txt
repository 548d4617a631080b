# What the safety rules assume about a server, tested on the installed one.
if(NOT TARGET redlock_tool)
  return()
endif()

# The server loads this library, so it gets no sanitizer.
add_library(sync_shim SHARED sync_shim.cc)
target_compile_features(sync_shim PRIVATE cxx_std_23)
target_compile_options(sync_shim PRIVATE -Wall -Wextra -Wconversion -Wshadow -Werror)
add_dependencies(live redlock_tool sync_shim)

add_test(NAME server_assumptions COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/server_assumptions_test.py
  $<TARGET_FILE:redlock_tool> $<TARGET_FILE:sync_shim>)
set_tests_properties(server_assumptions PROPERTIES LABELS live TIMEOUT 600)
redlock_tsan_options()
