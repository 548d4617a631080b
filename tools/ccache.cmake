# Compiles through ccache, set up so that a clone in another directory reuses the objects.
# A launcher that the user has chosen takes precedence.
find_program(REDLOCK_CCACHE_PROGRAM ccache)
if(NOT REDLOCK_CCACHE_PROGRAM OR CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()

# ccache makes the paths below CCACHE_BASEDIR relative, and needs the sloppiness for precompiled
# headers. Tests that run a compiler use this script too.
set(redlock_launcher ${PROJECT_BINARY_DIR}/with-ccache)
file(CONFIGURE OUTPUT ${redlock_launcher} @ONLY CONTENT [[
#!/bin/sh
export CCACHE_BASEDIR="@PROJECT_SOURCE_DIR@" CCACHE_SLOPPINESS=pch_defines,time_macros
# A precompiled header must be looked up by the contents of its files (depend mode), since the
# preprocessor's output omits changed macros. Its previous version must not count as an input.
previous=
for word; do
  case "$previous $word" in
    "-o "*.[gp]ch)
      export CCACHE_DEPEND=1
      rm -f "$word"
      ;;
  esac
  previous=$word
done
exec "@REDLOCK_CCACHE_PROGRAM@" "$@"
]])
file(CHMOD ${redlock_launcher} PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CMAKE_CXX_COMPILER_LAUNCHER ${redlock_launcher})

# Unity files include their sources by absolute paths, which would reach __FILE__ and the debug
# information.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")
