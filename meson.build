# The library and its command-line tool, built and installed as CMakeLists.txt builds and installs
# them: tools/check_builds compares the two. The tests are CMake's.
project('redlock', 'cpp',
  version: run_command('sed', '-n', 's/#define REDLOCK_VERSION "\\(.*\\)"/\\1/p',
    'include/redlock/version.h', check: true).stdout().strip(),
  license: 'MIT',
  meson_version: '>=1.0',
  default_options: ['warning_level=3', 'buildtype=release'])

if host_machine.system() != 'linux'
  error('Meson builds redlock only on Linux, and not on @0@. For macOS, use CMake.'.format(
    host_machine.system()))
endif

cpp = meson.get_compiler('cpp')
is_top_level = not meson.is_subproject()

# The library needs exceptions and RTTI, even in a program that does without them.
flags = ['-fexceptions', '-frtti', '-Wconversion', '-Wshadow', '-Wold-style-cast']
# A flag, since Meson 1.0 has no cpp_std for C++23, and a parent's -Dcpp_std must not apply.
flags += '-std=c++23'
if cpp.get_id() == 'gcc'
  # See CMakeLists.txt.
  flags += ['-Wno-restrict', '-Wno-maybe-uninitialized']
endif

subdir('lib')
subdir('tools')
