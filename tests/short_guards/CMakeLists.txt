# short_guards: a program that links it gets a ttl_limit() that tests can shorten. The linker takes
# an object file before any archive, so it never pulls the constant one out of libredlock.a.
add_library(short_guards_object OBJECT short_guards.cc)
target_link_libraries(short_guards_object PRIVATE redlock_flags)

add_library(short_guards INTERFACE)
target_sources(short_guards INTERFACE $<TARGET_OBJECTS:short_guards_object>)
target_link_libraries(short_guards INTERFACE redlock::redlock)
set(include_directories ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/lib)
target_include_directories(short_guards_object PRIVATE ${include_directories})
target_include_directories(short_guards INTERFACE ${include_directories})

# A shared library hides ttl_limit(), so no program can replace it there. These programs then
# contain the library's other objects, which take precedence over the shared library.
get_target_property(kind redlock TYPE)
if(kind STREQUAL "SHARED_LIBRARY")
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(library_needs REQUIRED IMPORTED_TARGET GLOBAL hiredis libuv openssl)
  target_sources(short_guards INTERFACE
    "$<FILTER:$<TARGET_OBJECTS:redlock>,EXCLUDE,/ttl_limit\\.cc\\.o$>"
    $<TARGET_OBJECTS:redlock_core>)
  target_link_libraries(short_guards INTERFACE PkgConfig::library_needs)
endif()

# Sanitizers add symbols of their own to every object.
if(NOT REDLOCK_SANITIZE AND CMAKE_NM)
  add_test(NAME no_guard_switch_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/no_switch_test.sh
    $<TARGET_FILE:redlock> $<TARGET_FILE:redlock_testing>)
  set_tests_properties(no_guard_switch_test PROPERTIES LABELS unit TIMEOUT 60)
  add_dependencies(unit redlock redlock_testing)
endif()
