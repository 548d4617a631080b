# The parts of lib/client that need no server. A shared library hides them.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

find_package(PkgConfig REQUIRED)
redlock_find_hiredis()
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)

redlock_test(client_test
  SOURCES connection_test.cc node_changes_test.cc ring_test.cc scheduler_test.cc send_queue_test.cc timeout_clock_test.cc window_test.cc
          queries_test.cc timer_queue_test.cc lease_notifier_test.cc
  LINK redlock::redlock live_fixture PkgConfig::hiredis PkgConfig::libuv LABEL unit)
