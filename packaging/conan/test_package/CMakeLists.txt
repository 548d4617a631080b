cmake_minimum_required(VERSION 3.25...4.4)
project(test_package LANGUAGES C CXX)
find_package(redlock CONFIG REQUIRED)

add_executable(with_cpp with_cpp.cc)
target_compile_features(with_cpp PRIVATE cxx_std_20)
target_link_libraries(with_cpp PRIVATE redlock::redlock)

add_executable(with_c with_c.c)
target_link_libraries(with_c PRIVATE redlock::c)

if(TARGET redlock::testing)
  add_executable(with_testing with_testing.cc)
  target_compile_features(with_testing PRIVATE cxx_std_20)
  target_link_libraries(with_testing PRIVATE redlock::testing)
endif()
