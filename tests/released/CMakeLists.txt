# What was released works with this build: programs, and what the programs of the tree offer.
set(released ${CMAKE_CURRENT_SOURCE_DIR})
if(BLITZDB_CXX AND NOT CMAKE_CROSSCOMPILING)
    foreach(version IN ITEMS 0.1.0 0.1.1)
        foreach(way IN ITEMS binaries sources)
            blitzdb_add_script(
                package 300 released_${way}_${version} sh ${released}/run_programs.sh ${way} ${released}/${version}
                $<TARGET_FILE:blitzdb> ${CMAKE_C_COMPILER} ${BLITZDB_CXX} ${PROJECT_SOURCE_DIR}/include
                ${PROJECT_BINARY_DIR}/include)
        endforeach()
    endforeach()
endif()
if(TARGET blitzdb-top AND TARGET blitzdb-cli AND BLITZDB_PYTHON)
    set(interface ${BLITZDB_PYTHON} ${released}/check_interface.py ${PROJECT_BINARY_DIR}/bin)
    blitzdb_add_script(package 300 released_interface_0.1.0 ${interface} ${released}/0.1.0/interface.txt)
    if(BLITZDB_HAS_LUA AND BLITZDB_HAS_TLS AND BLITZDB_HAS_GROUP)
        blitzdb_add_script(package 300 released_interface_0.1.1 ${interface} ${released}/0.1.1/interface.txt)
    endif()
endif()
