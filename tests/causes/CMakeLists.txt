# The table of causes: each fault of a node, as each kind of report tells it.
if(NOT TARGET redlock_tool OR NOT REDLOCK_TLS)
  return()
endif()

find_package(nlohmann_json REQUIRED)
add_executable(causes_client client.cc)
target_link_libraries(causes_client
  PRIVATE redlock_internals redlock_flags nlohmann_json::nlohmann_json)
redlock_test_code(causes_client)
add_dependencies(causes_client redlock_tool clock_shim)

# causes_test(NAME LABEL OPTION…): runs the rows that these options of table_test.py select.
function(causes_test name label)
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/table_test.py ${ARGN}
    $<TARGET_FILE_DIR:redlock_tool> $<TARGET_FILE:clock_shim>)
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 900 COST 100)
endfunction()

if(REDLOCK_SANITIZE)
  causes_test(causes_table slow --quick)
  # --quick has this row only on a standalone master.
  causes_test(causes_busy_script slow --rows "busy_script on (sentinel|cluster)")
  add_dependencies(slow causes_client)
  redlock_tsan_options()
else()
  causes_test(causes_table docs --quick)
endif()
