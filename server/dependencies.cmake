# Finds the libraries of the server and its tools. Only libsodium is required. A server that was built without one of
# the others refuses what needs it, and says why.
find_package(PkgConfig REQUIRED)

# blitzdb_find_modules(<prefix> <module>...) asks pkg-config anew in every configuration. CMake would otherwise
# remember a package that has been removed since.
macro(blitzdb_find_modules prefix)
    unset(${prefix}_FOUND CACHE)
    pkg_check_modules(${prefix} QUIET IMPORTED_TARGET GLOBAL ${ARGN})
endmacro()

# blitzdb_add_server_feature(<variable> <name> <purpose> ...) takes the arguments of blitzdb_add_feature(). It sets
# <variable> to whether the feature is built, and adds the name to the list that `blitzdb-server --version` prints.
function(blitzdb_add_server_feature variable name purpose)
    blitzdb_add_feature(${name} "${purpose}" ${ARGN})
    cmake_parse_arguments(PARSE_ARGV 3 feature "" "FOUND;PACKAGES;OPTION" "")
    if(feature_FOUND AND (NOT feature_OPTION OR "${${feature_OPTION}}"))
        set(${variable} TRUE CACHE INTERNAL "")
        set(server_features "${server_features} +${name}" PARENT_SCOPE)
    else()
        set(${variable} FALSE CACHE INTERNAL "")
        set(server_features "${server_features} -${name}" PARENT_SCOPE)
    endif()
endfunction()

# libsodium hashes passwords, compares in constant time and wipes secrets.
blitzdb_find_modules(sodium libsodium)
if(NOT sodium_FOUND)
    message(FATAL_ERROR "The server needs libsodium (libsodium-dev); -DBLITZDB_BUILD_SERVER=OFF builds the library alone")
endif()

# LuaJIT runs scripts, and libmd has the SHA-1 that names them. Debian has two LuaJITs, which exclude each other.
option(BLITZDB_SCRIPTS "Run scripts in blitzdb-server (needs LuaJIT and libmd)" ON)
blitzdb_find_modules(lua luajit>=2.1 libmd)
blitzdb_add_server_feature(
    BLITZDB_HAS_LUA scripts "Lua scripts and functions" FOUND "${lua_FOUND}" OPTION BLITZDB_SCRIPTS
    PACKAGES "libluajit-5.1-dev (or libluajit2-5.1-dev) and libmd-dev")

# GnuTLS encrypts, and OpenSSL's libcrypto signs handshakes; see docs/security.md. The server needs their headers here,
# and loads the libraries when it has a tls-port.
option(BLITZDB_TLS "Speak TLS in blitzdb-server and its tools (needs GnuTLS)" ON)
blitzdb_find_modules(gnutls gnutls>=3.7)
blitzdb_add_server_feature(
    BLITZDB_HAS_TLS tls "TLS in the server and the tools" FOUND "${gnutls_FOUND}" OPTION BLITZDB_TLS
    PACKAGES libgnutls28-dev)
if(BLITZDB_HAS_TLS)
    blitzdb_find_modules(libcrypto libcrypto>=3)
    blitzdb_add_server_feature(
        BLITZDB_HAS_LIBCRYPTO libcrypto "faster TLS handshakes, more kinds of encrypted keys"
        FOUND "${libcrypto_FOUND}" PACKAGES libssl-dev)
endif()

# libraft implements Raft; with versions before 0.22.1 the members can diverge. Only the algorithm is linked, from the
# archive, so neither libraft nor its libuv is needed at run time.
option(BLITZDB_WITH_GROUP "Let blitzdb-server be a member of a group (needs libraft)" ON)
blitzdb_find_modules(raft raft>=0.22.1)
blitzdb_add_server_feature(
    BLITZDB_HAS_GROUP groups "Raft groups and sharding" FOUND "${raft_FOUND}" OPTION BLITZDB_WITH_GROUP
    PACKAGES "libraft-dev 0.22.1 or later (for Debian 12 from bookworm-backports)")
if(BLITZDB_HAS_GROUP)
    find_library(BLITZDB_RAFT NAMES libraft.a raft HINTS ${raft_LIBRARY_DIRS} REQUIRED DOC "libraft, for groups")
endif()

# libmicrohttpd serves the HTTP port. The server loads it at run time, under the name that a linked program would use.
blitzdb_find_modules(microhttpd libmicrohttpd)
if(microhttpd_FOUND)
    find_library(BLITZDB_MICROHTTPD microhttpd HINTS ${microhttpd_LIBRARY_DIRS} DOC "libmicrohttpd, for http-port")
    file(REAL_PATH "${BLITZDB_MICROHTTPD}" microhttpd_file)
    string(REGEX MATCH "libmicrohttpd\\.so\\.[0-9]+" microhttpd_name "${microhttpd_file}")
else()
    unset(BLITZDB_MICROHTTPD CACHE)
endif()
blitzdb_add_server_feature(
    has_http http "metrics, health checks and the console" FOUND "${microhttpd_name}" PACKAGES libmicrohttpd-dev)

blitzdb_find_modules(xxhash libxxhash>=0.8)
blitzdb_add_server_feature(
    BLITZDB_HAS_XXHASH digest "DIGEST, IFDEQ and IFDNE" FOUND "${xxhash_FOUND}" PACKAGES libxxhash-dev)

# libstemmer stems the words of text indexes, and is loaded at run time too. It has no pkg-config file.
include(CheckIncludeFile)
unset(has_stemmer_header CACHE)
check_include_file(libstemmer.h has_stemmer_header)
find_library(stemmer_library stemmer NO_CACHE)
if(has_stemmer_header AND stemmer_library)
    file(REAL_PATH "${stemmer_library}" stemmer_file)
    string(REGEX MATCH "libstemmer\\.so\\.[0-9]+[a-z]*" stemmer_name "${stemmer_file}")
endif()
option(BLITZDB_STEMMING "Stem the words of text indexes in blitzdb-server (needs libstemmer)" ON)
blitzdb_add_server_feature(
    BLITZDB_HAS_STEMMER stemming "word stems in text search" FOUND "${stemmer_name}" OPTION BLITZDB_STEMMING
    PACKAGES libstemmer-dev)

blitzdb_find_modules(uring liburing>=2.2)
blitzdb_add_server_feature(
    BLITZDB_HAS_URING io_uring "one system call for many sockets" FOUND "${uring_FOUND}" PACKAGES liburing-dev)

blitzdb_find_modules(edit libedit)
blitzdb_add_feature(blitzdb-cli "the client, with dump, restore and import" FOUND "${edit_FOUND}" PACKAGES libedit-dev)

blitzdb_find_modules(ncursesw ncursesw)
blitzdb_add_feature(blitzdb-top "the live view of a server" FOUND "${ncursesw_FOUND}" PACKAGES libncurses-dev)
