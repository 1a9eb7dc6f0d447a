# Small projects use the installed library in every supported way.
# Most of them compile the whole library, and the gate builds its other presets on the same processors meanwhile.
foreach(way IN ITEMS pkgconfig cmake subdirectory fetch meson single optimized cplusplus release)
    blitzdb_add_script(
        package 1800 ${way} sh ${CMAKE_CURRENT_SOURCE_DIR}/check_package.sh ${way}
        ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND} ${CMAKE_C_COMPILER} ${BLITZDB_CXX})
endforeach()
set_tests_properties(package/optimized PROPERTIES FIXTURES_SETUP single_object)
if(BLITZDB_BUILD_SERVER AND NOT CMAKE_CROSSCOMPILING)
    blitzdb_add_script(package 1800 musl sh ${CMAKE_CURRENT_SOURCE_DIR}/check_musl.sh ${PROJECT_SOURCE_DIR}
                       ${CMAKE_COMMAND})
endif()
# abidiff compares the debug information, which is specific to this processor architecture.
if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    foreach(way IN ITEMS check notices)
        blitzdb_add_script(
            package 900 abi_${way} sh ${CMAKE_CURRENT_SOURCE_DIR}/abi.sh ${way} ${PROJECT_BINARY_DIR})
    endforeach()
endif()
if(TARGET blitzdb-server AND NOT CMAKE_CROSSCOMPILING)
    blitzdb_add_script(debian 2400 packages sh ${PROJECT_SOURCE_DIR}/server/packaging/check_debian.sh)
endif()
if(TARGET blitzdb-server AND BLITZDB_HAS_GROUP AND NOT CMAKE_CROSSCOMPILING)
    blitzdb_add_script(package 60 container_files ${BLITZDB_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/container_files.py
                       $<TARGET_FILE:blitzdb-server>)
endif()
blitzdb_add_script(package 600 headers sh ${CMAKE_CURRENT_SOURCE_DIR}/check_headers.sh
                   ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND})
blitzdb_add_script(
    package 600 ffi ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_ffi.py $<TARGET_FILE:blitzdb>
    ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include)
if(TARGET blitzdb-server AND NOT CMAKE_CROSSCOMPILING)
    blitzdb_add_script(package 300 features sh ${CMAKE_CURRENT_SOURCE_DIR}/check_features.sh ${PROJECT_SOURCE_DIR}
                       ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND})
    blitzdb_add_script(package 300 pgo_build sh ${CMAKE_CURRENT_SOURCE_DIR}/check_pgo.sh ${PROJECT_SOURCE_DIR}
                       ${CMAKE_COMMAND})
    # A server that inherited this directory could not start.
    blitzdb_add_script(package 600 pgo_training env BLITZDB_DIR=/dev/null/data ${BLITZDB_PYTHON}
                       ${PROJECT_SOURCE_DIR}/tests/bench/pgo_training.py $<TARGET_FILE:blitzdb-server> --waves 1)
endif()
if(NOT CMAKE_CROSSCOMPILING)
    blitzdb_add_script(package 120 static_link sh ${CMAKE_CURRENT_SOURCE_DIR}/check_static_link.sh ${PROJECT_SOURCE_DIR}
                       ${PROJECT_BINARY_DIR} ${CMAKE_C_COMPILER} $<TARGET_FILE:blitzdb_static>)
endif()
