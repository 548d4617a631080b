# The command-line tool, on real servers that each test starts for itself.
if(NOT TARGET redlock_tool)
  return()
endif()
add_dependencies(live redlock_tool)

find_package(fmt REQUIRED)
set(tool ${PROJECT_SOURCE_DIR}/tools/redlock)
redlock_test(diagnosis_test
  SOURCES diagnosis_test.cc deployment_diagnosis_test.cc list_change_test.cc remedies_test.cc
    headroom_test.cc running_clients_test.cc vote_map_test.cc
    ${tool}/diagnostics/deployment_diagnosis.cc ${tool}/diagnostics/diagnosis.cc
    ${tool}/diagnostics/clock_offset.cc ${tool}/diagnostics/headroom.cc
    ${tool}/diagnostics/list_change.cc ${tool}/diagnostics/list_change_diagnosis.cc
    ${tool}/diagnostics/remedies.cc
    ${tool}/diagnostics/running_clients.cc ${tool}/diagnostics/vote_map.cc ${tool}/output/text.cc
  LINK redlock_internals fmt::fmt LABEL ${unit_unless_sanitized})
target_include_directories(diagnosis_test PRIVATE ${PROJECT_SOURCE_DIR}/tools/redlock)

redlock_test(random_faults_test
  SOURCES random_faults_test.cc ${tool}/faults/random_faults.cc ${tool}/faults/fault.cc
    ${tool}/arguments/duration.cc
  LINK redlock_internals fmt::fmt LABEL ${unit_unless_sanitized})
target_include_directories(random_faults_test PRIVATE ${tool})

redlock_test(message_queue_test SOURCES message_queue_test.cc ${tool}/output/message_queue.cc
  LINK live_fixture LABEL unit)
target_include_directories(message_queue_test PRIVATE ${tool})

set(subjects change_gate doctor_servers durable once_per witness_memory)
if(REDLOCK_TLS)
  list(APPEND subjects deployment replicas tls)
endif()
redlock_tests(tool_tests SUBJECTS ${subjects} PREFIX tool LINK live_fixture redlock_internals
  LABEL live)
redlock_compile_in_large_units(diagnosis_test tool_tests)

add_test(NAME tool_harness COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/harness_test.sh /bin/true)
add_test(NAME own_signals COMMAND ${PROJECT_SOURCE_DIR}/tests/support/signals_test.py)
set_tests_properties(tool_harness own_signals PROPERTIES LABELS unit TIMEOUT 60)
add_test(NAME launcher COMMAND ${PROJECT_SOURCE_DIR}/tests/support/launcher_test.py)
set_tests_properties(launcher PROPERTIES LABELS live TIMEOUT 600)

foreach(subject cluster completion doctor interface job list lost_lease nested nodes one_name run
    sentinel shared_name status sandbox token warnings)
  add_test(NAME tool_${subject}
    COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.sh $<TARGET_FILE:redlock_tool>)
  set_tests_properties(tool_${subject} PROPERTIES LABELS live TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()
add_test(NAME tool_signal
  COMMAND redlock_tool sandbox -n 1 -- ${CMAKE_CURRENT_SOURCE_DIR}/signal_test.py)
set_tests_properties(tool_signal PROPERTIES LABELS live TIMEOUT 600)
set(causes AConnection AProxy ALogin AServer)
if(REDLOCK_TLS)
  list(APPEND causes Tls)
endif()
add_test(NAME tool_doctor_causes
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/doctor_causes_test.py $<TARGET_FILE:redlock_tool> ${causes})
set_tests_properties(tool_doctor_causes PROPERTIES LABELS live TIMEOUT 600)
if(REDLOCK_TLS)
  foreach(subject key_text tls_names)
    add_test(NAME tool_${subject}
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py $<TARGET_FILE:redlock_tool>)
    set_tests_properties(tool_${subject} PROPERTIES LABELS live TIMEOUT 600)
  endforeach()
endif()
# The stage `monitoring` adds the slow tests: Sentinel, Cluster and their failovers.
set(probes EachTopology.test_independent_masters AMaster AWrongClock.test_behind)
if(REDLOCK_TLS)
  list(APPEND probes Tls)
endif()
add_test(NAME tool_probe
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/probe_test.py $<TARGET_FILE:redlock_tool> ${probes})
set_tests_properties(tool_probe PROPERTIES LABELS live TIMEOUT 600)
set(fault_test ${CMAKE_CURRENT_SOURCE_DIR}/fault_test.py $<TARGET_FILE:redlock_tool>)
add_test(NAME tool_fault
  COMMAND ${fault_test} Servers LostKeys Routes Random TheEnd Guarded.test_with_a_ttl_limit)
set_tests_properties(tool_fault PROPERTIES LABELS live TIMEOUT 600 COST 90)
add_test(NAME tool_default_guard COMMAND ${fault_test} Guarded.test_with_the_default_guard)
add_executable(span_worker EXCLUDE_FROM_ALL span_worker.cc)
target_link_libraries(span_worker PRIVATE redlock::redlock redlock_flags)
add_dependencies(fault redlock_tool span_worker)
add_test(NAME tool_random_workers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/random_workers_test.py
  $<TARGET_FILE:redlock_tool> $<TARGET_FILE:span_worker>)
set_tests_properties(tool_default_guard tool_random_workers PROPERTIES LABELS fault TIMEOUT 600)
set_tests_properties(tool_run PROPERTIES COST 100)  # it takes long, so it goes first
add_dependencies(live clock_shim)
set_property(TEST tool_doctor PROPERTY ENVIRONMENT "REDLOCK_CLOCK_SHIM=$<TARGET_FILE:clock_shim>")

redlock_tsan_options()
