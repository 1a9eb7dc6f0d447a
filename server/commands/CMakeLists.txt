# What the handlers share, and the list of families.
target_sources(
    blitzdb_server_core
    PRIVATE args.c
            data.c
           blocking.c
           long.c
            families.c)

# What the commands do: a folder a subject, a file a family.
target_sources(
    blitzdb_server_core
    PRIVATE strings/string_options.c
            strings/compare.c
            strings/pairs.c
            strings/string.c
            strings/range.c
            strings/number.c
            strings/lcs.c
            strings/bits.c
            strings/bitmap.c
            strings/bitfield.c
            strings/hyperloglog_format.c
            strings/hyperloglog.c
            collections/listing.c
            collections/elements.c
            collections/hash_fields.c
            collections/hash.c
            collections/hash_expiry.c
            collections/set.c
            collections/list.c
            collections/list_pop.c
            sorted/sorted_set.c
            sorted/sorted_range.c
            sorted/sorted_pop.c
            sorted/sorted_combine.c
            sorted/geohash.c
            sorted/geo_query.c
            sorted/geo.c
            sorted/geo_search.c
            streams/stream_id.c
            streams/stream.c
            streams/stream_add.c
            streams/stream_remove.c
            streams/stream_range.c
            streams/stream_read.c
            streams/stream_group.c
            streams/stream_claim.c
            streams/stream_info.c
            search/asking.c
            search/search.c
            search/cursor.c
            search/aggregate_steps.c
            search/aggregate.c
            search/index_create.c
            search/index_drop.c
            search/index_info.c
            keys/key.c
            keys/expire.c
            keys/scan.c
            keys/keyspace.c
            keys/dump.c
            keys/sort.c
            keys/sorter.c
            keys/object.c
            connection/connection.c
            connection/login.c
            connection/client.c
            connection/client_others.c
            connection/tracking.c
            connection/multi.c
            connection/pubsub.c
            connection/wait.c
            cluster/topology.c
            cluster/steering.c
            cluster/subcommands.c
            scripts/script.c
            scripts/function.c
            server/server.c
            server/info.c
            server/info_commands.c
            server/info_memory.c
            server/info_process.c
            server/info_replication.c
            server/replication.c
            server/memory_report.c
            server/config.c
            server/slowlog.c
            server/latency.c
            server/memory.c
            server/acl.c
            server/module.c
            server/command.c
            server/document.c
            server/debug.c
            server/lightning.c)

# xxHash makes the digests of DIGEST, IFDEQ and IFDNE. Without it the server refuses these, and says why.
pkg_check_modules(xxhash QUIET IMPORTED_TARGET GLOBAL libxxhash>=0.8)
target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_XXHASH=$<BOOL:${xxhash_FOUND}>)
if(xxhash_FOUND)
    target_link_libraries(blitzdb_server_core PRIVATE PkgConfig::xxhash)
else()
    message(STATUS "BlitzDB: xxHash (libxxhash-dev) not found, digests of blitzdb-server are off")
endif()
