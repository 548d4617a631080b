# The library in its layers; docs/internals/architecture.md says who may include whom.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis>=0.14.1)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv>=1.44)
set(openssl_FOUND FALSE)
if(REDLOCK_TLS STREQUAL "AUTO")
  pkg_check_modules(openssl IMPORTED_TARGET openssl>=1.1.1)
elseif(REDLOCK_TLS)
  pkg_check_modules(openssl REQUIRED IMPORTED_TARGET openssl>=1.1.1)
endif()
if(openssl_FOUND)
  set(tls platform/uv/tls.cc platform/uv/tls_files.cc platform/uv/tls_name.cc)
else()
  set(tls platform/uv/no_tls.cc)
  message(STATUS "No TLS: a rediss:// node will be refused")
endif()

# No dependency, and no other layer beside it: the core cannot do I/O or read a clock.
add_library(redlock_core OBJECT
  core/lock_operation.cc
  core/multi_lock_fsm.cc
  core/safety/guard.cc
  core/safety/held_lease.cc
  core/safety/key_tracker.cc
  core/safety/lease_config.cc
  core/safety/lock_fsm.cc
  core/safety/node_table.cc
  core/safety/outcome.cc
  core/safety/pending_release.cc
  core/safety/quorum_round.cc
  core/safety/release_tracker.cc
  core/waiting/acquire_scheduler.cc
  core/waiting/backoff.cc
  core/waiting/handover.cc
  core/waiting/lead.cc
  core/waiting/local_queue.cc
  core/waiting/local_queues.cc
  core/waiting/slots.cc
  core/waiting/tie_break.cc
  core/waiting/waiter_fsm.cc)
target_include_directories(redlock_core PUBLIC
  ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
target_compile_features(redlock_core PUBLIC cxx_std_20)
target_link_libraries(redlock_core PRIVATE $<BUILD_INTERFACE:redlock_flags>)

# The scripts, as C++ string literals.
set(scripts acquire renew release join leave probe acquire_fenced renew_fenced
  acquire_entry renew_entry release_entry record_promotion acquire_batch renew_batch release_batch
  probe_shards)
set(script_parts admission batch clock counter hash index_format queue release_hash
  release_string request take_hash take_string wake_hash)
list(TRANSFORM script_parts REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/protocol/scripts/modules/\\1.lua")
list(TRANSFORM scripts REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/protocol/scripts/\\1.lua" OUTPUT_VARIABLE script_files)
set(script_texts ${CMAKE_CURRENT_BINARY_DIR}/script_texts.cc)
add_custom_command(OUTPUT ${script_texts}
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/protocol/scripts/embed.sh ${script_texts} ${script_files}
  DEPENDS ${script_files} ${script_parts} protocol/scripts/embed.sh VERBATIM)

add_library(redlock
  api/compat.cc
  api/config/endpoint.cc
  api/config/parse_nodes.cc
  api/config/password_file.cc
  api/config/ttl_limit.cc
  api/config/uri.cc
  api/config/uri_parameters.cc
  api/config/validate.cc
  api/contract.cc
  api/election.cc
  api/lease/lease.cc
  api/lease/lease_record.cc
  api/lease/lease_state.cc
  api/lock_manager.cc
  api/messages/error_codes.cc
  api/messages/event.cc
  api/messages/failure.cc
  api/messages/printable.cc
  api/messages/status.cc
  api/metrics.cc
  api/mutex.cc
  api/node_connection.cc
  api/runtime/lease_validity.cc
  api/runtime/runtime.cc
  api/runtime/stop_signal.cc
  api/runtime/uv_runtime.cc
  api/runtime/virtual_runtime.cc
  api/runtime/worker.cc
  api/shared_mutex.cc
  api/version.cc
  client/driver.cc
  client/locks/command_encoder.cc
  client/locks/inspection.cc
  client/locks/lock_session.cc
  client/locks/multi_lock_session.cc
  client/locks/reentrant_session.cc
  client/locks/session_table.cc
  client/locks/vote_report.cc
  client/locks/watchers.cc
  client/node_changes.cc
  client/nodes/call_writer.cc
  client/nodes/command_pipeline.cc
  client/nodes/connection.cc
  client/nodes/node_pool.cc
  client/nodes/node_session.cc
  client/status_cache.cc
  client/timer_queue.cc
  client/waiting/key_table.cc
  client/waiting/waiter_link.cc
  client/waiting/wakeup_subscriber.cc
  platform/uv/alarm.cc
  platform/uv/blocking_stream.cc
  platform/uv/clock.cc
  platform/uv/inbox.cc
  platform/uv/input_file.cc
  platform/uv/loop.cc
  platform/uv/resolver.cc
  platform/uv/shared_loop.cc
  platform/uv/socket.cc
  platform/uv/socket_stream.cc
  protocol/batch.cc
  protocol/copying_reader.cc
  protocol/errors.cc
  protocol/handshake.cc
  protocol/holders.cc
  protocol/identity.cc
  protocol/reader.cc
  protocol/replies.cc
  protocol/scripts.cc
  protocol/shard_probe.cc
  protocol/token.cc
  protocol/wire.cc
  util/typed_text.cc
  ${tls}
  ${script_texts}
  $<TARGET_OBJECTS:redlock_core>)
add_library(redlock::redlock ALIAS redlock)
target_compile_features(redlock PUBLIC cxx_std_20)
target_include_directories(redlock
  PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(redlock
  PUBLIC Threads::Threads
  PRIVATE PkgConfig::hiredis PkgConfig::libuv $<BUILD_INTERFACE:redlock_flags>)
if(openssl_FOUND)
  target_link_libraries(redlock PRIVATE PkgConfig::openssl)
endif()
set_target_properties(redlock redlock_core PROPERTIES
  CXX_EXTENSIONS OFF
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
set_target_properties(redlock PROPERTIES
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})

# A header that exports metrics, and what it needs, if that is there.
pkg_search_module(prometheus_cpp QUIET IMPORTED_TARGET GLOBAL
  prometheus-cpp-pull prometheus-cpp-core)
if(prometheus_cpp_FOUND)
  add_library(redlock_prometheus INTERFACE)
  add_library(redlock::prometheus ALIAS redlock_prometheus)
  target_link_libraries(redlock_prometheus INTERFACE redlock::redlock PkgConfig::prometheus_cpp)
endif()

# An object of its own in every kind of build: tests/short_guards replaces it.
set_source_files_properties(api/config/ttl_limit.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# The standard headers that most files include, compiled once.
if(PROJECT_IS_TOP_LEVEL)
  foreach(part redlock_core redlock)
    target_precompile_headers(${part} PRIVATE
      <algorithm> <chrono> <functional> <memory> <optional> <string> <string_view> <utility> <vector>)
  endforeach()
  redlock_compile_together(redlock)
  # All but some that tests look at, or replace, one by one: clocks_test.sh, and tests/mutants.
  set_source_files_properties(${tls} ${script_texts}
    api/runtime/runtime.cc platform/uv/clock.cc platform/uv/loop.cc
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

# Every reply passes through most classes of the core, so the compiler should see them together. The
# simulator replaces the scheduler.
set_target_properties(redlock_core PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 12)
set_source_files_properties(core/waiting/acquire_scheduler.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(REDLOCK_TESTING OR REDLOCK_TESTS)
  add_subdirectory(testing)
endif()

if(REDLOCK_INSTALL)
  include(install.cmake)
endif()
