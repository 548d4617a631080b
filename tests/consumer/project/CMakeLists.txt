# A project that uses redlock: installed, or as a part of its own build. In C++20 and in C++23.
cmake_minimum_required(VERSION 3.25...4.4)
project(consumer LANGUAGES CXX)

set(WAY find CACHE STRING "find, fetch or subdirectory")
set(SOURCE "" CACHE PATH "The sources of redlock, for the latter two")
if(WAY STREQUAL "find")
  # Projects written for the first release must find every later one.
  find_package(redlock 0.1.0 CONFIG REQUIRED)
  find_package(redlock 0.1 CONFIG REQUIRED COMPONENTS prometheus)
elseif(WAY STREQUAL "fetch")
  include(FetchContent)
  FetchContent_Declare(redlock SOURCE_DIR ${SOURCE})
  FetchContent_MakeAvailable(redlock)
else()
  add_subdirectory(${SOURCE} redlock)
endif()

foreach(standard 20 23)
  add_executable(consumer_${standard} main.cc)
  set_target_properties(consumer_${standard} PROPERTIES
    CXX_STANDARD ${standard} CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF)
  target_link_libraries(consumer_${standard} PRIVATE redlock::redlock)
endforeach()

add_executable(consumer_metrics metrics.cc)
target_compile_features(consumer_metrics PRIVATE cxx_std_20)
target_link_libraries(consumer_metrics PRIVATE redlock::prometheus)
