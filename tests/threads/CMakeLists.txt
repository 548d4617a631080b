# redlock-threads, for the stage `threads`. Only the preset of that name gives the library its pause
# points. The other presets have the target for the linter.

get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()
find_package(PkgConfig REQUIRED)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.42)

add_executable(redlock-threads EXCLUDE_FROM_ALL
  asio_actor.cc c_actor.cc crowd_actor.cc findings.cc lease_actor.cc ledger.cc pauses.cc
  redlock_threads.cc scope_actors.cc trial.cc wire_checker.cc)
target_include_directories(redlock-threads PRIVATE ${PROJECT_SOURCE_DIR}/lib)
target_link_libraries(redlock-threads
  PRIVATE live_fixture redlock_test_flags asio_coroutines PkgConfig::libuv)
redlock_compile_together(redlock-threads)
set_source_files_properties(asio_actor.cc pauses.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_source_files_properties(pauses.cc PROPERTIES
  COMPILE_DEFINITIONS REDLOCK_WITHOUT_PAUSE_POINTS
  COMPILE_OPTIONS "-O2;-fno-sanitize=all;-fno-omit-frame-pointer")

file(STRINGS pauses.cc wrapped REGEX "^REDLOCK_WRAP")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS pauses.cc)
list(TRANSFORM wrapped REPLACE "^REDLOCK_WRAP\\(([^,]+),.*" "LINKER:--wrap=\\1")
# At fixed addresses, a seed picks the same sites in each run.
target_link_options(redlock-threads PRIVATE ${wrapped} LINKER:--wrap=send -no-pie)
