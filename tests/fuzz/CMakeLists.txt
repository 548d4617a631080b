# Targets for libFuzzer. Where REDLOCK_FUZZ is on, `fuzz` builds them to be fuzzed; else each is a
# test that runs what is in its corpus. There are none with a shared library, which hides what they
# look at.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

find_package(PkgConfig REQUIRED)
redlock_find_hiredis()

add_custom_target(fuzz)
foreach(target replies endpoint operation witnesses)
  add_executable(fuzz_${target} ${target}_fuzz.cc)
  target_include_directories(fuzz_${target}
    PRIVATE ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/lib)
  target_link_libraries(fuzz_${target} PRIVATE redlock::redlock PkgConfig::hiredis)
  redlock_test_code(fuzz_${target})
  add_dependencies(fuzz fuzz_${target})
  if(target STREQUAL operation)
    target_sources(fuzz_operation PRIVATE world.cc)
  endif()
  if(REDLOCK_FUZZ)
    target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(fuzz_${target} PRIVATE once.cc)
    add_dependencies(unit fuzz_${target})
    add_test(NAME fuzz_${target}
      COMMAND fuzz_${target} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${target})
    set_tests_properties(fuzz_${target} PROPERTIES LABELS unit TIMEOUT 300)
  endif()
endforeach()
