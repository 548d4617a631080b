# The parts of lib/platform that need no server. A shared library hides them.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)

if(NOT REDLOCK_PORTABLE)
  set(guest_tests shared_loop_test.cc)
endif()
redlock_test(platform_test
  SOURCES check_test.cc inbox_test.cc process_gate_test.cc resolver_test.cc ${guest_tests}
    socket_test.cc system_calls_test.cc thread_test.cc tls_session_test.cc
  LINK redlock::redlock PkgConfig::libuv LABEL unit)
redlock_compile_in_large_units(platform_test)
if(guest_tests)
  target_link_options(platform_test PRIVATE LINKER:--wrap=epoll_ctl LINKER:--wrap=epoll_wait)
endif()

# The sanitizers themselves need the system calls that this test takes away.
if(NOT REDLOCK_SANITIZE)
  redlock_test(system_failure_test SOURCES system_failure_test.cc
    LINK redlock::redlock PkgConfig::libuv LABEL unit)
  target_compile_definitions(system_failure_test
    PRIVATE REDLOCK_IS_PORTABLE=$<BOOL:${REDLOCK_PORTABLE}>)
endif()

# The sanitizers and the compiler's own checks may need more than the sources ask for.
if(NOT REDLOCK_SANITIZE AND CMAKE_NM)
  add_test(NAME clocks_test
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/clocks_test.sh $<TARGET_FILE:redlock>)
  set_tests_properties(clocks_test PROPERTIES LABELS unit TIMEOUT 60)
endif()
