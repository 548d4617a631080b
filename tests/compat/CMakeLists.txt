# Programs and scripts written against a release keep working. The script `releases`, which builds
# the released tools, is the stage `compat` of .ci/run.
redlock_test(compat_max_ttl SOURCES max_ttl_test.cc LINK live_fixture LABEL live)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
function(compat_test name label)
  add_test(NAME compat_${name} COMMAND ${ARGN})
  set_tests_properties(compat_${name} PROPERTIES LABELS ${label} TIMEOUT 600)
endfunction()

compat_test(version consumer ${CMAKE_COMMAND} -P ${here}/version_test.cmake)
if(REDLOCK_SANITIZE OR NOT TARGET redlock_tool)
  return()
endif()

compat_test(tool released bash ${here}/tool_test.sh $<TARGET_FILE:redlock_tool>)
# Users have copied this ctypes binding from the manuals up to 0.6.0.
compat_test(journal released ${CMAKE_COMMAND} -E env LD_LIBRARY_PATH=$<TARGET_FILE_DIR:redlock_c>
  ${PROJECT_SOURCE_DIR}/tests/consumer/with_masters ${here}/journal_test.py)
find_program(REDLOCK_CLANG NAMES clang++ clang++-19 clang++-14)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS releases.txt)
file(STRINGS releases.txt rows REGEX "^[^#]")
foreach(row IN LISTS rows)
  string(REGEX MATCH "^[^ ]+" version "${row}")
  string(REGEX MATCH "[^ ]+$" release "${row}")
  add_executable(compat_${release} ${release}.cc)
  target_compile_options(compat_${release} PRIVATE -O0)
  target_link_libraries(compat_${release} PRIVATE redlock::prometheus redlock_flags)
  if(version VERSION_GREATER_EQUAL 0.2.0)
    target_link_libraries(compat_${release} PRIVATE redlock::testing)
  endif()
  compat_test(${release} released
    $<TARGET_FILE:redlock_tool> sandbox -n 3 -- $<TARGET_FILE:compat_${release}>)
  if(REDLOCK_CLANG)
    compat_test(${release}_clang consumer ${redlock_launcher} ${REDLOCK_CLANG} -fsyntax-only
      -std=c++20 -Wall -Wextra -Wpedantic -Werror -I${PROJECT_SOURCE_DIR}/include
      ${here}/${release}.cc)
  else()
    compat_test(${release}_clang consumer ${CMAKE_COMMAND} -E echo "SKIPPED: no clang++")
    set_tests_properties(compat_${release}_clang PROPERTIES SKIP_REGULAR_EXPRESSION SKIPPED)
  endif()
endforeach()
target_link_libraries(compat_e9b1094 PRIVATE $<$<BOOL:${BUILD_SHARED_LIBS}>:redlock::c>)
add_executable(compat_own_operators own_operators.cc)
target_compile_options(compat_own_operators PRIVATE -O0)
target_link_libraries(compat_own_operators PRIVATE redlock::redlock redlock_flags)
compat_test(own_operators released $<TARGET_FILE:compat_own_operators>)
compat_test(afa8315_boost consumer ${redlock_launcher} ${CMAKE_CXX_COMPILER} -fsyntax-only
  -std=c++20 -Wall -Wextra -Werror -DREDLOCK_TEST_BOOST -I${PROJECT_SOURCE_DIR}/include
  ${here}/afa8315.cc)
