add_test(NAME consumer_version
  COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_SOURCE_DIR}/version_test.cmake)
set_tests_properties(consumer_version PROPERTIES LABELS consumer TIMEOUT 600)

# A stranger's project uses what this build installs. All other ways that there are, and both
# compilers: tools/check_builds.
if(REDLOCK_SANITIZE OR NOT REDLOCK_INSTALL)
  return()
endif()

add_test(NAME consumer_interpreter
  COMMAND ${CMAKE_COMMAND} -E env LD_LIBRARY_PATH=$<TARGET_FILE_DIR:redlock_c>
    ${CMAKE_CURRENT_SOURCE_DIR}/with_masters ${CMAKE_CURRENT_SOURCE_DIR}/c_api/interpreter_test.py)
set_tests_properties(consumer_interpreter PROPERTIES LABELS consumer TIMEOUT 600)

get_target_property(type redlock TYPE)
if(type STREQUAL STATIC_LIBRARY)
  set(kind static)
else()
  set(kind shared)
endif()
add_test(NAME consumer_installed
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh
    ${kind} ${PROJECT_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/installed)
set_tests_properties(consumer_installed PROPERTIES LABELS consumer TIMEOUT 900
  ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER};CMAKE_GENERATOR=${CMAKE_GENERATOR}")
if(redlock_launcher)
  set_property(TEST consumer_installed APPEND PROPERTY
    ENVIRONMENT "CMAKE_CXX_COMPILER_LAUNCHER=${redlock_launcher}")
endif()
