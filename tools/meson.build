# The command-line tool. Its target cannot be named as what it builds: that is the library.
tools = get_option('tools')
if not is_top_level
  tools = tools.disable_auto_if(true)
endif
cli11 = dependency('CLI11', required: tools)
fmt = dependency('fmt', required: tools)
json = dependency('nlohmann_json', required: tools)

# It finds a shared library that is installed with it, wherever both are moved.
to_library = get_option('libdir')
if is_static
  to_library = ''
elif not to_library.startswith('/') and not get_option('bindir').startswith('/')
  up = '$ORIGIN'
  foreach _ : get_option('bindir').split('/')
    up += '/..'
  endforeach
  to_library = up / to_library
else
  to_library = get_option('prefix') / to_library
endif

if cli11.found() and fmt.found() and json.found()
  executable('redlock',
    'redlock/arguments/command_line.cc',
    'redlock/arguments/command_options.cc',
    'redlock/arguments/duration.cc',
    'redlock/arguments/help_text.cc',
    'redlock/arguments/node_list.cc',
    'redlock/arguments/parser.cc',
    'redlock/commands/acquire.cc',
    'redlock/commands/bench.cc',
    'redlock/commands/doctor.cc',
    'redlock/commands/list.cc',
    'redlock/commands/nodes.cc',
    'redlock/commands/once_per.cc',
    'redlock/commands/release.cc',
    'redlock/commands/run.cc',
    'redlock/commands/sandbox.cc',
    'redlock/commands/status.cc',
    'redlock/commands/top.cc',
    'redlock/commands/waiting.cc',
    'redlock/diagnostics/long_locks.cc',
    'redlock/diagnostics/server_probes.cc',
    'redlock/diagnostics/lock_scan.cc',
    'redlock/diagnostics/atomic_migration.cc',
    'redlock/diagnostics/change_report.cc',
    'redlock/diagnostics/client_view.cc',
    'redlock/diagnostics/deployment_diagnosis.cc',
    'redlock/diagnostics/diagnosis.cc',
    'redlock/diagnostics/each_node.cc',
    'redlock/diagnostics/list_change.cc',
    'redlock/diagnostics/node_reports.cc',
    'redlock/diagnostics/remedies.cc',
    'redlock/diagnostics/replicas.cc',
    'redlock/diagnostics/running_clients.cc',
    'redlock/diagnostics/sharding.cc',
    'redlock/diagnostics/shared_names.cc',
    'redlock/diagnostics/topology_poll.cc',
    'redlock/diagnostics/vote_map.cc',
    'redlock/diagnostics/witness_memory.cc',
    'redlock/exit_code.cc',
    'redlock/main.cc',
    'redlock/output/error_text.cc',
    'redlock/output/json.cc',
    'redlock/output/lock_table.cc',
    'redlock/output/message_queue.cc',
    'redlock/output/status_text.cc',
    'redlock/output/streams.cc',
    'redlock/output/table.cc',
    'redlock/output/text.cc',
    'redlock/output/token_text.cc',
    'redlock/output/waiter_text.cc',
    'redlock/process/ancestor_locks.cc',
    'redlock/process/descendants.cc',
    'redlock/process/descriptor.cc',
    'redlock/process/group_job.cc',
    'redlock/process/key_reader.cc',
    'redlock/process/program.cc',
    'redlock/process/signal_copies.cc',
    'redlock/process/signals.cc',
    'redlock/process/spawn.cc',
    'redlock/process/supervisor.cc',
    'redlock/process/terminal.cc',
    'redlock/process/terminal_listener.cc',
    'redlock/process/tree_job.cc',
    'redlock/process/watchdog.cc',
    'redlock/process/watchdog_channel.cc',
    'redlock/process/watched_job.cc',
    'redlock/sandbox/cluster_shards.cc',
    'redlock/sandbox/loopback.cc',
    'redlock/sandbox/old_markers.cc',
    'redlock/sandbox/scratch_directory.cc',
    'redlock/sandbox/sentinel_groups.cc',
    'redlock/sandbox/server.cc',
    'redlock/sandbox/server_set.cc',
    include_directories: 'redlock',
    dependencies: [redlock_dep, cli11, fmt, json],
    cpp_args: flags,
    install_rpath: to_library,
    install: is_top_level)
  if is_top_level
    install_man('redlock/redlock.1')
    install_data('redlock/completion/redlock.bash', rename: 'redlock',
      install_dir: get_option('datadir') / 'bash-completion/completions')
    install_data('redlock/completion/_redlock',
      install_dir: get_option('datadir') / 'zsh/site-functions')
  endif
endif
