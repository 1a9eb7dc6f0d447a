# For programs that read from the network: a broken stack or a rewritten jump table ends the process at once. The size is
# that of the threads' stacks where the C library is musl, which gives them 128 KiB otherwise.
add_library(blitzdb_hardening INTERFACE)
target_compile_options(blitzdb_hardening INTERFACE -fstack-protector-strong)
target_compile_definitions(blitzdb_hardening INTERFACE $<$<CONFIG:Release,RelWithDebInfo>:_FORTIFY_SOURCE=2>)
target_link_options(blitzdb_hardening INTERFACE -Wl,-z,relro -Wl,-z,now -Wl,-z,stack-size=1048576)

include(dependencies.cmake)

# Everything but main.c is a library, so that tests reach the modules. It takes an open database, and like any
# customer of BlitzDB it knows the public headers only.
add_library(blitzdb_server_core STATIC)
# These are the layers, lowest first. A file uses only its own layer and lower ones, which tests/style checks.
set(folders
    base
    protocol/rdb
    protocol
    protocol/dump
    settings
    telemetry
    transport/tls
    transport
    jobs
    raft/storage
    raft/consensus
    raft/group
    pubsub
    catalog
    sharding
    acl
    cursors
    blocking/queues
    session/shared
    session
    blocking
    session/dispatch
    scripting
    backup
    commands
    net
    admin/console
    admin
    process)
foreach(folder IN LISTS folders)
    add_subdirectory(${folder})
endforeach()
target_include_directories(blitzdb_server_core PUBLIC .)
target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_HTTP=$<BOOL:${has_http}> BZS_HAS_LUA=$<BOOL:${BLITZDB_HAS_LUA}>)
target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_GROUP=$<BOOL:${BLITZDB_HAS_GROUP}>)
target_link_libraries(
    blitzdb_server_core
    PUBLIC blitzdb_server_base blitzdb::blitzdb_static Threads::Threads
    PRIVATE PkgConfig::sodium ${CMAKE_DL_LIBS} m blitzdb_warnings blitzdb_hardening)

add_executable(blitzdb-server main.c)
if(CMAKE_C_FLAGS MATCHES "-fprofile-use") # This is the last step of pgo_build.cmake.
    string(APPEND server_features " +pgo")
else()
    string(APPEND server_features " -pgo")
endif()
target_compile_definitions(blitzdb-server PRIVATE BZS_FEATURES="${server_features}")
target_link_libraries(blitzdb-server PRIVATE blitzdb_server_core blitzdb_warnings blitzdb_hardening)
if(BLITZDB_HAS_GROUP)
    target_link_libraries(blitzdb-server PRIVATE blitzdb_group)
endif()
if(blitzdb_tunes_release)
    include(release_size.cmake)
endif()
include(pgo.cmake)
if(BLITZDB_INSTALL)
    add_dependencies(blitzdb-installed blitzdb-server)
    install(TARGETS blitzdb-server RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()

add_subdirectory(process/library)
add_subdirectory(tools)
if(BLITZDB_INSTALL)
    add_subdirectory(packaging)
endif()
