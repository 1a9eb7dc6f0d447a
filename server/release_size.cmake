# Most of an empty server's resident memory is its own program, so a release build keeps that program small.

set(rare "^(admin|process|commands/(cluster|sentinel))/")
# Only the code that runs commands is worth what -O3 adds.
set(fastest "^(protocol|session/dispatch|scripting|commands)/")
get_target_property(sources blitzdb_server_core SOURCES)
foreach(source IN LISTS sources)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE name)
    if(name MATCHES "${rare}")
        set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:-Os>)
    elseif(NOT name MATCHES "${fastest}")
        set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>)
    endif()
endforeach()

# Scripts call LuaJIT many times for each command. Without the procedure linkage table, each call saves a jump.
target_compile_options(blitzdb_server_core PRIVATE $<$<CONFIG:Release>:-fno-plt>)

# The system maps a program in pieces of 64 KiB. Features that a server may never use are therefore linked side by side,
# instead of between the files that every server runs.
set(optional "[.]dir[./]+(commands|scripting|sharding|backup|aggregate|check|collections|dump|expression|geo|history|json")
string(APPEND optional "|query|query_text|sort|streams|strings|text|vector)/")
foreach(library IN ITEMS blitzdb_server_core blitzdb_internal)
    target_link_libraries(blitzdb-server PRIVATE "$<$<CONFIG:Release>:$<FILTER:$<TARGET_OBJECTS:${library}>,INCLUDE,${optional}>>")
endforeach()

# The loader reads a relocation for each pointer in the tables of commands and settings. An old loader ignores packed
# relocations, so the check has to run a program.
include(CheckCSourceRuns)
include(CMakePushCheckState)
if(NOT CMAKE_CROSSCOMPILING)
    cmake_push_check_state(RESET)
    set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,--fatal-warnings -Wl,-z,pack-relative-relocs)
    check_c_source_runs("static int x, *volatile p = &x; int main(void) { return p != &x; }" BLITZDB_CAN_PACK_RELOCATIONS)
    cmake_pop_check_state()
endif()
target_link_options(blitzdb-server PRIVATE $<$<CONFIG:Release>:LINKER:--gc-sections>)
if(BLITZDB_CAN_PACK_RELOCATIONS)
    target_link_options(blitzdb-server PRIVATE "$<$<CONFIG:Release>:LINKER:-z,pack-relative-relocs>")
endif()
