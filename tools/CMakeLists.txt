# The command-line tool. Its target cannot be named as what it builds: that is the library.
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sources.txt)
file(STRINGS sources.txt sources REGEX "^[^#]")
add_executable(redlock_tool)
target_include_directories(redlock_tool PRIVATE redlock)
set_target_properties(redlock_tool PROPERTIES OUTPUT_NAME redlock)
target_link_libraries(redlock_tool PRIVATE
  redlock_internals redlock_flags CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json)

# Only this file includes CLI11. On its own, it is rarely compiled again.
set(parser redlock/arguments/parser.cc)
file(STRINGS sources.txt diagnostics REGEX "^redlock/diagnostics/")
file(STRINGS sources.txt sandbox REGEX "^redlock/(faults|sandbox)/")
list(REMOVE_ITEM sources ${diagnostics} ${sandbox} ${parser})
redlock_add_unit(redlock_tool commands ${sources})
redlock_add_unit(redlock_tool diagnostics ${diagnostics})
redlock_add_unit(redlock_tool sandbox ${sandbox})
redlock_add_unit(redlock_tool parser ${parser})

if(REDLOCK_INSTALL)
  install(TARGETS redlock_tool RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES redlock/redlock.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES redlock/completion/redlock.bash RENAME redlock
    DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES redlock/completion/_redlock
    DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
endif()
