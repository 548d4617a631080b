# A bench of faults: real servers, real clients in processes of their own, and an oracle.

# Preloaded into servers, so without any sanitizer.
add_library(clock_shim SHARED clock_shim.cc)
add_library(tls_server_shim SHARED accept_shim.cc clock_shim.cc)
foreach(shim clock_shim tls_server_shim)
  target_compile_features(${shim} PRIVATE cxx_std_23)
  target_compile_options(${shim} PRIVATE -Wall -Wextra -Wconversion -Wshadow -Werror)
endforeach()

add_library(fault_fixture STATIC
  client.cc
  client_plan.cc
  oracle.cc)
target_include_directories(fault_fixture PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(fault_fixture
  PRIVATE REDLOCK_FAULT_CLIENT="$<TARGET_FILE:fault_client>"
  PUBLIC REDLOCK_FAULT_CLOCK_SHIM="$<TARGET_FILE:clock_shim>")
target_link_libraries(fault_fixture PUBLIC live_fixture)
redlock_test_code(fault_fixture)

add_executable(fault_client client_main.cc forked_child.cc source_address.cc wander.cc)
target_link_libraries(fault_client PRIVATE short_guards fault_fixture ${CMAKE_DL_LIBS})
redlock_test_code(fault_client)

add_library(storm_parts STATIC
  client_faults.cc
  clock_faults.cc
  ground.cc
  loss_faults.cc
  member_faults.cc
  migration.cc
  node_faults.cc
  path_faults.cc
  restart_faults.cc
  settled.cc
  storm.cc
  storm_report.cc
  vigil.cc
  vitals.cc)
target_link_libraries(storm_parts PUBLIC fault_fixture)
target_compile_definitions(storm_parts
  PRIVATE REDLOCK_FAULT_TLS_SERVER_SHIM="$<TARGET_FILE:tls_server_shim>")
add_dependencies(storm_parts tls_server_shim)
redlock_test_code(storm_parts)

find_package(CLI11 REQUIRED)
add_executable(redlock-storm redlock_storm.cc)
target_link_libraries(redlock-storm PRIVATE storm_parts CLI11::CLI11)
redlock_test_code(redlock-storm)
add_dependencies(redlock-storm clock_shim fault_client)

redlock_tests(fault_tests SUBJECTS fixture campaign clients clock nodes operations oracle paths restart vigil
  carry_over cluster_failover cluster_split mixed_list resharding sentinel_failover sentinel_leaders
  sentinel_split storm
  LINK short_guards storm_parts LABEL fault)
target_sources(fault_tests PRIVATE partition.cc workload.cc)
redlock_test(live_processes SOURCES processes_test.cc LINK fault_fixture LABEL live)
foreach(program fault_tests live_processes)
  add_dependencies(${program} clock_shim fault_client)
endforeach()

redlock_tsan_options(OPTIONS die_after_fork=0)

# Only the long stages run these tests, so only the target `fault` builds them.
set_target_properties(fault_tests PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(fault redlock-storm)
