# The command-line tool. Its target cannot be named as what it builds: that is the library.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

add_executable(redlock_tool
  redlock/arguments/command_line.cc
  redlock/arguments/command_options.cc
  redlock/arguments/duration.cc
  redlock/arguments/help_text.cc
  redlock/arguments/node_list.cc
  redlock/arguments/parser.cc
  redlock/commands/acquire.cc
  redlock/commands/bench.cc
  redlock/commands/doctor.cc
  redlock/commands/list.cc
  redlock/commands/nodes.cc
  redlock/commands/once_per.cc
  redlock/commands/release.cc
  redlock/commands/run.cc
  redlock/commands/sandbox.cc
  redlock/commands/status.cc
  redlock/commands/top.cc
  redlock/commands/waiting.cc
  redlock/diagnostics/long_locks.cc
  redlock/diagnostics/server_probes.cc
  redlock/diagnostics/lock_scan.cc
  redlock/diagnostics/atomic_migration.cc
  redlock/diagnostics/change_report.cc
  redlock/diagnostics/client_view.cc
  redlock/diagnostics/deployment_diagnosis.cc
  redlock/diagnostics/diagnosis.cc
  redlock/diagnostics/each_node.cc
  redlock/diagnostics/list_change.cc
  redlock/diagnostics/node_reports.cc
  redlock/diagnostics/remedies.cc
  redlock/diagnostics/replicas.cc
  redlock/diagnostics/running_clients.cc
  redlock/diagnostics/sharding.cc
  redlock/diagnostics/shared_names.cc
  redlock/diagnostics/topology_poll.cc
  redlock/diagnostics/vote_map.cc
  redlock/diagnostics/witness_memory.cc
  redlock/exit_code.cc
  redlock/main.cc
  redlock/output/error_text.cc
  redlock/output/json.cc
  redlock/output/lock_table.cc
  redlock/output/message_queue.cc
  redlock/output/status_text.cc
  redlock/output/streams.cc
  redlock/output/table.cc
  redlock/output/text.cc
  redlock/output/token_text.cc
  redlock/output/waiter_text.cc
  redlock/process/ancestor_locks.cc
  redlock/process/descendants.cc
  redlock/process/descriptor.cc
  redlock/process/group_job.cc
  redlock/process/key_reader.cc
  redlock/process/program.cc
  redlock/process/signal_copies.cc
  redlock/process/signals.cc
  redlock/process/spawn.cc
  redlock/process/supervisor.cc
  redlock/process/terminal.cc
  redlock/process/terminal_listener.cc
  redlock/process/tree_job.cc
  redlock/process/watchdog.cc
  redlock/process/watchdog_channel.cc
  redlock/process/watched_job.cc
  redlock/sandbox/cluster_shards.cc
  redlock/sandbox/loopback.cc
  redlock/sandbox/old_markers.cc
  redlock/sandbox/scratch_directory.cc
  redlock/sandbox/sentinel_groups.cc
  redlock/sandbox/server.cc
  redlock/sandbox/server_set.cc)
target_include_directories(redlock_tool PRIVATE redlock)
set_target_properties(redlock_tool PROPERTIES OUTPUT_NAME redlock)
redlock_compile_together(redlock_tool)
redlock_compile_in_large_units(redlock_tool)
# These include CLI11 and the JSON library. On their own, they are rarely compiled again.
set_source_files_properties(redlock/arguments/parser.cc redlock/output/json.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# It waits for people and for the network, and what it uses takes long to optimise.
target_compile_options(redlock_tool PRIVATE $<$<CONFIG:Release>:-O1>)
target_link_libraries(redlock_tool PRIVATE
  redlock::redlock redlock_flags CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json)

if(REDLOCK_INSTALL)
  if(BUILD_SHARED_LIBS)
    # It finds the library that is installed with it, wherever both are moved.
    file(RELATIVE_PATH to_library ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
    set_target_properties(redlock_tool PROPERTIES INSTALL_RPATH "$ORIGIN/${to_library}")
  endif()
  install(TARGETS redlock_tool RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES redlock/redlock.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES redlock/completion/redlock.bash RENAME redlock
    DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES redlock/completion/_redlock
    DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
endif()
