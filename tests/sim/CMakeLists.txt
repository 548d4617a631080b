# The simulator: the whole library on the platform in memory. It looks at internals, which a shared
# library hides.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

add_library(sim_world STATIC
  broken_clients.cc
  broken_scripts.cc
  contention_checker.cc
  contract_checker.cc
  corner_finder.cc
  coverage.cc
  covered_worlds.cc
  extreme_options.cc
  fault_injector.cc
  fault_profile.cc
  fence_checker.cc
  guard_checker.cc
  invariant_checker.cc
  layout.cc
  leftover_excuses.cc
  link.cc
  liveness_checker.cc
  machine.cc
  owners/owner_faults.cc
  owners/replicated_set.cc
  owners/replicated_set_replies.cc
  owners/sentinel_group.cc
  rollout.cc
  safety_checker.cc
  server.cc
  service.cc
  shrink.cc
  stored_lock.cc
  timing/command_rules.cc
  timing/lease_rules.cc
  timing/operation_record.cc
  timing/round_rules.cc
  timing_checker.cc
  traced_platform.cc
  user.cc
  valid_until_checker.cc
  world.cc)
target_include_directories(sim_world PUBLIC ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/lib)
target_link_libraries(sim_world PUBLIC redlock::testing PRIVATE redlock_flags INTERFACE short_guards)
redlock_compile_together(sim_world)
redlock_compile_in_large_units(sim_world)
target_compile_options(sim_world PRIVATE $<$<CONFIG:Release>:-O2>)  # compiles faster than -O3
# The linker keeps the first copy of a template, and the programs below are not optimised.
target_link_options(sim_world INTERFACE
  "LINKER:--whole-archive,$<TARGET_FILE:sim_world>,--no-whole-archive")

find_package(CLI11 REQUIRED)
find_package(Threads REQUIRED)
add_executable(redlock-sim redlock_sim.cc run_seeds.cc)
target_include_directories(redlock-sim PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(redlock-sim PRIVATE sim_world CLI11::CLI11 Threads::Threads)
redlock_test_code(redlock-sim)

if(REDLOCK_SANITIZE)  # a world takes fifty times as long
  set(worlds 60)
else()
  set(worlds 1500)
endif()

redlock_test(sim_test
  SOURCES sim_test.cc covered_worlds_test.cc fresh_seeds_test.cc must_fail_test.cc
    regression_test.cc checker_tests/contract_test.cc checker_tests/safety_test.cc
    checker_tests/timing_test.cc checker_tests/waiting_test.cc
  LINK sim_world LABEL sim)
if(REDLOCK_SANITIZE)  # the other tests run thousands of worlds
  set_tests_properties(sim_test PROPERTIES ENVIRONMENT "GTEST_FILTER=worlds.*")
else()  # these test the simulator itself, and search long
  redlock_slow_cases(sim_test *.is_one_that_adopts_on_unverified_nodes_* a_shrunk_world.*)
  # tools/check runs two jobs per core on a small machine, and this one never waits.
  set_tests_properties(sim_test PROPERTIES PROCESSORS 2)
endif()
set_tests_properties(sim_test PROPERTIES COST 100)  # it takes long, so it goes first

redlock_test(arbitrary_waiting_test SOURCES arbitrary_waiting_test.cc arbitrary_scheduler.cc
  LINK sim_world LABEL sim)

redlock_test(scripted_test
  SOURCES owners/addresses_test.cc owners/carry_over_test.cc
    owners/eviction_test.cc owners/one_name_test.cc
    owners/run_id_test.cc owners/ttl_limit_test.cc
  LINK sim_world LABEL sim)

redlock_test(trouble_test
  SOURCES trouble/contention_test.cc trouble/fairness_test.cc trouble/fleet_test.cc
    trouble/hot_lock.cc trouble/hot_lock_test.cc trouble/hung_connection_test.cc
    trouble/idle_waiter_test.cc trouble/inspection_test.cc trouble/known_waiters_test.cc
    trouble/random_trouble_test.cc trouble/reconnect_test.cc trouble/renewal_test.cc
    trouble/retention_test.cc trouble/slow_route_test.cc trouble/split_vote_test.cc
    trouble/time_limit_test.cc trouble/warnings_test.cc
  LINK sim_world LABEL sim)
redlock_compile_in_large_units(sim_test trouble_test)
if(REDLOCK_SANITIZE)  # these need tens of thousands of script calls, or many new clients
  redlock_slow_cases(trouble_test a_busy_lock.* early_wakeups.* a_split_vote.* */a_distant_waiter.*
    */waiting_clients.* */a_reconnect.during_the_first_contact_* */a_slow_route.*
    late_replies.* */expiring_counters.* lasting_overload.* waits_that_end.* automatic_renewals.*
    *a_hot_lock* calls_that_start_late.* */a_time_limit.on_*
    */a_time_limit.blames_* */a_time_limit.does_not_* */a_time_limit.leaves_*
    */a_time_limit.of_any_* */a_time_limit.ends_the_wait_for_admission*)
  redlock_shards(trouble_test 4)
  redlock_shards(trouble_test_slow 5)
endif()

# The default stages of .ci/run use fixed seeds, so that the verdict depends only on the sources.
# They follow those of short_sim. The long stages add new seeds for each commit, which leave out the
# exact checks.
add_dependencies(sim redlock-sim)
math(EXPR last_seed "200 + ${worlds}")
add_test(NAME sim_fixed_seeds COMMAND redlock-sim --seeds 201..${last_seed} --jobs 2)
set_tests_properties(sim_fixed_seeds PROPERTIES LABELS sim TIMEOUT 300 PROCESSORS 2)

add_dependencies(slow redlock-sim)
add_test(NAME sim_fresh_seeds
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fresh_seeds.sh $<TARGET_FILE:redlock-sim> ${worlds} --jobs 2)
set_tests_properties(sim_fresh_seeds PROPERTIES LABELS slow TIMEOUT 300 PROCESSORS 2)
