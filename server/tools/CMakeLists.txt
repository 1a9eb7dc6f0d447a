# Programs beside the server, each in its folder, and common/, which several of them share. They know the library's
# public headers and server/base; who of them may know what of each other and of the server stands in TOOL_FOLDERS of
# tests/style/check_style.py: only blitzdb-cli needs the server, to open a directory in its own process and to replay an
# AOF.

# blitzdb_add_tool(<name> <main source> [library...]): builds a program and installs it.
function(blitzdb_add_tool name source)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE ${ARGN} blitzdb_warnings blitzdb_hardening)
    if(BLITZDB_INSTALL)
        add_dependencies(blitzdb-installed ${name})
        install(TARGETS ${name} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
    endif()
endfunction()

# For a program that needs nothing of BlitzDB but its version.
set(version_folder $<TARGET_PROPERTY:blitzdb_static,INTERFACE_INCLUDE_DIRECTORIES>)

add_subdirectory(common)
add_subdirectory(check)
add_subdirectory(benchmark)
add_subdirectory(crashtest)
add_subdirectory(transfer)
add_subdirectory(history)
add_subdirectory(cli)
add_subdirectory(top)
