# A stranger's project uses what this build installs. All other ways that there are, and both
# compilers: tools/check_builds.
if(REDLOCK_SANITIZE OR NOT REDLOCK_INSTALL)
  return()
endif()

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
