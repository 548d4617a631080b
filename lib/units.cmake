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
# COLD code compiles in half the time with -Og, which replaces CMake's default for Release.
# REQUIRES: the target has its own libraries already.
function(redlock_add_unit target name)
  cmake_parse_arguments(ARG COLD "" "" ${ARGN})
  set(sources ${ARG_UNPARSED_ARGUMENTS})

  # With both sanitizers and optimisation, such a unit needs 2 GB.
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  get_directory_property(flags COMPILE_OPTIONS)
  string(APPEND flags " ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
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

  if(ARG_COLD)
    # A parent project can change the target until its own end.
    get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
    cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]]
      CALL redlock_optimise_less ${target} [[${unit}]] [[${libraries}]])")
  endif()
endfunction()

# redlock_optimise_less(TARGET UNIT OWN_LIBRARIES): sets -Og, unless the user or a parent project
# may have chosen a level. Any library that a parent adds could carry one. CMake does not show the
# flags of add_definitions().
function(redlock_optimise_less target unit own_libraries)
  get_property(directory TARGET ${target} PROPERTY SOURCE_DIR)
  get_directory_property(release_flags DIRECTORY ${directory} DEFINITION CMAKE_CXX_FLAGS_RELEASE)
  get_directory_property(global_flags DIRECTORY ${directory} DEFINITION CMAKE_CXX_FLAGS)
  get_directory_property(global_libraries DIRECTORY ${directory} LINK_LIBRARIES)
  get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
  get_property(flags TARGET ${target} PROPERTY COMPILE_FLAGS)
  get_property(shared_options TARGET redlock_flags PROPERTY INTERFACE_COMPILE_OPTIONS)
  get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
  if("${release_flags}" STREQUAL "-O3 -DNDEBUG"
      AND NOT " ${global_flags} ${options} ${flags} ${shared_options}" MATCHES "[ :;,]-O"
      AND NOT global_libraries AND "${libraries}" STREQUAL "${own_libraries}")
    set_property(SOURCE ${unit} TARGET_DIRECTORY ${target}
      PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:-Og>)
  endif()
endfunction()
