# What `cmake --install` puts in place: library, headers, CMake package, pkg-config file. The tree
# can be moved afterwards: nothing in it names its own place. meson.build is its twin.
get_target_property(type redlock TYPE)
if(type STREQUAL STATIC_LIBRARY)
  set(REDLOCK_STATIC TRUE)
  set(REDLOCK_PC_REQUIRES_FIELD Requires)  # every link needs them, with or without --static
else()
  set(REDLOCK_STATIC FALSE)
  set(REDLOCK_PC_REQUIRES_FIELD Requires.private)
endif()
list(JOIN modules " " REDLOCK_MODULES)
list(JOIN modules ", " REDLOCK_PC_REQUIRES)
string(REPLACE ">=" " >= " REDLOCK_PC_REQUIRES "${REDLOCK_PC_REQUIRES}")
# A libuv that was built only as a static library, such as vcpkg's, has no module of the usual name.
if(libuv_header MATCHES "^(.+)/include/+uv/version\\.h$")
  file(GLOB libuv_modules "${CMAKE_MATCH_1}/lib*/pkgconfig/libuv*.pc"
    "${CMAKE_MATCH_1}/lib/${CMAKE_LIBRARY_ARCHITECTURE}/pkgconfig/libuv*.pc")
  if(libuv_modules MATCHES "/libuv-static\\.pc" AND NOT libuv_modules MATCHES "/libuv\\.pc")
    string(REPLACE libuv libuv-static REDLOCK_PC_REQUIRES "${REDLOCK_PC_REQUIRES}")
  endif()
endif()
set(REDLOCK_VERSION ${PROJECT_VERSION})
set(REDLOCK_POINTER_SIZE ${CMAKE_SIZEOF_VOID_P})

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/redlock)
install(TARGETS redlock EXPORT redlockTargets)
install(EXPORT redlockTargets NAMESPACE redlock:: DESTINATION ${package_dir})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/redlock TYPE INCLUDE FILES_MATCHING PATTERN "*.h")

install(FILES redlockDependencies.cmake DESTINATION ${package_dir})
foreach(name redlockConfig.cmake redlockConfigVersion.cmake)
  configure_file(${name}.in ${name} @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name} DESTINATION ${package_dir})
endforeach()

# Directories may be given absolute (distributions do); then they stay so.
set(REDLOCK_PC_LIBDIR "\${prefix}")
cmake_path(APPEND REDLOCK_PC_LIBDIR ${CMAKE_INSTALL_LIBDIR})
set(REDLOCK_PC_INCLUDEDIR "\${prefix}")
cmake_path(APPEND REDLOCK_PC_INCLUDEDIR ${CMAKE_INSTALL_INCLUDEDIR})
if(IS_ABSOLUTE "${CMAKE_INSTALL_LIBDIR}")
  set(REDLOCK_PC_PREFIX ${CMAKE_INSTALL_PREFIX})
else()
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX
    BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig OUTPUT_VARIABLE up)
  cmake_path(APPEND REDLOCK_PC_PREFIX "\${pcfiledir}" "${up}")
  string(REGEX REPLACE "/$" "" REDLOCK_PC_PREFIX "${REDLOCK_PC_PREFIX}")
endif()
configure_file(redlock.pc.in redlock.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/redlock.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

install(TARGETS redlock_c)
install(FILES c/redlockC.cmake DESTINATION ${package_dir})
configure_file(c/redlock-c.pc.in redlock-c.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/redlock-c.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

# Not in the export set: find_package(redlock) must work without this library.
if(TARGET redlock_testing)
  install(FILES $<TARGET_FILE:redlock_testing> TYPE LIB RENAME libredlock-testing.a)
  install(FILES testing/redlockTesting.cmake DESTINATION ${package_dir})
  configure_file(testing/redlock-testing.pc.in redlock-testing.pc @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/redlock-testing.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
