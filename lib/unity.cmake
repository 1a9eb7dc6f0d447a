# Supports CMAKE_UNITY_BUILD, which saves the time for reading the same headers again for each source. CMake's own
# batches would not compile, because sources use the same private names, so unity.py chooses the batches.

# A release build has options for each source. Meson would compile both the batches and their sources.
if(blitzdb_tunes_release OR DEFINED MESON_PRELOAD_FILE)
    message(STATUS "BlitzDB: CMAKE_UNITY_BUILD is ignored in a build with a Release configuration, and under Meson")
    return()
elseif(NOT Python3_Interpreter_FOUND OR Python3_VERSION VERSION_LESS 3.10)
    message(STATUS "BlitzDB: CMAKE_UNITY_BUILD is ignored, because it needs Python 3.10 or later")
    return()
endif()

# These are the large targets. blitzdb_consensus is left out, because libblitzdb-serve can link only a part of it.
set(targets "")
set(all_sources "")
foreach(target IN ITEMS blitzdb_internal blitzdb_server_core blitzdb_server_base blitzdb_raft_storage blitzdb_tools_common
                        blitzdb_transfer blitzdb_cli_core blitzdb-cli blitzdb_benchmark_core blitzdb_top_core)
    if(TARGET ${target})
        get_target_property(folder ${target} SOURCE_DIR)
        get_target_property(sources ${target} SOURCES)
        list(FILTER sources INCLUDE REGEX "[.]c$")
        list(TRANSFORM sources PREPEND ${folder}/ REGEX "^[^/]")
        list(APPEND targets ${target})
        list(APPEND all_sources ${sources})
    endif()
endforeach()
# Some programs replace these members of an archive with objects of their own.
list(FILTER all_sources EXCLUDE REGEX "/(group_absent|config_check|bzt_tls)[.]c$")

set(command ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/unity.py)
if(BLITZDB_BUILD_TESTS)
    list(APPEND command --tests ${PROJECT_SOURCE_DIR}/tests)
endif()
execute_process(COMMAND ${command} ${all_sources} OUTPUT_VARIABLE batches COMMAND_ERROR_IS_FATAL ANY)
# A change to a source may need other batches.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/unity.py ${all_sources})

# A batch is named after its first source, so that a change in one folder does not rename the batches of the others.
while(batches MATCHES "^(([^;\n]+)[^\n]*)\n(.*)")
    set(batch ${CMAKE_MATCH_1})
    set(batches "${CMAKE_MATCH_3}")
    file(RELATIVE_PATH first ${PROJECT_SOURCE_DIR} ${CMAKE_MATCH_2})
    string(MAKE_C_IDENTIFIER ${first} name)
    set_property(SOURCE ${batch} TARGET_DIRECTORY ${targets} PROPERTY UNITY_GROUP ${name})
endwhile()
set_target_properties(${targets} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)

# A local name may now shadow a private name of another source. Builds without the option still check each source.
if(stands_alone)
    target_compile_options(blitzdb_warnings INTERFACE -Wno-shadow)
endif()
