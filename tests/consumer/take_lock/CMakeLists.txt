# A project that needs only the library: installed, or fetched from git if URL and COMMIT are set.
cmake_minimum_required(VERSION 3.25...4.4)
project(take_lock LANGUAGES CXX)

if(URL)
  include(FetchContent)
  FetchContent_Declare(redlock GIT_REPOSITORY ${URL} GIT_TAG ${COMMIT})
  FetchContent_MakeAvailable(redlock)
else()
  find_package(redlock 0.1 CONFIG REQUIRED)
endif()

add_executable(take_lock main.cc)
target_link_libraries(take_lock PRIVATE redlock::redlock)
