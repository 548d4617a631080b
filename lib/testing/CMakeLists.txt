# redlock::testing: the platform in memory. It contains a private Lua. It is always static, since
# it depends on the internal layout of the libredlock that it was built with.

include(find_lua.cmake)
redlock_find_lua()

set(private_lua ${CMAKE_CURRENT_BINARY_DIR}/lua.o)
separate_arguments(compiler UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")  # as in CXX='ccache g++'
if(CMAKE_CXX_COMPILER_TARGET)
  list(APPEND compiler ${CMAKE_CXX_COMPILE_OPTIONS_TARGET}${CMAKE_CXX_COMPILER_TARGET})
endif()
if(APPLE)
  set(renamer --ld64)
  foreach(architecture IN LISTS CMAKE_OSX_ARCHITECTURES)
    list(APPEND compiler -arch ${architecture})
  endforeach()
  if(CMAKE_OSX_DEPLOYMENT_TARGET)
    list(APPEND compiler -mmacosx-version-min=${CMAKE_OSX_DEPLOYMENT_TARGET})
  endif()
else()
  set(renamer ${CMAKE_OBJCOPY})
endif()
add_custom_command(OUTPUT ${private_lua}
  COMMAND sh private_lua.sh ${lua_archive} ${private_lua} ${renamer} ${CMAKE_CXX_COMPILER} ${compiler}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${lua_archive} private_lua.h private_lua.sh VERBATIM)

# A target of their own, so that a cross build can compile them with only Lua's headers.
file(STRINGS ../sources.txt sources REGEX "^testing/")
list(TRANSFORM sources REPLACE "^testing/" "")
add_library(redlock_testing_objects OBJECT ${sources})
target_include_directories(redlock_testing_objects
  PRIVATE ${PROJECT_SOURCE_DIR}/lib ${PROJECT_SOURCE_DIR}/include)
target_include_directories(redlock_testing_objects SYSTEM PRIVATE ${lua_includes})
target_link_libraries(redlock_testing_objects
  PRIVATE redlock_flags redlock_dependency::hiredis Threads::Threads)
set_target_properties(redlock_testing_objects PROPERTIES
  CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON)
redlock_compile_together(redlock_testing_objects)
redlock_compile_in_large_units(redlock_testing_objects)

add_library(redlock_testing STATIC $<TARGET_OBJECTS:redlock_testing_objects> ${private_lua})
add_library(redlock::testing ALIAS redlock_testing)
target_link_libraries(redlock_testing
  PUBLIC redlock::redlock
  PRIVATE $<BUILD_INTERFACE:redlock_flags>)
