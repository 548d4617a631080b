# The command-line tool. Its target cannot be named as what it builds: that is the library.
tools = get_option('tools')
if not is_top_level
  tools = tools.disable_auto_if(true)
endif
cli11 = dependency('CLI11', required: tools)
fmt = dependency('fmt', required: tools)
json = dependency('nlohmann_json', required: tools)

if cli11.found() and fmt.found() and json.found()
  tool_sources = []
  foreach line : fs.read('sources.txt').split('\n')
    if line != '' and not line.startswith('#')
      tool_sources += files(line)
    endif
  endforeach
  executable('redlock', tool_sources,
    include_directories: 'redlock',
    dependencies: [redlock_internals, cli11, fmt, json],
    cpp_args: flags,
    install: is_top_level)
  if is_top_level
    install_man('redlock/redlock.1')
    install_data('redlock/completion/redlock.bash', rename: 'redlock',
      install_dir: get_option('datadir') / 'bash-completion/completions')
    install_data('redlock/completion/_redlock',
      install_dir: get_option('datadir') / 'zsh/site-functions')
  endif
endif
