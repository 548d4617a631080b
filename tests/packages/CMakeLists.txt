# The quick checks of the build scripts. The other tests here need a bare Debian: see .ci/run.
add_test(NAME packages_progress COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/progress_test.sh)
add_test(NAME packages_version COMMAND ${PROJECT_SOURCE_DIR}/debian/check-version)
add_test(NAME packages_distributions COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/distributions_test.sh)
add_test(NAME packages_dependencies COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dependencies_test.sh cmake)
add_test(NAME packages_lookup COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lookup_test.sh)
add_test(NAME packages_systems COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/systems_test.sh cmake)
add_test(NAME packages_embed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed_test.sh)
add_test(NAME packages_parent COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/parent_test.sh cmake)
add_test(NAME packages_line_ends COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/line_ends_test.sh)
get_property(tests DIRECTORY PROPERTY TESTS)
set_tests_properties(${tests} PROPERTIES LABELS consumer TIMEOUT 300)
set_tests_properties(packages_progress packages_dependencies packages_lookup packages_embed
  packages_parent packages_line_ends PROPERTIES SKIP_RETURN_CODE 77)
