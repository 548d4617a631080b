# The core alone is linked: one that read the clock or did I/O would not link.
redlock_test(core_parts_test
  SOURCES ballot_test.cc outcome_test.cc backoff_test.cc pending_release_test.cc
          pending_release_history_test.cc guard_test.cc trackers_test.cc local_queue_test.cc
          lead_test.cc multi_lock_fsm_test.cc node_table_test.cc slots_test.cc
          waiter_fsm_test.cc handover_test.cc directory_test.cc lanes_test.cc voter_guard_test.cc
          vote_gate_test.cc wait_limits_test.cc attempt_log_test.cc clock_offset_test.cc
          role_check_test.cc stamp_guard_test.cc lateness_test.cc
  LINK redlock_core LABEL unit)

redlock_test(operation_test
  SOURCES operation_grant_test.cc operation_wait_test.cc operation_hold_test.cc operation_loss_test.cc operation_refill_test.cc
          operation_release_test.cc operation_bounds_test.cc operation_guard_test.cc operation_handover_test.cc
          operation_fence_test.cc operation_queue_test.cc operation_semaphore_test.cc operation_shared_test.cc
          operation_tie_test.cc operation_forgotten_vote_test.cc operation_admission_test.cc
          operation_release_loss_test.cc
  LINK redlock_core LABEL unit)
redlock_compile_in_large_units(operation_test)
set_tests_properties(operation_test PROPERTIES COST 100)  # it takes long, so it goes first

if(REDLOCK_SANITIZE)
  redlock_slow_cases(core_parts_test Thorough*)
  redlock_slow_cases(operation_test Operation.TriesForEver*)
endif()

# REDLOCK_REWRITE=1 bin/scenario_test writes down what the operations say now.
redlock_test(scenario_test SOURCES scenario_test.cc LINK redlock_core LABEL unit)
target_compile_definitions(scenario_test PRIVATE
  REDLOCK_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios")
