# Tests of lib/testing, and tests of the library that run on it.

redlock_test(cluster_test
  SOURCES calls_test.cc faults_test.cc lease_timing_test.cc lifetime_test.cc setup_test.cc
          messages_test.cc operator_events_test.cc
          time_test.cc ttl_limit_test.cc
          node_loss_test.cc admission_test.cc local_waiters_test.cc fair_order_test.cc
          release_after_test.cc renew_ttl_test.cc stopped_test.cc election_test.cc
          extension_burst_test.cc default_timeout_test.cc short_forms_test.cc
          label_test.cc local_locks_test.cc lost_lease_test.cc waiter_hints_test.cc
          give_up_after_test.cc safe_defaults_test.cc
  LINK redlock::testing LABEL unit)
redlock_compile_in_large_units(cluster_test)
# g++ warns that TSan does not model the memory fences in Asio.
target_compile_options(cluster_test PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
if(REDLOCK_SANITIZE)  # thousands of locks each; the bursts that are cancelled, closed or failed stay
  redlock_slow_cases(cluster_test
    admission.a_burst_* admission.a_first_* admission.a_renewal_* admission.a_slow_*
    admission.a_woken_* admission.beyond_* admission.first_* admission.metrics_*
    admission.renewals_* admission.waiters_* node_loss.more_waiters_* long_waits.* endless_waits.*
    steady_demand.* give_up_after.keeps_* give_up_after.measures_* give_up_after.takes_*)
  # Each keeps a core busy for minutes, and small machines run two tests on each core.
  if(REDLOCK_SANITIZE STREQUAL "thread")
    set_tests_properties(cluster_test cluster_test_slow PROPERTIES PROCESSORS 2)
  else()
    redlock_shards(cluster_test 2)
  endif()
endif()

# The others use lib/protocol, which a shared library hides.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()
find_package(PkgConfig REQUIRED)
redlock_find_hiredis()

redlock_test(scripts_test SOURCES scripts_test.cc queue_scripts_test.cc large_hash_test.cc
  batch_scripts_test.cc short_paths_test.cc
  LINK redlock::testing PkgConfig::hiredis LABEL ${unit_unless_sanitized})

add_library(frozen_clock SHARED ../fault/clock_shim.cc)
target_compile_features(frozen_clock PRIVATE cxx_std_23)
target_compile_definitions(frozen_clock PRIVATE REDLOCK_CLOCK_IS_FROZEN)
redlock_test(differential_test SOURCES differential_test.cc node_pair.cc
  LINK redlock::testing live_fixture PkgConfig::hiredis LABEL live)
target_compile_definitions(differential_test
  PRIVATE REDLOCK_FROZEN_CLOCK="$<TARGET_FILE:frozen_clock>")
add_dependencies(differential_test frozen_clock)
