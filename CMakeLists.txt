# The library, its command-line tool and its tests. Presets are in CMakePresets.json.
cmake_minimum_required(VERSION 3.25...4.4)
file(STRINGS include/redlock/version.h version_line REGEX "define REDLOCK_VERSION ")
string(REGEX REPLACE ".*\"(.*)\".*" "\\1" version "${version_line}")
project(redlock VERSION ${version} LANGUAGES CXX)
if(NOT CMAKE_SYSTEM_NAME MATCHES "^(Linux|Darwin)$")
  message(FATAL_ERROR "redlock supports Linux and macOS, but not ${CMAKE_SYSTEM_NAME}.")
endif()

option(REDLOCK_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(REDLOCK_TESTING "Build redlock::testing even without the tests; needs Lua 5.1" OFF)
option(REDLOCK_TOOLS "Build the command-line tool" ${PROJECT_IS_TOP_LEVEL})
set(REDLOCK_BENCH OFF CACHE STRING
  "Build the benchmarks: ON, OFF, or AUTO, which is if all they need is there")
set(REDLOCK_TLS AUTO CACHE STRING "Speak TLS: ON, OFF, or AUTO, which is if there is OpenSSL")
option(REDLOCK_INSTALL "Install the library" ${PROJECT_IS_TOP_LEVEL})
set(REDLOCK_SANITIZE "" CACHE STRING "For the whole build: address,undefined or thread")
option(REDLOCK_PORTABLE "Use the code for macOS on Linux too, in order to test it" OFF)
option(REDLOCK_FUZZ "Build the fuzz targets for libFuzzer, and all else to suit; needs clang" OFF)
option(REDLOCK_CCACHE "Use ccache if it is installed; only as the top-level project" OFF)

# redlock_only_on_linux(OPTION PART): turns the option off on other systems.
function(redlock_only_on_linux option part)
  if(${option} AND NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
    message(STATUS "Leaving out the ${part}: only Linux is supported")
    set(${option} OFF PARENT_SCOPE)
  endif()
endfunction()
redlock_only_on_linux(REDLOCK_TOOLS "tool")
redlock_only_on_linux(REDLOCK_TESTS "tests")
redlock_only_on_linux(REDLOCK_BENCH "benchmarks")

include(GNUInstallDirs)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan prevents unity builds
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
  if(REDLOCK_CCACHE)
    include(tools/ccache.cmake)
  endif()
endif()

add_library(redlock_flags INTERFACE)  # how our own code is compiled; never exported
target_compile_features(redlock_flags INTERFACE cxx_std_23)
target_compile_options(redlock_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wold-style-cast
  # g++ sees overlaps in std::string (12), and uninitialised members in std::variant and
  # std::optional (12 to 14), where there are none.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
# The library needs both, even in a program that does without them.
if(NOT PROJECT_IS_TOP_LEVEL OR CMAKE_CXX_FLAGS MATCHES "-fno-(exceptions|rtti)")
  target_compile_options(redlock_flags INTERFACE -fexceptions -frtti)
endif()
if(REDLOCK_SANITIZE)
  # By default UBSan prints a report and goes on, so the test would pass.
  target_compile_options(redlock_flags INTERFACE
    -fsanitize=${REDLOCK_SANITIZE} -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  target_link_options(redlock_flags INTERFACE -fsanitize=${REDLOCK_SANITIZE})
endif()

if(REDLOCK_FUZZ)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "REDLOCK_FUZZ needs clang++, not ${CMAKE_CXX_COMPILER}")
  endif()
  target_compile_options(redlock_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

include(lib/units.cmake)

# redlock_find_hiredis(): defines PkgConfig::hiredis, for the tests. The flags of 0.14 and 1.0 suit
# only <hiredis.h>, so <hiredis/hiredis.h> would be the system's header whichever library was chosen.
function(redlock_find_hiredis)
  pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis>=0.14.1)
  foreach(directory IN LISTS hiredis_INCLUDE_DIRS)
    if(directory MATCHES "^(.+)/hiredis/?$")
      set_property(TARGET PkgConfig::hiredis APPEND PROPERTY
        INTERFACE_INCLUDE_DIRECTORIES "${CMAKE_MATCH_1}")
    endif()
  endforeach()
endfunction()

add_subdirectory(lib)
if(REDLOCK_TOOLS)
  add_subdirectory(tools)
endif()
if(REDLOCK_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(REDLOCK_BENCH)
  add_subdirectory(bench)
endif()
