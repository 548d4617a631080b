find_package(GTest REQUIRED)

# How tests are compiled: with the headers that most of them include compiled once for all, and not
# optimised, since a test is compiled more often than it runs. (The simulator is: it runs worlds by
# the thousand.) hiredis defines _FILE_OFFSET_BITS for whoever uses it; here all have to agree.
add_library(redlock_test_flags INTERFACE)
target_compile_definitions(redlock_test_flags INTERFACE _FILE_OFFSET_BITS=64)
add_library(redlock_test_exemptions INTERFACE)
target_link_libraries(redlock_test_flags
  INTERFACE redlock_flags redlock_test_exemptions GTest::gtest)
target_compile_options(redlock_test_flags INTERFACE -O0)
if(REDLOCK_SANITIZE)
  # For tests that do less where all takes ten times as long.
  target_compile_definitions(redlock_test_flags INTERFACE REDLOCK_IS_SANITIZED=1)
  # What these find ends a test anyway, and they take as long to compile as all others together. They
  # can only be exempted behind the flags of the whole build.
  target_compile_options(redlock_test_exemptions INTERFACE -fno-sanitize=null,alignment,object-size)
else()
  target_compile_definitions(redlock_test_flags INTERFACE REDLOCK_IS_SANITIZED=0)
endif()
add_library(redlock_test_headers OBJECT headers.cc)
target_link_libraries(redlock_test_headers PRIVATE redlock::redlock redlock_test_flags)
# The name is looked up, because an absolute path would keep ccache from sharing it between clones.
target_include_directories(redlock_test_flags INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
target_precompile_headers(redlock_test_headers PRIVATE <headers.h>)

# The label of unit tests that the sanitizers slow down much, and in which they have little to find.
if(REDLOCK_SANITIZE)
  set(unit_unless_sanitized slow)
else()
  set(unit_unless_sanitized unit)
endif()

# redlock_test_code(TARGET): compiles it so.
function(redlock_test_code target)
  target_link_libraries(${target} PRIVATE redlock_test_flags)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM redlock_test_headers)
  endif()
  redlock_compile_together(${target})
endfunction()

# The Asio versions of Debian 12 do not detect that clang, and so clang-tidy, has coroutines.
add_library(asio_coroutines INTERFACE)
target_compile_definitions(asio_coroutines INTERFACE
  ASIO_HAS_CO_AWAIT ASIO_HAS_STD_COROUTINE BOOST_ASIO_HAS_CO_AWAIT BOOST_ASIO_HAS_STD_COROUTINE)
if(REDLOCK_SANITIZE STREQUAL "thread")  # g++ warns about Asio's fences
  target_compile_options(asio_coroutines INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
endif()

# The label of a test is also the target that builds all tests with it.
foreach(label unit sim live fault matrix slow)
  add_custom_target(${label})
endforeach()

# redlock_test(NAME SOURCES … LINK … LABEL unit|sim|live|fault|matrix|slow)
function(redlock_test name)
  cmake_parse_arguments(ARG "" "LABEL;TIMEOUT" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/lib)
  target_link_libraries(${name} PRIVATE ${ARG_LINK} GTest::gtest_main)
  redlock_test_code(${name})
  add_dependencies(${ARG_LABEL} ${name})
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES LABELS ${ARG_LABEL} TIMEOUT 600)
endfunction()

# redlock_slow_cases(NAME PATTERN…): moves the cases of a test that match these gtest patterns to the
# test NAME_slow, with the label `slow`, which only the long stages run.
function(redlock_slow_cases name)
  list(JOIN ARGN ":" filter)
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT "GTEST_FILTER=-${filter}")
  add_test(NAME ${name}_slow COMMAND ${name})
  set_tests_properties(${name}_slow PROPERTIES
    LABELS slow TIMEOUT 600 ENVIRONMENT "GTEST_FILTER=${filter}")
  add_dependencies(slow ${name})
endfunction()

# redlock_shards(NAME COUNT): deals the cases of a test out to NAME, NAME_2 and so on, which can run
# in parallel. NAME may be that of a test's slow cases.
function(redlock_shards name count)
  string(REGEX REPLACE "_slow$" "" program ${name})
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=${count})
  foreach(number RANGE 2 ${count})
    add_test(NAME ${name}_${number} COMMAND ${program})
    foreach(property LABELS TIMEOUT ENVIRONMENT)
      get_test_property(${name} ${property} value)
      set_property(TEST ${name}_${number} PROPERTY ${property} ${value})
    endforeach()
    math(EXPR index "${number} - 1")
    set_property(TEST ${name}_${number} APPEND PROPERTY ENVIRONMENT GTEST_SHARD_INDEX=${index})
  endforeach()
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT GTEST_SHARD_INDEX=0)
endfunction()

# redlock_tests(PROGRAM SUBJECTS … LINK … LABEL …): the same of many SUBJECT_test.cc, each a test
# called LABEL_SUBJECT. They are one program, since most of what each would compile is the same.
# An optional PREFIX replaces the label in the names.
function(redlock_tests program)
  cmake_parse_arguments(ARG "" "LABEL;PREFIX" "SUBJECTS;LINK" ${ARGN})
  if(NOT ARG_PREFIX)
    set(ARG_PREFIX ${ARG_LABEL})
  endif()
  list(TRANSFORM ARG_SUBJECTS APPEND _test.cc OUTPUT_VARIABLE files)
  add_executable(${program} ${PROJECT_SOURCE_DIR}/tests/main.cc ${files})
  target_include_directories(${program}
    PRIVATE ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/lib)
  target_link_libraries(${program} PRIVATE ${ARG_LINK})
  redlock_test_code(${program})
  add_dependencies(${ARG_LABEL} ${program})
  foreach(subject ${ARG_SUBJECTS})
    set(name ${ARG_PREFIX}_${subject})
    add_test(NAME ${name} COMMAND ${program} ${subject}_test.cc)
    set_tests_properties(${name} PROPERTIES LABELS ${ARG_LABEL} TIMEOUT 600)
  endforeach()
endfunction()

# redlock_tsan_options([OPTIONS …] [TESTS …]): under ThreadSanitizer, runs tests with the
# suppressions of tsan.supp and with OPTIONS. The default is all tests of this directory so far.
function(redlock_tsan_options)
  if(NOT REDLOCK_SANITIZE STREQUAL "thread")
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "OPTIONS;TESTS" ${ARGN})
  if(NOT ARG_TESTS)
    get_property(ARG_TESTS DIRECTORY PROPERTY TESTS)
  endif()
  list(APPEND ARG_OPTIONS suppressions=${PROJECT_SOURCE_DIR}/tests/tsan.supp)
  list(JOIN ARG_OPTIONS ":" options)
  set_property(TEST ${ARG_TESTS} APPEND PROPERTY ENVIRONMENT "TSAN_OPTIONS=${options}")
endfunction()

add_subdirectory(short_guards)
add_subdirectory(support)
foreach(part core platform protocol client api fuzz live fault testing sim tool servers causes docs
    consumer compat packages asio threads proof)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()

# The programs that tools/check runs by default.
add_custom_target(quick_tests)
add_dependencies(quick_tests unit live)
if(TARGET redlock-sim)
  add_dependencies(quick_tests redlock-sim)
  add_test(NAME short_sim COMMAND redlock-sim --seeds 1..200 --jobs 1)
  set_tests_properties(short_sim PROPERTIES LABELS short_sim TIMEOUT 600)
endif()
