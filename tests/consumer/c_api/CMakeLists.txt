# A project without C++ that uses the installed C API.
cmake_minimum_required(VERSION 3.25...4.4)
project(c_api LANGUAGES C)
find_package(redlock CONFIG REQUIRED)
add_executable(leader ${EXAMPLES}/leader.c)
target_link_libraries(leader PRIVATE redlock::c)
