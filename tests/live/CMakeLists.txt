# Tests against real servers, each with servers of its own: any number may run at once.

find_package(PkgConfig REQUIRED)
redlock_find_hiredis()
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)

set(subjects access callbacks contention coroutine credentials end environment events executor
  fair_queue fair_queue_faults fence fixture forms grant guard handover hung_node identity
  late_end loading loss many metrics mixed mutex names network odd_reply options outage prometheus
  queue reentry refusal release renewal semaphore servers several shared status user_loop wait)
if(REDLOCK_TLS)
  list(APPEND subjects input_files node_connection tls)
endif()
list(APPEND subjects election failover reconnect refill role split_vote takeover)
list(APPEND subjects batch c_api causes fair_kinds many_waiters pause refused_writes setup wakeups)
list(APPEND subjects expiry lease_state lost_release shutdown stamp uv_runtime)
list(APPEND subjects deployment_access deployment_errors deployment_locks deployment_pause)
if(REDLOCK_TLS)
  list(APPEND subjects deployment_tls tls_setup unreadable_files)
endif()
redlock_tests(live_tests SUBJECTS ${subjects} LABEL live
  LINK short_guards live_fixture redlock::prometheus PkgConfig::hiredis PkgConfig::libuv)
add_dependencies(live_tests live_actor live_candidate)

find_program(REDLOCK_REAL_SERVER NAMES redis-server valkey-server)
add_test(NAME live_protected_bus COMMAND ${CMAKE_COMMAND} -E env
  REDLOCK_TEST_SERVER=${PROJECT_SOURCE_DIR}/tests/support/protected_bus_server
  REDLOCK_REAL_SERVER=${REDLOCK_REAL_SERVER} $<TARGET_FILE:live_tests>
  --gtest_filter=shards_of_a_cluster.*)
set_tests_properties(live_protected_bus PROPERTIES LABELS live TIMEOUT 600)

enable_language(C)
set(c_examples ${PROJECT_SOURCE_DIR}/docs/examples/c)
foreach(name journal leader)
  add_executable(example_c_${name} ${c_examples}/${name}.c)
  target_link_libraries(example_c_${name} PRIVATE redlock::c)
  set_target_properties(example_c_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY $<TARGET_FILE_DIR:live_actor>)  # where program_path() looks
  if(REDLOCK_SANITIZE)
    target_compile_options(example_c_${name} PRIVATE -fsanitize=${REDLOCK_SANITIZE})
    target_link_options(example_c_${name} PRIVATE -fsanitize=${REDLOCK_SANITIZE})
  endif()
  add_dependencies(live_tests example_c_${name})
endforeach()
target_link_libraries(live_tests PRIVATE $<$<BOOL:${BUILD_SHARED_LIBS}>:redlock::c>)
# With a sanitizer, this also instruments the library behind the C API.
add_test(NAME live_c_leader COMMAND ${PROJECT_SOURCE_DIR}/tests/consumer/with_masters
  $<TARGET_FILE:example_c_leader>)
set_tests_properties(live_c_leader PROPERTIES LABELS live TIMEOUT 600)

redlock_compile_in_large_units(live_tests)

redlock_test(live_asio SOURCES asio_test.cc LINK live_fixture asio_coroutines LABEL live)
redlock_test(live_boost_asio SOURCES asio_test.cc LINK live_fixture asio_coroutines LABEL matrix)
set_target_properties(live_boost_asio PROPERTIES EXCLUDE_FROM_ALL ON)
target_compile_definitions(live_boost_asio PRIVATE REDLOCK_TEST_BOOST)

# This one needs the real guards, which live_tests shortens.
redlock_test(live_max_ttl SOURCES max_ttl_test.cc LINK live_fixture LABEL live)

# These replace functions of the C or C++ library for all that they are linked with.
redlock_test(live_clock SOURCES clock_test.cc clocks.cc LINK live_fixture LABEL live)
redlock_test(live_memory SOURCES memory_test.cc allocations.cc LINK live_fixture LABEL live)
redlock_test(live_exceptions
  SOURCES exceptions_test.cc allocations.cc LINK live_fixture PkgConfig::libuv LABEL live)

redlock_tsan_options(OPTIONS die_after_fork=0)
