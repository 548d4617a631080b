# Compiles through tools/with-ccache, if ccache is installed. A launcher that the user has chosen
# takes precedence.
find_program(REDLOCK_CCACHE_PROGRAM ccache NO_CMAKE_PATH NO_CMAKE_SYSTEM_PATH)
if(NOT REDLOCK_CCACHE_PROGRAM OR CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()

set(redlock_launcher ${PROJECT_SOURCE_DIR}/tools/with-ccache)  # tests that run a compiler use it too
set(CMAKE_CXX_COMPILER_LAUNCHER ${redlock_launcher})

# Unity files include their sources by absolute paths, which would reach __FILE__ and the debug
# information.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")
