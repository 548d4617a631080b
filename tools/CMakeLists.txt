# The command-line tool. Its target cannot be named as what it builds: that is the library.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

add_executable(redlock_tool
  redlock/acquire.cc
  redlock/bench.cc
  redlock/census.cc
  redlock/client_view.cc
  redlock/command_line.cc
  redlock/command_options.cc
  redlock/complaint.cc
  redlock/descendants.cc
  redlock/diagnosis.cc
  redlock/doctor.cc
  redlock/duration.cc
  redlock/each_node.cc
  redlock/exit_code.cc
  redlock/group_job.cc
  redlock/list.cc
  redlock/list_change.cc
  redlock/loopback.cc
  redlock/main.cc
  redlock/node_list.cc
  redlock/node_reports.cc
  redlock/nodes.cc
  redlock/program.cc
  redlock/release.cc
  redlock/run.cc
  redlock/sandbox.cc
  redlock/scratch_directory.cc
  redlock/server.cc
  redlock/signals.cc
  redlock/spawn.cc
  redlock/status.cc
  redlock/status_text.cc
  redlock/supervisor.cc
  redlock/table.cc
  redlock/terminal.cc
  redlock/text.cc
  redlock/token_text.cc
  redlock/tree_job.cc
  redlock/waiting.cc
  redlock/watchdog.cc
  redlock/watchdog_channel.cc
  redlock/watched_job.cc)
set_target_properties(redlock_tool PROPERTIES OUTPUT_NAME redlock)
redlock_compile_together(redlock_tool)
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
