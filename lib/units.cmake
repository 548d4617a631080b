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

# redlock_add_unit(TARGET NAME [COLD] SOURCE…): adds sources to the target, as one unit.
#
# COLD code compiles in half the time with -Og. That replaces only CMake's default for Release,
# never a level that the user or a parent project has chosen.
function(redlock_add_unit target name)
  cmake_parse_arguments(ARG COLD "" "" ${ARGN})
  set(sources ${ARG_UNPARSED_ARGUMENTS})
  if(DEFINED CMAKE_UNITY_BUILD)
    target_sources(${target} PRIVATE ${sources})
    return()
  endif()

  set(includes "")
  foreach(source IN LISTS sources)
    string(APPEND includes "#include \"${CMAKE_CURRENT_SOURCE_DIR}/${source}\"\n")
  endforeach()
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/Unity/${name}.cc)
  file(CONFIGURE OUTPUT ${unit} CONTENT "@includes@" @ONLY)
  target_sources(${target} PRIVATE ${unit})

  if(ARG_COLD AND CMAKE_CXX_FLAGS_RELEASE STREQUAL "-O3 -DNDEBUG"
      AND NOT CMAKE_CXX_FLAGS MATCHES "(^| )-O")
    # A parent project can still add options to the target.
    cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]]
      CALL redlock_optimise_less ${target} [[${unit}]])")
  endif()
endfunction()

# redlock_optimise_less(TARGET UNIT): sets -Og, unless the target or what it links has an -O option.
function(redlock_optimise_less target unit)
  get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
  get_property(flags TARGET ${target} PROPERTY COMPILE_FLAGS)
  if("${options} ${flags}" MATCHES "(^|[ :;,])-O")
    return()
  endif()
  set(conditions "$<CONFIG:Release>")
  get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
  foreach(library IN LISTS libraries)
    if(TARGET ${library})
      set(inherited "$<TARGET_PROPERTY:${library},INTERFACE_COMPILE_OPTIONS>")
      string(APPEND conditions ",$<NOT:$<BOOL:$<FILTER:${inherited},INCLUDE,^-O>>>")
    endif()
  endforeach()
  set_property(SOURCE ${unit} TARGET_DIRECTORY ${target}
    PROPERTY COMPILE_OPTIONS "$<$<AND:${conditions}>:-Og>")
endfunction()
