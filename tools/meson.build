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
    'redlock/acquire.cc',
    'redlock/bench.cc',
    'redlock/census.cc',
    'redlock/client_view.cc',
    'redlock/command_line.cc',
    'redlock/command_options.cc',
    'redlock/complaint.cc',
    'redlock/descendants.cc',
    'redlock/diagnosis.cc',
    'redlock/doctor.cc',
    'redlock/duration.cc',
    'redlock/each_node.cc',
    'redlock/exit_code.cc',
    'redlock/group_job.cc',
    'redlock/list.cc',
    'redlock/list_change.cc',
    'redlock/loopback.cc',
    'redlock/main.cc',
    'redlock/node_list.cc',
    'redlock/node_reports.cc',
    'redlock/nodes.cc',
    'redlock/program.cc',
    'redlock/release.cc',
    'redlock/run.cc',
    'redlock/sandbox.cc',
    'redlock/scratch_directory.cc',
    'redlock/server.cc',
    'redlock/signals.cc',
    'redlock/spawn.cc',
    'redlock/status.cc',
    'redlock/status_text.cc',
    'redlock/supervisor.cc',
    'redlock/table.cc',
    'redlock/terminal.cc',
    'redlock/text.cc',
    'redlock/token_text.cc',
    'redlock/tree_job.cc',
    'redlock/waiting.cc',
    'redlock/watchdog.cc',
    'redlock/watchdog_channel.cc',
    'redlock/watched_job.cc',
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
