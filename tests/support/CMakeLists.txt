# Servers, proxies and child processes for the tests and the benchmarks.

find_package(PkgConfig REQUIRED)
redlock_find_hiredis()
pkg_check_modules(openssl REQUIRED IMPORTED_TARGET openssl>=3)

add_library(live_fixture STATIC
  actor.cc
  authority.cc
  candidates.cc
  cluster.cc
  fair_queue.cc
  fake_server.cc
  locations.cc
  markers.cc
  masters.cc
  member.cc
  process.cc
  proxy.cc
  proxy_run.cc
  redis_server.cc
  sentinel_group.cc
  sharding_proxy.cc
  sockets.cc
  stand_in.cc
  temp_dir.cc)
set_source_files_properties(locations.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
set_property(SOURCE locations.cc PROPERTY COMPILE_DEFINITIONS
  REDLOCK_IS_PORTABLE=$<BOOL:${REDLOCK_PORTABLE}>
  REDLOCK_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  REDLOCK_PROGRAM_DIR="$<TARGET_FILE_DIR:live_actor>")
target_link_libraries(live_fixture PUBLIC redlock::redlock PRIVATE PkgConfig::hiredis PkgConfig::openssl)
redlock_test_code(live_fixture)

foreach(program actor candidate)
  add_executable(live_${program} ${program}_main.cc)
  target_link_libraries(live_${program} PRIVATE live_fixture)
  redlock_test_code(live_${program})
endforeach()
