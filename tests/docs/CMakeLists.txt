# The documentation, tested: its programs run, its code compiles, and what it names exists.
add_subdirectory(${PROJECT_SOURCE_DIR}/docs/examples examples)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
function(docs_test name)
  add_test(NAME docs_${name} COMMAND ${ARGN})
  set_tests_properties(docs_${name} PROPERTIES
    LABELS docs TIMEOUT 300 ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")
endfunction()

docs_test(cases ${here}/cases_test.sh)
docs_test(rules ${here}/rules_test.py)
docs_test(events ${here}/events_test.py)
docs_test(snippets ${here}/snippets_test.sh)
docs_test(links ${here}/links_test.sh)
docs_test(example_testing example_testing)
if(TARGET redlock_tool)
  docs_test(options ${here}/options_test.sh $<TARGET_FILE:redlock_tool>)
  add_executable(metrics_page metrics_page.cc)
  target_link_libraries(metrics_page PRIVATE redlock::redlock redlock_flags)
  docs_test(metrics $<TARGET_FILE:redlock_tool> sandbox -n 1 -- ${here}/metrics_test.py
    $<TARGET_FILE:metrics_page>)
  docs_test(fencing ${here}/run.sh $<TARGET_FILE:redlock_tool> ${here}/fencing_test.py)
  docs_test(cli ${here}/run.sh $<TARGET_FILE:redlock_tool> ${here}/cli_test.py)
  set(pages fencing.md locks.md threads.md)
  list(TRANSFORM pages PREPEND ${PROJECT_SOURCE_DIR}/docs/)
  add_custom_command(OUTPUT recipes.cc DEPENDS recipes.awk ${pages} VERBATIM
    COMMAND awk -v out=recipes.cc -f ${here}/recipes.awk ${pages})
  add_executable(manual_recipes ${CMAKE_CURRENT_BINARY_DIR}/recipes.cc)
  target_link_libraries(manual_recipes PRIVATE redlock::redlock redlock_test_flags asio_coroutines)
  docs_test(recipes $<TARGET_FILE:redlock_tool> sandbox -n 3 --
    ${here}/recipes_test.py $<TARGET_FILE:manual_recipes>)
  docs_test(c_program ${here}/c_program_test.sh $<TARGET_FILE:redlock_tool> $<TARGET_FILE:redlock_c>
    ${REDLOCK_SANITIZE})
  docs_test(acl ${here}/acl_test.sh $<TARGET_FILE:redlock_tool> $<TARGET_FILE:example_renewal>)
  foreach(topology standalone sentinel cluster)
    docs_test(manual_${topology} ${here}/manual_test.py $<TARGET_FILE:redlock_tool> ${topology})
  endforeach()
  # The rest of production_test.py waits for four guards, so only the stage `maintenance` runs it.
  docs_test(production_files ${here}/production_test.py $<TARGET_FILE_DIR:redlock_tool> TheFiles)
  # For procedures_test.py and production_test.py, in the stages `maintenance` and `oldest_server`.
  add_executable(steady_client EXCLUDE_FROM_ALL steady_client.cc)
  target_link_libraries(steady_client PRIVATE redlock::redlock redlock_flags)
  docs_test(deploy ${here}/deploy_test.py $<TARGET_FILE:redlock_tool>)
  set_tests_properties(docs_deploy PROPERTIES LABELS live)
  add_dependencies(live redlock_tool)
  redlock_tsan_options(TESTS docs_deploy)
  # Its restarts wait for guards, so only the stage `maintenance` runs those.
  docs_test(your_redis ${here}/your_redis_test.py $<TARGET_FILE:redlock_tool>
    ASharedServer AHostedServer)
  docs_test(faults ${here}/faults_test.py $<TARGET_FILE:redlock_tool> $<TARGET_FILE:example_worker>)
  docs_test(example_partitions
    ${here}/partitions_test.sh $<TARGET_FILE:redlock_tool> $<TARGET_FILE:example_partitions>)
  foreach(example adopt asio blocking callback cancel child_process coroutine election events
                  fencing future metrics mutex renewal scheduler stop_token user_loop with)
    docs_test(example_${example}
      ${here}/run.sh $<TARGET_FILE:redlock_tool> $<TARGET_FILE:example_${example}>)
  endforeach()
endif()
