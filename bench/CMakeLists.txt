# Benchmarks on real servers, those of the live tests; see docs/internals/benchmarks.md.
# One of them has to shorten the guards, which a shared library hides.
get_target_property(kind redlock TYPE)
if(NOT TARGET live_fixture OR NOT kind STREQUAL "STATIC_LIBRARY")
  message(STATUS "No benchmarks: they are built with REDLOCK_TESTS and the static library")
  return()
endif()
find_package(PkgConfig REQUIRED)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)

# The programs of bench/counts, bench/fleet and bench/report. They do without the tests' fixture,
# whose unoptimized templates the linker could choose.
add_executable(bench_counts EXCLUDE_FROM_ALL bench_counts.cc)
add_executable(bench_fleet EXCLUDE_FROM_ALL bench_fleet.cc)
add_executable(bench_times EXCLUDE_FROM_ALL bench_times.cc redlock_client.cc)
foreach(name bench_counts bench_fleet bench_times)
  add_dependencies(slow ${name})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE redlock::redlock redlock_flags PkgConfig::libuv)
endforeach()
add_test(NAME bench_gates COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gates_test.py)
set_tests_properties(bench_gates PROPERTIES LABELS docs TIMEOUT 300)

if(REDLOCK_BENCH STREQUAL "AUTO")
  find_package(benchmark QUIET)
  if(NOT benchmark_FOUND)
    message(STATUS "No benchmarks: Google Benchmark is not there (tools/packages.sh bench)")
    return()
  endif()
else()
  find_package(benchmark REQUIRED)
endif()

# redlock_bench(NAME SOURCE…): built by its name, or by the target `slow`.
function(redlock_bench name)
  add_executable(${name} EXCLUDE_FROM_ALL ${name}.cc ${ARGN})
  add_dependencies(slow ${name})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/lib)
  target_link_libraries(${name} PRIVATE
    redlock::redlock redlock_flags live_fixture benchmark::benchmark PkgConfig::libuv)
  redlock_compile_together(${name})
endfunction()

redlock_bench(bench_locks
  arrivals.cc
  bare_client.cc
  batched.cc
  cluster_pairs.cc
  entrant.cc
  etcd_cluster.cc
  floor.cc
  held.cc
  new_client.cc
  overload.cc
  peer_client.cc
  peer_pairs.cc
  redlock_client.cc)
# The shared headers take most of the compile time.
set_target_properties(bench_locks PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
redlock_bench(bench_election)
add_dependencies(bench_election live_candidate)
redlock_bench(bench_contention
  contention/account.cc
  contention/arena.cc
  contention/command_line.cc
  contention/crowd.cc
  contention/library_competitor.cc
  contention/look.cc
  contention/measure.cc
  contention/plans.cc
  contention/setting.cc
  contention/table.cc
  contention/trouble.cc
  contention/vantage.cc)
target_link_libraries(bench_contention PRIVATE short_guards)

add_executable(bench_maintenance EXCLUDE_FROM_ALL bench_maintenance.cc lock_users.cc)
target_include_directories(bench_maintenance PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(bench_maintenance PRIVATE live_fixture redlock_internals)
redlock_test_code(bench_maintenance)
add_dependencies(slow bench_maintenance)

add_executable(bench_sites bench_sites.cc)
target_link_libraries(bench_sites PRIVATE redlock::testing redlock_flags)
add_test(NAME bench_sites
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sites_test.sh $<TARGET_FILE:bench_sites>)
add_test(NAME bench_tables COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tables_test.sh)
set_tests_properties(bench_sites bench_tables PROPERTIES LABELS docs TIMEOUT 300)

find_package(GTest REQUIRED)
add_executable(bench_deadlines EXCLUDE_FROM_ALL bench_deadlines.cc ../tests/sim/trouble/hot_lock.cc)
target_link_libraries(bench_deadlines PRIVATE sim_world redlock_flags GTest::gtest)
add_dependencies(slow bench_deadlines)
add_test(NAME bench_deadlines COMMAND bench_deadlines "^lock (20ms|far) 4 200$")
set_tests_properties(bench_deadlines PROPERTIES LABELS slow TIMEOUT 300)

redlock_test(bench_account
  SOURCES contention/account_test.cc contention/account.cc LINK live_fixture LABEL unit)
target_include_directories(bench_account PRIVATE ${PROJECT_SOURCE_DIR})

# That they run at all; what they measure in so short a time says nothing. Of a benchmark that went
# wrong they say so, and exit with 0.
add_test(NAME bench_locks COMMAND bench_locks --rounds=1
  "--benchmark_filter=pairs/nodes:3/in_flight:1/|in_flight:8/|nodes:1/rate:1000/|new_client/warm")
add_test(NAME bench_contention COMMAND bench_contention --smoke)
set_tests_properties(bench_locks bench_contention PROPERTIES
  LABELS slow TIMEOUT 300 PROCESSORS 2 FAIL_REGULAR_EXPRESSION "ERROR OCCURRED")

add_test(NAME bench_peer_pairs
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peer_pairs_test.sh $<TARGET_FILE:bench_locks>)
set_tests_properties(bench_peer_pairs PROPERTIES LABELS slow TIMEOUT 300 PROCESSORS 2)
