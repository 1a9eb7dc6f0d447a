# For programs that read from the network: a broken stack or a rewritten jump table ends the process at once. The size is
# that of the threads' stacks where the C library is musl, which gives them 128 KiB otherwise.
add_library(blitzdb_hardening INTERFACE)
target_compile_options(blitzdb_hardening INTERFACE -fstack-protector-strong)
target_compile_definitions(blitzdb_hardening INTERFACE $<$<CONFIG:Release,RelWithDebInfo>:_FORTIFY_SOURCE=2>)
target_link_options(blitzdb_hardening INTERFACE -Wl,-z,relro -Wl,-z,now -Wl,-z,stack-size=1048576)

# libsodium hashes the password, compares in constant time and wipes: a library with just that, kept by
# cryptographers, instead of code of our own.
find_package(PkgConfig REQUIRED)
pkg_check_modules(sodium QUIET IMPORTED_TARGET libsodium)
if(NOT sodium_FOUND)
    message(FATAL_ERROR "The server needs libsodium (libsodium-dev); -DBLITZDB_BUILD_SERVER=OFF builds the library alone")
endif()

# libmicrohttpd speaks HTTP on the port for metrics and health. Its headers are needed here, the library itself when the
# server runs, under the name that a linked program would ask for. Without it the server has no such port, and says so.
pkg_check_modules(microhttpd QUIET IMPORTED_TARGET libmicrohttpd)
if(microhttpd_FOUND)
    find_library(BLITZDB_MICROHTTPD microhttpd HINTS ${microhttpd_LIBRARY_DIRS} DOC "libmicrohttpd, for http-port")
    file(REAL_PATH "${BLITZDB_MICROHTTPD}" microhttpd_file)
    string(REGEX MATCH "libmicrohttpd\\.so\\.[0-9]+" microhttpd_name "${microhttpd_file}")
endif()
set(has_http FALSE)
if(microhttpd_name)
    set(has_http TRUE)
else()
    message(STATUS "BlitzDB: libmicrohttpd (libmicrohttpd-dev) not found, http-port of blitzdb-server is off")
endif()

# LuaJIT runs scripts, libmd has the SHA-1 that names them. Without them the server refuses scripts, and says why.
option(BLITZDB_SCRIPTS "Run scripts in blitzdb-server (needs LuaJIT and libmd)" ON)
pkg_check_modules(lua QUIET IMPORTED_TARGET GLOBAL luajit>=2.1 libmd)
set(BLITZDB_HAS_LUA FALSE CACHE INTERNAL "")
if(BLITZDB_SCRIPTS AND lua_FOUND)
    set(BLITZDB_HAS_LUA TRUE CACHE INTERNAL "")
elseif(BLITZDB_SCRIPTS)
    message(STATUS "BlitzDB: LuaJIT or libmd (libluajit-5.1-dev, libmd-dev) not found, scripts of blitzdb-server are off")
endif()

# GnuTLS encrypts; docs/tls.md says why this one. Without it server and tools refuse TLS, and say why.
option(BLITZDB_TLS "Speak TLS in blitzdb-server and its tools (needs GnuTLS)" ON)
pkg_check_modules(gnutls QUIET IMPORTED_TARGET GLOBAL gnutls>=3.7)
set(BLITZDB_HAS_TLS FALSE CACHE INTERNAL "")
if(BLITZDB_TLS AND gnutls_FOUND)
    set(BLITZDB_HAS_TLS TRUE CACHE INTERNAL "")
elseif(BLITZDB_TLS)
    message(STATUS "BlitzDB: GnuTLS (libgnutls28-dev) not found, TLS of blitzdb-server and its tools is off")
endif()

# libraft lets the members of a group agree; older ones than this let them diverge. From the archive only the algorithm is
# linked, so neither libraft nor its libuv is needed at run time. Without it the server refuses groups, and says why.
option(BLITZDB_WITH_GROUP "Let blitzdb-server be a member of a group (needs libraft)" ON)
pkg_check_modules(raft QUIET raft>=0.22.1)
set(BLITZDB_HAS_GROUP FALSE CACHE INTERNAL "")
if(BLITZDB_WITH_GROUP AND raft_FOUND)
    find_library(BLITZDB_RAFT NAMES libraft.a raft HINTS ${raft_LIBRARY_DIRS} REQUIRED DOC "libraft, for groups")
    set(BLITZDB_HAS_GROUP TRUE CACHE INTERNAL "")
elseif(BLITZDB_WITH_GROUP)
    message(STATUS "BlitzDB: libraft 0.22.1 or later (libraft-dev; for Debian 12 from bookworm-backports) not found, "
                   "groups of blitzdb-server are off")
endif()

# Everything but main.c is a library, so that tests reach the modules. It takes an open database, and like any
# customer of BlitzDB it knows the public headers only.
add_library(blitzdb_server_core STATIC)
# In layer order: a file needs only what is in its own folder or one that stands before it (see tests/style).
set(folders
    base
    rdb
    protocol
    search
    settings
    telemetry
    tls
    transport
    journal
    consensus
    group
    database
    push
    catalog
    cluster
    access
    engine
    session
    dispatch
    scripting
    commands
    connection
    console
    net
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
target_link_libraries(blitzdb-server PRIVATE blitzdb_server_core blitzdb_warnings blitzdb_hardening)
if(BLITZDB_HAS_GROUP)
    target_link_libraries(blitzdb-server PRIVATE blitzdb_group)
endif()
if(BLITZDB_INSTALL)
    add_dependencies(blitzdb-installed blitzdb-server)
    install(TARGETS blitzdb-server RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()

add_subdirectory(library)
add_subdirectory(tools)
if(BLITZDB_INSTALL)
    add_subdirectory(packaging)
endif()
