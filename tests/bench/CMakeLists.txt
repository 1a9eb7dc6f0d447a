# The benchmarks: a project of its own, because it needs C++ and other people's databases, which nobody who
# builds, tests or packages BlitzDB should need. See run.sh.
cmake_minimum_required(VERSION 4.4)
project(blitzdb_bench LANGUAGES C CXX)

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Anything else measures something else" FORCE)
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# BlitzDB as a program that takes it in would build it, and its server.
set(BLITZDB_BUILD_SERVER ON CACHE BOOL "Build blitzdb-server" FORCE)
set(BLITZDB_PGO ON CACHE BOOL "Optimize blitzdb-server with a profile, as the preset release does")
set(BLITZDB_BOLT ON CACHE BOOL "Reorder the machine code of blitzdb-server, as the preset release does")
add_subdirectory(../.. blitzdb)
find_package(Threads REQUIRED)

# The stores in one process, and what the programs that measure them share.
add_library(bench_common STATIC
    store.cc
    store_blitzdb.cc
    store_floor.cc
    store_map.cc
    workload.cc
    measure.cc
    process.cc
    options.cc)
target_compile_features(bench_common PUBLIC cxx_std_23)
target_link_libraries(bench_common PUBLIC blitzdb::blitzdb Threads::Threads)

# The stores on the disk.
add_executable(bench_durable bench_durable.cc durable.cc durable_visit.cc durable_blitzdb.cc durable_file.cc)
target_link_libraries(bench_durable PRIVATE bench_common)

function(add_peer_to target name)
    target_sources(${target} PRIVATE ${ARGN})
    target_compile_definitions(${target} PRIVATE BENCH_WITH_${name})
    target_include_directories(${target} SYSTEM PRIVATE ${${name}_INCLUDE})
    target_link_libraries(${target} PRIVATE ${${name}_LIBRARY})
endfunction()

# A peer that is not installed is left out, and the programs say so: of those that hold stores in memory, and,
# with DURABLE, of the one that measures them on the disk.
function(add_peer name header library)
    cmake_parse_arguments(PARSE_ARGV 3 PEER "" "DURABLE" "MEMORY")
    find_path(${name}_INCLUDE ${header})
    if(library)
        find_library(${name}_LIBRARY ${library})
    else()
        set(${name}_LIBRARY "")
    endif()
    if(${name}_INCLUDE AND NOT ${name}_LIBRARY MATCHES "-NOTFOUND$")
        if(PEER_MEMORY)
            add_peer_to(bench_common ${name} ${PEER_MEMORY})
        endif()
        if(PEER_DURABLE)
            add_peer_to(bench_durable ${name} ${PEER_DURABLE})
        endif()
    endif()
endfunction()
add_peer(TKRZW tkrzw_dbm_tiny.h tkrzw MEMORY store_tkrzw.cc)
add_peer(LIBCUCKOO libcuckoo/cuckoohash_map.hh "" MEMORY store_libcuckoo.cc)
add_peer(LMDB lmdb.h lmdb MEMORY store_lmdb.cc DURABLE durable_lmdb.cc)
add_peer(ROCKSDB rocksdb/db.h rocksdb MEMORY store_rocksdb.cc DURABLE durable_rocksdb.cc)
add_peer(SQLITE sqlite3.h sqlite3 DURABLE durable_sqlite.cc)

add_executable(bench_store bench_store.cc settings.cc contest.cc report.cc)
target_link_libraries(bench_store PRIVATE bench_common)
add_executable(bench_memory bench_memory.cc)
target_link_libraries(bench_memory PRIVATE bench_common)

# Keys in order, indexes and vectors. Both peers are needed.
if(LMDB_INCLUDE AND LMDB_LIBRARY AND SQLITE_INCLUDE AND SQLITE_LIBRARY)
    add_executable(bench_queries bench_queries.cc queries.cc queries_indexes.cc queries_plain.cc queries_vectors.cc)
    target_link_libraries(bench_queries PRIVATE bench_common ${CMAKE_DL_LIBS})
    add_peer_to(bench_queries LMDB queries_order.cc)
    add_peer_to(bench_queries SQLITE queries_sqlite.cc)
endif()

# Ranked text search beside Xapian and SQLite's FTS5. text_data.py prepares its input.
add_peer(XAPIAN xapian.h xapian)
if(XAPIAN_INCLUDE AND XAPIAN_LIBRARY AND SQLITE_INCLUDE AND SQLITE_LIBRARY)
    add_executable(bench_text bench_text.cc text_blitzdb.cc)
    target_link_libraries(bench_text PRIVATE bench_common)
    add_peer_to(bench_text XAPIAN text_peers.cc)
    add_peer_to(bench_text SQLITE)
endif()

# JSON documents beside SQLite's JSONB. The library that it finds when it runs must be SQLite 3.45 or later.
if(SQLITE_INCLUDE AND SQLITE_LIBRARY)
    add_executable(bench_json bench_json.cc)
    target_link_libraries(bench_json PRIVATE bench_common)
    add_peer_to(bench_json SQLITE)
endif()

# Approximate vector search beside hnswlib, which chooses its instructions when it is compiled. vector_data.py
# prepares the input.
add_peer(HNSWLIB hnswlib/hnswlib.h "")
if(HNSWLIB_INCLUDE)
    add_executable(bench_vectors bench_vectors.cc)
    target_link_libraries(bench_vectors PRIVATE bench_common)
    target_compile_options(bench_vectors PRIVATE -march=native)
    add_peer_to(bench_vectors HNSWLIB)
endif()

# A responder without a database, which shows what the network alone costs.
add_executable(network_floor network_floor.c floor_server.c)
target_compile_features(network_floor PRIVATE c_std_23)
target_compile_definitions(network_floor PRIVATE _GNU_SOURCE)

# A responder with one queue, which is enough for Sidekiq.
add_executable(queue_floor queue_floor.c floor_server.c)
target_compile_features(queue_floor PRIVATE c_std_23)
target_compile_definitions(queue_floor PRIVATE _GNU_SOURCE)

# A responder that also parses commands, looks up their keys and runs their scripts.
find_package(PkgConfig REQUIRED)
pkg_check_modules(BENCH_LUA QUIET IMPORTED_TARGET luajit)
if(BENCH_LUA_FOUND)
    add_executable(work_floor work_floor.c floor_server.c)
    target_link_libraries(work_floor PRIVATE PkgConfig::BENCH_LUA)
    target_compile_features(work_floor PRIVATE c_std_23)
    target_compile_definitions(work_floor PRIVATE _GNU_SOURCE)
endif()

# The same responder on io_uring instead of epoll, where liburing is there.
find_library(BENCH_URING uring)
if(BENCH_URING)
    add_executable(uring_floor uring_floor.c)
    target_link_libraries(uring_floor PRIVATE ${BENCH_URING})
    target_compile_features(uring_floor PRIVATE c_std_23)
    target_compile_definitions(uring_floor PRIVATE _GNU_SOURCE)
endif()

# The hard moments of a database: growth, expiry, shrinking, floods of colliding keys. To find such keys it calls
# the hash inside.
add_executable(
    bench_events
    bench_events.c
    bench_events_tools.c
    bench_events_churn.c
    bench_events_collections.c
    bench_events_expire.c
    bench_events_flood.c
    bench_events_grow.c
    bench_events_threads.c
    bench_events_tiny.c
    bench_events_truth.c
    bench_events_writer.c)
target_compile_features(bench_events PRIVATE c_std_23)
target_include_directories(bench_events PRIVATE ../../lib)
target_link_libraries(bench_events PRIVATE blitzdb::blitzdb_static blitzdb_warnings Threads::Threads m)

# What eviction keeps and what it costs, beside an exact LRU. It charges the LRU as the library does, so it looks
# inside.
add_executable(bench_eviction bench_eviction.c)
target_compile_features(bench_eviction PRIVATE c_std_23)
target_include_directories(bench_eviction PRIVATE ../../lib ../support)
target_link_libraries(bench_eviction PRIVATE blitzdb::blitzdb_static blitzdb_warnings Threads::Threads m)

# The library's own door, beside which bench_doors.py measures those of the servers.
add_executable(bench_doors bench_doors.c)
target_compile_features(bench_doors PRIVATE c_std_23)
target_compile_definitions(bench_doors PRIVATE _GNU_SOURCE)
target_link_libraries(bench_doors PRIVATE blitzdb::blitzdb blitzdb_warnings)

# A SET with an expiry beside a plain one.
add_executable(bench_expiry bench_expiry.c)
target_compile_features(bench_expiry PRIVATE c_std_23)
target_compile_definitions(bench_expiry PRIVATE _GNU_SOURCE)
target_link_libraries(bench_expiry PRIVATE blitzdb::blitzdb blitzdb_warnings)

# Writes on two threads beside writes on one: SETs and batches, with and without the WAL.
add_executable(bench_scaling bench_scaling.c)
target_compile_features(bench_scaling PRIVATE c_std_23)
target_compile_definitions(bench_scaling PRIVATE _GNU_SOURCE)
target_link_libraries(bench_scaling PRIVATE blitzdb::blitzdb blitzdb_warnings Threads::Threads)

# The clients of bench_group.py.
add_executable(bench_writers bench_writers.c)
target_compile_features(bench_writers PRIVATE c_std_23)
target_compile_definitions(bench_writers PRIVATE _GNU_SOURCE)
target_link_libraries(bench_writers PRIVATE blitzdb_warnings)

# The two libraries for TLS, for bench_tls.py.
find_package(PkgConfig REQUIRED)
pkg_check_modules(both_tls QUIET IMPORTED_TARGET gnutls libssl libcrypto)
if(both_tls_FOUND)
    add_executable(bench_handshakes bench_handshakes.c)
    target_compile_features(bench_handshakes PRIVATE c_std_23)
    target_compile_definitions(bench_handshakes PRIVATE _GNU_SOURCE)
    target_link_libraries(bench_handshakes PRIVATE PkgConfig::both_tls blitzdb_warnings Threads::Threads)
endif()

# What misses.sh counts the cache misses of.
add_executable(bench_misses bench_misses.c)
target_compile_features(bench_misses PRIVATE c_std_23)
target_link_libraries(bench_misses PRIVATE blitzdb::blitzdb_static blitzdb_warnings)
