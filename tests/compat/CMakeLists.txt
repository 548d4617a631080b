# Data of every stored format opens. The tests that need a build of the last release are the stage
# `compat` of .ci/run.
if(NOT TARGET redlock_tool)
  return()
endif()

add_test(NAME stored_formats
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/formats_test.py $<TARGET_FILE:redlock_tool>)
set_tests_properties(stored_formats PROPERTIES LABELS live TIMEOUT 600)

redlock_tsan_options()
