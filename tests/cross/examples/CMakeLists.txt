# The manual's examples that need only the installed package and Asio. tests/cross/macos links them,
# and the hosted job for macOS also runs them.
cmake_minimum_required(VERSION 3.25...4.4)
project(examples C CXX)
enable_testing()

find_package(redlock CONFIG REQUIRED OPTIONAL_COMPONENTS testing)
find_path(ASIO_INCLUDE_DIR asio.hpp REQUIRED)
cmake_path(SET root NORMALIZE ${CMAKE_CURRENT_SOURCE_DIR}/../../..)

function(example name source library)
  add_executable(${name} ${root}/${source})
  target_link_libraries(${name} PRIVATE ${library})
  add_test(NAME ${name} COMMAND ${root}/tests/consumer/with_masters $<TARGET_FILE:${name}>)
  set_tests_properties(${name} PROPERTIES TIMEOUT 120)
endfunction()

foreach(name asio blocking callback cancel coroutine mutex renewal stop_token)
  example(${name} docs/examples/${name}.cc redlock::redlock)
endforeach()
target_include_directories(asio SYSTEM PRIVATE ${ASIO_INCLUDE_DIR})
# Debian 12's Asio does not detect that clang has coroutines.
target_compile_definitions(asio PRIVATE ASIO_HAS_CO_AWAIT ASIO_HAS_STD_COROUTINE)
example(leader docs/examples/c/leader.c redlock::c)
if(TARGET redlock::testing)
  example(lose_lock tests/consumer/lose_lock/main.cc redlock::testing)
endif()
