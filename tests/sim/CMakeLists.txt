# The simulator: the real core in worlds of our making. It links the core alone.

add_library(sim_world STATIC
  climate.cc
  coverage.cc
  model_master.cc
  model_entries.cc
  model_queue.cc
  shrink.cc
  witness.cc
  witness_queue.cc
  witness_rounds.cc
  witness_votes.cc
  world.cc
  world_clients.cc
  world_faults.cc
  world_guards.cc
  world_links.cc
  world_queues.cc
  world_users.cc
  tie_checker.cc)
target_include_directories(sim_world PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(sim_world PUBLIC redlock_core PRIVATE redlock_flags)
redlock_compile_together(sim_world)
if(REDLOCK_SANITIZE)
  foreach(part redlock_core sim_world)
    target_compile_options(${part} PRIVATE -Og)  # worlds run by the thousand
  endforeach()
endif()

find_package(CLI11 REQUIRED)
find_package(Threads REQUIRED)
add_executable(redlock-sim redlock_sim.cc run_seeds.cc)
target_include_directories(redlock-sim PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(redlock-sim PRIVATE sim_world CLI11::CLI11 Threads::Threads)
redlock_test_code(redlock-sim)

if(REDLOCK_SANITIZE)  # a world takes ten times as long
  set(fresh_seeds 2000)
else()
  set(fresh_seeds 10000)
endif()

redlock_test(sim_test SOURCES sim_test.cc LINK sim_world LABEL sim)
set_tests_properties(sim_test PROPERTIES COST 100)  # it takes long, so it goes first

add_dependencies(sim redlock-sim)
add_test(NAME sim_fresh_seeds
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fresh_seeds.sh
    $<TARGET_FILE:redlock-sim> ${fresh_seeds} --jobs 2)
set_tests_properties(sim_fresh_seeds PROPERTIES LABELS sim TIMEOUT 300 PROCESSORS 2)

# The model of a master against a real one.
get_target_property(kind redlock TYPE)
if(kind STREQUAL "STATIC_LIBRARY")
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis>=0.14.1)
  redlock_test(differential_test
    SOURCES differential_test.cc model_entries.cc model_master.cc model_queue.cc
    LINK live_fixture PkgConfig::hiredis LABEL live)
endif()
