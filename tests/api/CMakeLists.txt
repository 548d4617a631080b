# What the public headers promise without a server.
redlock_test(api_test
  SOURCES connection_string_test.cc coroutine_test.cc endpoint_test.cc event_test.cc failure_test.cc
          lock_manager_test.cc mutex_test.cc operation_test.cc parse_nodes_test.cc result_test.cc
          prometheus_text_test.cc status_test.cc topology_test.cc with_test.cc
  LINK redlock::redlock LABEL unit)
redlock_tsan_options(TESTS api_test)

if(TARGET redlock_tool)
  find_package(fmt REQUIRED)
  redlock_test(duration_test
    SOURCES duration_test.cc ${PROJECT_SOURCE_DIR}/tools/redlock/arguments/duration.cc
    LINK redlock_internals fmt::fmt LABEL unit)
  target_include_directories(duration_test PRIVATE ${PROJECT_SOURCE_DIR}/tools/redlock)
endif()

# For programs that have neither exceptions nor type information.
add_executable(plain_api_test shared_ptr_vtable.cc plain_test.cc)  # in this order
set_source_files_properties(plain_test.cc PROPERTIES
  COMPILE_OPTIONS "-fno-exceptions;-fno-rtti;-fno-sanitize=vptr")
target_link_libraries(plain_api_test PRIVATE redlock::redlock redlock_flags)
add_dependencies(unit plain_api_test)
add_test(NAME plain_api_test COMMAND plain_api_test)
set_tests_properties(plain_api_test PROPERTIES LABELS unit TIMEOUT 60)

add_executable(adapters_test adapters_test.cc)
target_compile_options(adapters_test PRIVATE -O0)
target_link_libraries(adapters_test PRIVATE redlock::redlock redlock_flags)
add_dependencies(unit adapters_test)
add_test(NAME adapters_test COMMAND adapters_test)
set_tests_properties(adapters_test PROPERTIES LABELS unit TIMEOUT 60)

if(REDLOCK_SANITIZE MATCHES "undefined")
  add_executable(planted_overflow planted_overflow.cc)
  target_link_libraries(planted_overflow PRIVATE redlock_flags)
  add_dependencies(unit planted_overflow)
  add_test(NAME ubsan_test
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ubsan_test.sh $<TARGET_FILE:planted_overflow>)
  set_tests_properties(ubsan_test PROPERTIES LABELS unit TIMEOUT 60)
endif()

# What compiles and what must not, with this compiler and with clang++ where there is one.
if(NOT REDLOCK_SANITIZE)
  set(compile_test ${CMAKE_CURRENT_SOURCE_DIR}/compile_test.sh)
  add_test(NAME api_compile_test COMMAND ${compile_test} ${CMAKE_CXX_COMPILER})
  add_test(NAME api_compile_test_clang COMMAND ${compile_test} clang++-22)
  set_tests_properties(api_compile_test api_compile_test_clang
    PROPERTIES LABELS consumer TIMEOUT 300 SKIP_RETURN_CODE 77)
  add_executable(own_operators own_operators.cc)
  target_compile_options(own_operators PRIVATE -O0)
  target_link_libraries(own_operators PRIVATE redlock::redlock redlock_flags)
  add_test(NAME api_own_operators COMMAND own_operators)
  set_tests_properties(api_own_operators PROPERTIES LABELS consumer TIMEOUT 300)
endif()

# The parts of api. A shared library hides them.
get_target_property(kind redlock TYPE)
if(kind STREQUAL "STATIC_LIBRARY")
  redlock_test(api_parts_test
    SOURCES condition_test.cc lease_validity_test.cc lock_inventory_test.cc password_file_test.cc
            stop_signal_test.cc validate_lock_test.cc validate_options_test.cc worker_test.cc
    LINK redlock::redlock LABEL unit)
  set_source_files_properties(validate_options_test.cc PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON)  # it reads like validate_lock_test.cc, with the same names
  # This test changes the standard library's atomics, so it cannot share compiled headers.
  redlock_test(stop_signal_race_test
    SOURCES stop_signal_race_test.cc LINK redlock::redlock LABEL unit)
  set_source_files_properties(stop_signal_race_test.cc PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  if(NOT REDLOCK_SANITIZE)
    add_test(NAME api_toolchain_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/toolchain_test.sh
      ${CMAKE_CXX_COMPILER} $<TARGET_FILE:redlock>)
    set_tests_properties(api_toolchain_test PROPERTIES LABELS consumer TIMEOUT 300)
  endif()
endif()
