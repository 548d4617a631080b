# Unity builds. Most of a file's compile time goes to headers and templates that its neighbours use
# too, so the units are large. They must stay small enough for a compiler with 1.5 GB.
# A user who defines CMAKE_UNITY_BUILD gets CMake's own behaviour instead.

# redlock_compile_together(TARGET): compiles its sources in batches.
function(redlock_compile_together target)
  if(NOT DEFINED CMAKE_UNITY_BUILD)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 7)
  endif()
endfunction()

# redlock_compile_in_large_units(TARGET…): makes the batches larger. More file-local names can clash.
function(redlock_compile_in_large_units)
  set_target_properties(${ARGN} PROPERTIES UNITY_BUILD_BATCH_SIZE 16)
endfunction()

# redlock_add_unit(TARGET NAME SOURCE…): adds sources to the target, as one unit.
function(redlock_add_unit target name)
  set(sources ${ARGN})

  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  get_directory_property(options COMPILE_OPTIONS)
  set(flags "${options} ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")

  # With both sanitizers and optimisation, such a unit needs 2 GB.
  if(DEFINED CMAKE_UNITY_BUILD
      OR ((REDLOCK_SANITIZE OR flags MATCHES "-fsanitize=") AND flags MATCHES "-O[^0g]"))
    target_sources(${target} PRIVATE ${sources})
    redlock_compile_together(${target})
    return()
  endif()

  set(includes "")
  foreach(source IN LISTS sources)
    string(APPEND includes "// NOLINTNEXTLINE(bugprone-suspicious-include)\n"
      "#include \"${CMAKE_CURRENT_SOURCE_DIR}/${source}\"\n")
  endforeach()
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/Unity/${name}.cc)
  file(CONFIGURE OUTPUT ${unit} CONTENT "@includes@" @ONLY)
  target_sources(${target} PRIVATE ${unit})
endfunction()
