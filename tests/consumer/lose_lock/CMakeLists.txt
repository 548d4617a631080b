# A project that uses redlock::testing: installed, or as a subproject if SOURCE is set.
cmake_minimum_required(VERSION 3.25...4.4)
project(lose_lock LANGUAGES CXX)

if(SOURCE)
  set(REDLOCK_TESTING ON)
  add_subdirectory(${SOURCE} redlock)
else()
  find_package(redlock 0.2 CONFIG REQUIRED COMPONENTS testing)
endif()

add_executable(lose_lock main.cc)
target_link_libraries(lose_lock PRIVATE redlock::testing)
