# The core alone is linked: one that read the clock or did I/O would not link.
redlock_test(core_parts_test
  SOURCES ballot_test.cc outcome_test.cc backoff_test.cc pending_release_test.cc
          pending_release_history_test.cc guard_test.cc key_tracker_test.cc local_queue_test.cc
          lead_test.cc plan_test.cc node_table_test.cc slots_test.cc queue_position_test.cc
  LINK redlock_core LABEL unit)

redlock_test(claim_test
  SOURCES claim_grant_test.cc claim_wait_test.cc claim_hold_test.cc claim_loss_test.cc claim_refill_test.cc
          claim_release_test.cc claim_bounds_test.cc claim_guard_test.cc claim_handover_test.cc
          claim_fence_test.cc claim_queue_test.cc claim_semaphore_test.cc claim_shared_test.cc
          claim_tie_test.cc claim_forgotten_vote_test.cc
  LINK redlock_core LABEL unit)
set_tests_properties(claim_test PROPERTIES COST 100)  # it takes long, so it goes first

# REDLOCK_REWRITE=1 bin/scenario_test writes down what the claims say now.
redlock_test(scenario_test SOURCES scenario_test.cc LINK redlock_core LABEL unit)
target_compile_definitions(scenario_test PRIVATE
  REDLOCK_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios")
