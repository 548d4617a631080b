# Writes down what find_package(redlock) gives: two installations that are alike say the same, but for
# where they are.
cmake_minimum_required(VERSION 3.25...4.4)
project(target LANGUAGES CXX)
find_package(redlock CONFIG REQUIRED)

set(text "version ${redlock_VERSION}\n")
foreach(property TYPE INTERFACE_COMPILE_FEATURES INTERFACE_INCLUDE_DIRECTORIES INTERFACE_LINK_LIBRARIES)
  get_target_property(value redlock::redlock ${property})
  # How CMake writes down a requirement that is there for nobody.
  string(REPLACE ";$<LINK_ONLY:>" "" value "${value}")
  string(APPEND text "${property} ${value}\n")
endforeach()
get_target_property(type redlock::redlock TYPE)
string(APPEND text "file $<TARGET_FILE:redlock::redlock>\n")
if(type STREQUAL SHARED_LIBRARY)
  string(APPEND text "soname $<TARGET_SONAME_FILE:redlock::redlock>\n")
endif()
string(REPLACE "$<LINK_ONLY" "<LINK_ONLY" text "${text}")
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/text CONTENT "${text}")
