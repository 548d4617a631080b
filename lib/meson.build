# The library in its layers; docs/internals/architecture.md says who may include whom.
fs = import('fs')
hiredis = dependency('hiredis', version: '>=0.14.1')
# See CMakeLists.txt. The compiler finds the system's header by itself.
hiredis_headers = hiredis.get_variable(pkgconfig: 'includedir', default_value: '/usr/include')
if fs.name(hiredis_headers) == 'hiredis'
  hiredis_headers = fs.parent(hiredis_headers)
endif
if hiredis_headers != '/usr/include'
  hiredis = declare_dependency(dependencies: hiredis, compile_args: '-isystem' + hiredis_headers)
endif
libuv = dependency('libuv', version: '>=1.42')
openssl = dependency('openssl', version: '>=1.1.1', required: get_option('tls'))
threads = dependency('threads')

version_parts = meson.project_version().split('.')
minor_version = version_parts[0] + '.' + version_parts[1]  # of the binary interface

include = include_directories('../include')
internal = include_directories('.')

c_sources = []
core_sources = []
scripts = []
script_modules = []
testing_sources = []
units = {'api': [], 'client': [], 'protocol': [], 'cold': []}
separate_sources = openssl.found() ? [] : files('platform/uv/no_tls.cc')
foreach line : fs.read('sources.txt').split('\n')
  if line == '' or line.startswith('#')
    continue
  elif line.startswith('c/')
    c_sources += files(line)
  elif line.startswith('core/')
    core_sources += files(line)
  elif line.startswith('protocol/scripts/modules/')
    script_modules += files(line)
  elif line.startswith('protocol/scripts/')
    scripts += files(line)
  elif line.startswith('platform/uv/portable/')
    continue
  elif line.startswith('testing/')
    testing_sources += files(line)
  elif line.startswith('platform/uv/tls') and not openssl.found()
    continue
  elif line.contains(' ')
    words = line.split()
    assert(words[1] in units, 'lib/sources.txt names an unknown unit: ' + line)
    units += {words[1]: units[words[1]] + files(words[0])}
  else
    separate_sources += files(line)
  endif
endforeach

# No dependency, and no other layer beside it: the core cannot do I/O or read a clock.
redlock_core = static_library('redlock_core', core_sources,
  include_directories: [internal, include],
  implicit_include_directories: false,
  cpp_args: flags,
  gnu_symbol_visibility: 'inlineshidden',
  # One unit. Meson 1.0 cannot link it into a static library if its size is the number of files.
  override_options: ['unity=on', 'unity_size=@0@'.format(core_sources.length() + 1)],
  pic: true)

# The scripts, as C++ string literals.
script_texts = custom_target('script_texts',
  input: scripts,
  output: 'script_texts.cc',
  depend_files: script_modules + files('protocol/scripts/embed.sh'),
  command: ['sh', files('protocol/scripts/embed.sh'), '@OUTPUT@', '@INPUT@'])

redlock_c_objects = static_library('redlock_c_objects', c_sources,
  include_directories: [internal, include],
  implicit_include_directories: false,
  cpp_args: flags,
  gnu_symbol_visibility: 'inlineshidden',
  override_options: ['unity=on', 'unity_size=@0@'.format(c_sources.length() + 1)],
  build_by_default: false,
  pic: true)

unit_libraries = []
foreach name, sources : units
  unit_libraries += static_library('redlock_' + name, sources,
    include_directories: [internal, include],
    implicit_include_directories: false,
    dependencies: [hiredis, libuv, openssl, threads],
    cpp_args: flags,
    gnu_symbol_visibility: 'inlineshidden',
    override_options: ['unity=on', 'unity_size=@0@'.format(sources.length() + 1)],
    pic: true)
endforeach

is_static = get_option('default_library') == 'static'
redlock = library('redlock', separate_sources, script_texts,
  include_directories: [internal, include],
  implicit_include_directories: false,
  dependencies: [hiredis, libuv, openssl, threads],
  link_whole: [redlock_core] + unit_libraries + (is_static ? [redlock_c_objects] : []),
  link_args: '-Wl,-z,nodelete',  # see CMakeLists.txt
  cpp_args: flags,
  gnu_symbol_visibility: 'inlineshidden',
  override_options: ['unity=off'],
  pic: true,
  version: meson.project_version(),
  soversion: minor_version,
  # What a parent project installs must find its shared library; a static one is in it already.
  install: is_top_level or not is_static)

redlock_dep = declare_dependency(
  include_directories: include, link_with: redlock, dependencies: threads)
meson.override_dependency('redlock', redlock_dep)

# For the tool, which also uses what a shared library hides.
redlock_internals = declare_dependency(
  include_directories: [internal, include],
  link_with: static_library('redlock_internals',
    objects: redlock.extract_all_objects(recursive: true),
    link_whole: [redlock_core] + unit_libraries,
    build_by_default: false),
  dependencies: [hiredis, libuv, openssl, threads])

# The C API. Its shared library contains the static C++ library, or needs the shared one.
redlock_c = shared_library('redlock-c',
  link_whole: redlock_c_objects,
  link_with: redlock,
  link_args: ['-Wl,-z,nodelete', '-Wl,--version-script=' + meson.current_source_dir() / 'c/exports.map'],
  link_depends: 'c/exports.map',
  soversion: '1',
  install_rpath: is_static ? '' : '$ORIGIN',
  build_by_default: is_top_level,
  install: is_top_level or not is_static)
meson.override_dependency('redlock-c',
  declare_dependency(include_directories: include, link_with: redlock_c))

# What `meson install` puts in place beside the library; install.cmake is its twin.
if is_top_level
  install_subdir('../include/redlock', install_dir: get_option('includedir'))

  prefix = get_option('prefix')
  libdir = get_option('libdir')
  includedir = get_option('includedir')
  # From the files in libdir up to the prefix, so that the tree can be moved; directories may be
  # given absolute (distributions do), and then they stay so.
  up = ''
  if libdir.startswith('/')
    pc_prefix = prefix
    cmake_prefix = prefix
  else
    foreach _ : libdir.split('/')
      up += '/..'
    endforeach
    pc_prefix = '${pcfiledir}/..' + up
    cmake_prefix = '${CMAKE_CURRENT_LIST_DIR}/../..' + up
  endif
  # A static library is linked with what it needs by whoever links it.
  modules = ['hiredis>=0.14.1', 'libuv>=1.42']
  if openssl.found()
    modules += 'openssl>=1.1.1'
  endif
  needs = ''
  foreach module : modules
    needs += ';$<LINK_ONLY:redlock_dependency::@0@>'.format(module.split('>=')[0])
  endforeach
  package = configuration_data({
    'REDLOCK_VERSION': meson.project_version(),
    'REDLOCK_POINTER_SIZE': cpp.sizeof('void*'),
    'REDLOCK_STATIC': is_static ? 'TRUE' : 'FALSE',
    'REDLOCK_TYPE': is_static ? 'STATIC' : 'SHARED',
    'REDLOCK_FILE': is_static ? 'libredlock.a' : 'libredlock.so.' + meson.project_version(),
    'REDLOCK_SONAME': is_static ? '' : 'libredlock.so.' + minor_version,
    'REDLOCK_NEEDS': is_static ? needs : '',
    'REDLOCK_MODULES': ' '.join(modules),
    'REDLOCK_PC_REQUIRES': ', '.join(modules).replace('>=', ' >= '),
    'REDLOCK_PC_REQUIRES_FIELD': is_static ? 'Requires' : 'Requires.private',
    'REDLOCK_PC_PREFIX': pc_prefix,
    'REDLOCK_PC_LIBDIR': '${prefix}' / libdir,
    'REDLOCK_PC_INCLUDEDIR': '${prefix}' / includedir,
    'REDLOCK_CMAKE_PREFIX': cmake_prefix,
    'REDLOCK_CMAKE_LIBDIR': '${_redlock_prefix}' / libdir,
    'REDLOCK_CMAKE_INCLUDEDIR': '${_redlock_prefix}' / includedir,
  })
  configure_file(input: 'redlock.pc.in', output: 'redlock.pc', configuration: package,
    install_dir: libdir / 'pkgconfig')
  configure_file(input: 'c/redlock-c.pc.in', output: 'redlock-c.pc', configuration: package,
    install_dir: libdir / 'pkgconfig')
  install_data('c/redlockC.cmake', 'redlockDependencies.cmake',
    install_dir: libdir / 'cmake' / 'redlock')
  foreach name : ['redlockConfig.cmake', 'redlockConfigVersion.cmake', 'redlockTargets.cmake']
    configure_file(input: name + '.in', output: name, configuration: package,
      install_dir: libdir / 'cmake' / 'redlock')
  endforeach
endif

# See testing/CMakeLists.txt.
lua = dependency('lua5.1', 'lua-5.1', 'lua51', 'lua', version: ['>=5.1', '<5.2'],
  required: get_option('testing'))
if lua.found()
  lua_directory = lua.get_variable(pkgconfig: 'libdir', default_value: '')
  lua_archive = ''
  foreach name : ['liblua5.1.a', 'liblua-5.1.a', 'liblua51.a', 'liblua.a']
    # The last may be another version. No later one has this function.
    has_it = run_command('grep', '-qs', 'lua_cpcall', lua_directory / name, check: false)
    if has_it.returncode() == 0
      lua_archive = lua_directory / name
      break
    endif
  endforeach
  if lua_archive != ''
    subdir('testing')
  elif get_option('testing').enabled()
    error('redlock-testing needs Lua 5.1 as a static library, but there is none in', lua_directory)
  endif
endif
