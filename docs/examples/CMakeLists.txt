# Programs that the documentation points to. Built and run as tests: tests/docs.
find_package(PkgConfig REQUIRED)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)
pkg_check_modules(prometheus_cpp_pull REQUIRED IMPORTED_TARGET prometheus-cpp-pull)
pkg_check_modules(spdlog REQUIRED IMPORTED_TARGET spdlog)
pkg_check_modules(sqlite3 REQUIRED IMPORTED_TARGET sqlite3)
foreach(name adopt asio blocking callback cancel child_process coroutine election events fencing
             future metrics mutex partitions renewal scheduler stop_token user_loop with)
  add_executable(example_${name} ${name}.cc)
  target_link_libraries(example_${name} PRIVATE redlock::redlock redlock_test_flags asio_coroutines)
endforeach()
target_link_libraries(example_user_loop PRIVATE PkgConfig::libuv)
target_link_libraries(example_fencing PRIVATE PkgConfig::sqlite3)
target_link_libraries(example_events PRIVATE PkgConfig::spdlog)
target_link_libraries(example_metrics PRIVATE redlock::prometheus PkgConfig::prometheus_cpp_pull)

add_executable(example_worker faults/worker.cc)
target_link_libraries(example_worker PRIVATE redlock::redlock redlock_flags)

add_executable(example_testing testing.cc scheduler_test.cc server_test.cc)
target_link_libraries(example_testing PRIVATE asio_coroutines)
target_link_libraries(example_testing PRIVATE redlock::testing GTest::gtest_main redlock_test_flags)

# Only the stage `stores` builds this one, and the other tests need no libpq.
pkg_check_modules(libpq QUIET IMPORTED_TARGET libpq)
if(libpq_FOUND)
  add_executable(example_transfer EXCLUDE_FROM_ALL data/transfer.cc)
  target_link_libraries(example_transfer PRIVATE redlock::redlock redlock_flags PkgConfig::libpq)
endif()
