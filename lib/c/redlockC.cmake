# The target redlock::c of find_package(redlock). Both builds install this file.
if(NOT TARGET redlock::c)
  add_library(redlock::c SHARED IMPORTED)
  get_target_property(_redlock_include redlock::redlock INTERFACE_INCLUDE_DIRECTORIES)
  if(APPLE)
    set(_redlock_c libredlock-c.1.dylib)
    # In a cross build, CMake may not know that the system has run paths, and rejects this name.
    if(CMAKE_SHARED_LIBRARY_RUNTIME_C_FLAG)
      set_target_properties(redlock::c PROPERTIES IMPORTED_SONAME @rpath/${_redlock_c})
    endif()
  else()
    set(_redlock_c libredlock-c.so.1)
    set_target_properties(redlock::c PROPERTIES IMPORTED_SONAME ${_redlock_c})
  endif()
  get_filename_component(_redlock_c "${CMAKE_CURRENT_LIST_DIR}/../../${_redlock_c}" ABSOLUTE)
  set_target_properties(redlock::c PROPERTIES
    IMPORTED_LOCATION "${_redlock_c}"
    INTERFACE_INCLUDE_DIRECTORIES "${_redlock_include}")
  unset(_redlock_include)
  unset(_redlock_c)
endif()
