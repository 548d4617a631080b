# redlock-testing; see CMakeLists.txt.
private_lua = custom_target('private_lua',
  input: lua_archive,
  output: 'lua.o',
  depend_files: files('private_lua.h', 'private_lua.sh'),
  command: ['sh', files('private_lua.sh'), '@INPUT@', '@OUTPUT@', find_program('objcopy'),
    cpp.cmd_array()])

redlock_testing = static_library('redlock-testing', testing_sources, private_lua,
  include_directories: internal,
  implicit_include_directories: false,
  dependencies: [redlock_dep.partial_dependency(includes: true),
    hiredis.partial_dependency(compile_args: true, includes: true),
    lua.partial_dependency(compile_args: true, includes: true), threads],
  cpp_args: flags,
  override_options: ['unity=on', 'unity_size=@0@'.format(testing_sources.length() + 1)],
  pic: true,
  install: is_top_level)

redlock_testing_dep = declare_dependency(link_with: redlock_testing, dependencies: redlock_dep)
meson.override_dependency('redlock-testing', redlock_testing_dep)

if is_top_level
  configure_file(input: 'redlock-testing.pc.in', output: 'redlock-testing.pc',
    configuration: package, install_dir: libdir / 'pkgconfig')
  install_data('redlockTesting.cmake', install_dir: libdir / 'cmake' / 'redlock')
endif
