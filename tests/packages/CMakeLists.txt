# The quick checks of the build scripts. The other tests here need a bare Debian: see .ci/run.
add_test(NAME packages_progress COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/progress_test.sh)
add_test(NAME packages_version COMMAND ${PROJECT_SOURCE_DIR}/debian/check-version)
set_tests_properties(packages_progress packages_version PROPERTIES LABELS consumer TIMEOUT 120)
set_tests_properties(packages_progress PROPERTIES SKIP_RETURN_CODE 77)
