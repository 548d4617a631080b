# Which installed versions find_package(redlock VERSION) accepts. CMake and Meson install the
# version file from the same template.
cmake_minimum_required(VERSION 3.25...4.4)

function(expect found installed)  # followed by the arguments of find_package
  set(REDLOCK_VERSION ${installed})
  set(REDLOCK_POINTER_SIZE 8)
  set(dir ${CMAKE_CURRENT_BINARY_DIR}/packages/${installed})
  configure_file(${CMAKE_CURRENT_LIST_DIR}/../../lib/redlockConfigVersion.cmake.in
    ${dir}/redlockConfigVersion.cmake @ONLY)
  file(TOUCH ${dir}/redlockConfig.cmake)
  unset(redlock_DIR CACHE)
  find_package(redlock ${ARGN} QUIET CONFIG PATHS ${dir} NO_DEFAULT_PATH)
  if(NOT redlock_FOUND EQUAL found)
    message(SEND_ERROR "asked for ${ARGN}, installed ${installed}: found is ${redlock_FOUND}")
  endif()
endfunction()

foreach(installed 0.1.0 0.1.7 0.2.0 0.3.0 0.10.0 1.0.0 2.3.4)
  expect(1 ${installed} 0.1)
endforeach()
expect(1 0.12.0 0.11)
expect(0 0.9.0 0.10)
expect(0 0.10.0 0.1 EXACT)
expect(0 0.1.0 0.2)
expect(1 0.1.0 0.1.0 EXACT)
expect(0 0.2.0 0.1.0 EXACT)
expect(1 1.0.0 0.1...1.0)
expect(0 1.0.0 0.1...<1.0)
expect(0 0.1.0 0.2...1.0)
