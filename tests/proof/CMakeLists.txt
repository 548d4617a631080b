# For tie.py, which the stage `proof` runs. A shared library hides what this program calls.
get_target_property(kind redlock TYPE)
if(NOT kind STREQUAL "STATIC_LIBRARY")
  return()
endif()

add_executable(proof_tie EXCLUDE_FROM_ALL tie.cc)
target_include_directories(proof_tie PRIVATE ${PROJECT_SOURCE_DIR}/lib ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(proof_tie PRIVATE redlock::testing redlock_flags)
target_compile_options(proof_tie PRIVATE -O0)
