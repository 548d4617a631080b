# The table of causes: each fault of a node, as each kind of report tells it.
if(NOT TARGET redlock_tool OR NOT REDLOCK_TLS)
  return()
endif()

find_package(nlohmann_json REQUIRED)
add_executable(causes_client client.cc)
target_link_libraries(causes_client
  PRIVATE redlock::redlock redlock_flags nlohmann_json::nlohmann_json)
redlock_test_code(causes_client)
add_dependencies(causes_client redlock_tool clock_shim)

add_test(NAME causes_table COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/table_test.py --quick
  $<TARGET_FILE_DIR:redlock_tool> $<TARGET_FILE:clock_shim>)
set_tests_properties(causes_table PROPERTIES LABELS docs TIMEOUT 900 COST 100)
