# Directories that earlier versions wrote; make_golden writes new ones (README.md).
add_executable(make_golden make_golden.c)
target_link_libraries(make_golden PRIVATE blitzdb_test_support blitzdb_warnings Threads::Threads)

# The directories that a released server wrote have scripts, so the server needs Lua to open them whole.
if(TARGET blitzdb-server AND BLITZDB_PYTHON AND BLITZDB_HAS_LUA AND NOT CMAKE_CROSSCOMPILING)
    set(check ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/server_directories.py)
    set(release $<TARGET_FILE:blitzdb-server> ${CMAKE_CURRENT_SOURCE_DIR}/0.1.1)
    blitzdb_add_script(integration 300 golden_server_0.1.1 ${check} server ${release})
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_script(integration 300 golden_group_0.1.1 ${check} group ${release})
    endif()
endif()
