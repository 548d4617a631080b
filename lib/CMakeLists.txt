# The library in its layers; docs/internals/architecture.md says who may include whom.
include(redlockDependencies.cmake)
find_package(Threads REQUIRED)

# The libraries to link, as targets and as NAME>=VERSION for the installed files.
set(dependencies "")
set(modules "")
macro(redlock_use name minimum is_required)
  redlock_find_dependency(${name} ${minimum})
  if(NOT redlock_problem)
    list(APPEND dependencies redlock_dependency::${name})
    list(APPEND modules ${name}>=${minimum})
  elseif(${is_required})
    message(FATAL_ERROR "${redlock_problem}")
  endif()
endmacro()

redlock_use(hiredis 0.14.1 TRUE)
# Many copies of hiredis give flags that suit only <hiredis.h>. Then <hiredis/hiredis.h> would be
# missing, or be the system's header whichever library was chosen.
if(redlock_header MATCHES "^(.+)/hiredis/+hiredis\\.h$")
  target_include_directories(redlock_dependency::hiredis INTERFACE "${CMAKE_MATCH_1}")
elseif(redlock_header)
  set(forwarding ${CMAKE_CURRENT_BINARY_DIR}/forwarding)
  file(CONFIGURE OUTPUT ${forwarding}/hiredis/hiredis.h CONTENT "#include \"${redlock_header}\"\n")
  target_include_directories(redlock_dependency::hiredis INTERFACE ${forwarding})
endif()
redlock_use(libuv 1.42 TRUE)
set(libuv_header "${redlock_header}")  # for install.cmake
if(REDLOCK_TLS STREQUAL "AUTO")
  redlock_use(openssl 1.1.1 FALSE)
elseif(REDLOCK_TLS)
  redlock_use(openssl 1.1.1 TRUE)
endif()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sources.txt)
file(STRINGS sources.txt core_sources REGEX "^core/")
file(STRINGS sources.txt c_sources REGEX "^c/")
file(STRINGS sources.txt scripts REGEX "^protocol/scripts/[^/]+$")
file(STRINGS sources.txt script_modules REGEX "^protocol/scripts/modules/")
file(STRINGS sources.txt entries REGEX "^[^#]")
list(FILTER entries EXCLUDE REGEX "^(c|core|protocol/scripts|testing)/")
if(REDLOCK_PORTABLE OR APPLE)
  list(FILTER entries EXCLUDE REGEX "^platform/uv/linux/")
else()
  list(FILTER entries EXCLUDE REGEX "^platform/uv/portable/")
endif()
if(NOT redlock_dependency::openssl IN_LIST dependencies)
  list(FILTER entries EXCLUDE REGEX "^platform/uv/tls")
  list(APPEND entries platform/uv/no_tls.cc)
  message(STATUS "No TLS: a rediss:// node will be refused")
endif()

# No dependency, and no other layer beside it: the core cannot do I/O or read a clock.
add_library(redlock_core OBJECT ${core_sources})
target_include_directories(redlock_core PUBLIC
  ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/include)
target_compile_features(redlock_core PUBLIC cxx_std_20)
target_link_libraries(redlock_core PRIVATE $<BUILD_INTERFACE:redlock_flags>)

# The scripts, as C++ string literals.
set(script_texts ${CMAKE_CURRENT_BINARY_DIR}/script_texts.cc)
add_custom_command(OUTPUT ${script_texts}
  COMMAND sh protocol/scripts/embed.sh ${script_texts} ${scripts}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${scripts} ${script_modules} protocol/scripts/embed.sh VERBATIM)

foreach(unit api client protocol cold)
  set(${unit}_sources ${entries})
  list(FILTER ${unit}_sources INCLUDE REGEX " ${unit}$")
  list(REMOVE_ITEM entries ${${unit}_sources})
  list(TRANSFORM ${unit}_sources REPLACE " .*" "")
endforeach()
if(entries MATCHES "[^;]*[ \t][^;]*")
  message(FATAL_ERROR "lib/sources.txt names an unknown unit: '${CMAKE_MATCH_0}'")
endif()
set_source_files_properties(${entries} ${script_texts} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(redlock ${entries} ${script_texts} $<TARGET_OBJECTS:redlock_core>)
add_library(redlock::redlock ALIAS redlock)
target_compile_features(redlock PUBLIC cxx_std_20)
target_include_directories(redlock
  PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(redlock
  PUBLIC Threads::Threads
  PRIVATE ${dependencies} $<BUILD_INTERFACE:redlock_flags>)
redlock_add_unit(redlock api ${api_sources})
redlock_add_unit(redlock client ${client_sources})
redlock_add_unit(redlock protocol ${protocol_sources})
redlock_add_unit(redlock cold ${cold_sources})
set_target_properties(redlock redlock_core PROPERTIES
  CXX_EXTENSIONS OFF
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
set_target_properties(redlock PROPERTIES
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
# A manager that dlclose() itself destroys is too late to keep the library loaded for its threads.
# macOS never unloads a library with thread-local variables, such as this one.
if(APPLE)
  set(c_exports LINKER:-exported_symbols_list,${CMAKE_CURRENT_SOURCE_DIR}/c/exports.txt)
  set(own_directory @loader_path)
else()
  set(stay_loaded LINKER:-z,nodelete)
  set(c_exports LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/c/exports.map)
  set(own_directory $ORIGIN)
endif()
target_link_options(redlock PRIVATE ${stay_loaded})

# For the tool and for tests, which also use what a shared library hides.
add_library(redlock_internals INTERFACE)
target_include_directories(redlock_internals INTERFACE . ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(redlock_internals INTERFACE ${dependencies} Threads::Threads)
if(BUILD_SHARED_LIBS)
  target_sources(redlock_internals INTERFACE
    $<TARGET_OBJECTS:redlock> $<TARGET_OBJECTS:redlock_core>)
else()
  target_link_libraries(redlock_internals INTERFACE redlock)
endif()

# The C API. Its shared library contains the static C++ library, or needs the shared one.
add_library(redlock_c_objects OBJECT ${c_sources})
target_include_directories(redlock_c_objects PRIVATE . ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(redlock_c_objects PRIVATE redlock_flags)
set_target_properties(redlock_c_objects PROPERTIES CXX_EXTENSIONS OFF UNITY_BUILD ON
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
if(NOT BUILD_SHARED_LIBS)
  target_sources(redlock PRIVATE $<TARGET_OBJECTS:redlock_c_objects>)
endif()
add_library(redlock_c SHARED $<TARGET_OBJECTS:redlock_c_objects>)
add_library(redlock::c ALIAS redlock_c)
target_include_directories(redlock_c INTERFACE ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(redlock_c PRIVATE redlock redlock_flags)
target_link_options(redlock_c PRIVATE ${stay_loaded} ${c_exports})
set_target_properties(redlock_c PROPERTIES OUTPUT_NAME redlock-c SOVERSION 1 LINKER_LANGUAGE CXX
  LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/c/exports.map;${CMAKE_CURRENT_SOURCE_DIR}/c/exports.txt")
if(BUILD_SHARED_LIBS)
  set_target_properties(redlock_c PROPERTIES INSTALL_RPATH ${own_directory})
endif()
if(NOT REDLOCK_INSTALL)
  set_target_properties(redlock_c redlock_c_objects PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# A header that exports metrics, and what it needs, if that is there.
redlock_find_prometheus(prometheus)
if(prometheus)
  add_library(redlock_prometheus INTERFACE)
  add_library(redlock::prometheus ALIAS redlock_prometheus)
  target_link_libraries(redlock_prometheus INTERFACE redlock::redlock ${prometheus})
endif()

# The standard headers that most files include, compiled once. That pays only with many units, and
# a parent project's compiler cache or clang-tidy may not cope with it.
if(PROJECT_IS_TOP_LEVEL AND DEFINED CMAKE_UNITY_BUILD)
  foreach(part redlock_core redlock)
    target_precompile_headers(${part} PRIVATE
      <algorithm> <chrono> <functional> <memory> <optional> <string> <string_view> <utility> <vector>)
  endforeach()
endif()

# Every reply passes through most classes of the core, so the compiler should see them together. The
# simulator replaces the scheduler.
set_target_properties(redlock_core PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
set_source_files_properties(core/waiting/acquire_scheduler.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(REDLOCK_TESTING OR REDLOCK_TESTS)
  add_subdirectory(testing)
endif()

if(REDLOCK_INSTALL)
  include(install.cmake)
endif()
