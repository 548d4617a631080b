# The parts of lib/protocol that need no server. A shared library hides them.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

find_package(PkgConfig REQUIRED)
redlock_find_hiredis()

redlock_test(protocol_test
  SOURCES errors_test.cc handshake_test.cc identity_test.cc queue_entry_test.cc reader_test.cc
          replies_test.cc token_test.cc wire_test.cc witnesses_test.cc script_names_test.cc
  LINK redlock::redlock live_fixture PkgConfig::hiredis LABEL unit)
