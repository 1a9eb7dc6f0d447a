/**
 * @file
 * @brief The list of command families, in the order in which COMMAND reports them.
 *
 * FAMILY(x) refers to the table bzs_commands_x in the file of that family. A table ends with a row that has
 * no name.
 */
#ifndef BLITZDB_SERVER_FAMILIES_H
#define BLITZDB_SERVER_FAMILIES_H

#include "catalog/declaration.h"

#define BZS_FAMILIES(FAMILY)                                                                                 \
    FAMILY(string)                                                                                           \
    FAMILY(pairs)                                                                                            \
    FAMILY(compare)                                                                                          \
    FAMILY(range)                                                                                            \
    FAMILY(number)                                                                                           \
    FAMILY(key)                                                                                              \
    FAMILY(scan)                                                                                             \
    FAMILY(expire)                                                                                           \
    FAMILY(keyspace)                                                                                         \
    FAMILY(login)                                                                                            \
    FAMILY(connection)                                                                                       \
    FAMILY(client)                                                                                           \
    FAMILY(pubsub)                                                                                           \
    FAMILY(wait)                                                                                             \
    FAMILY(catalog)                                                                                          \
    FAMILY(server)                                                                                           \
    FAMILY(config)                                                                                           \
    FAMILY(info)                                                                                             \
    FAMILY(slowlog)                                                                                          \
    FAMILY(latency)                                                                                          \
    FAMILY(script)                                                                                           \
    FAMILY(function)                                                                                         \
    FAMILY(import)                                                                                           \
    FAMILY(module)                                                                                           \
    FAMILY(cluster)                                                                                          \
    FAMILY(sentinel)                                                                                         \
    FAMILY(replication)                                                                                      \
    FAMILY(dumpall)                                                                                          \
    FAMILY(acl)                                                                                              \
    FAMILY(debug)                                                                                            \
    FAMILY(multi)                                                                                            \
    FAMILY(bitmap)                                                                                           \
    FAMILY(bitfield)                                                                                         \
    FAMILY(lcs)                                                                                              \
    FAMILY(dump)                                                                                             \
    FAMILY(sort)                                                                                             \
    FAMILY(object)                                                                                           \
    FAMILY(memory)                                                                                           \
    FAMILY(hash)                                                                                             \
    FAMILY(hash_expiry)                                                                                      \
    FAMILY(set)                                                                                              \
    FAMILY(list)                                                                                             \
    FAMILY(list_pop)                                                                                         \
    FAMILY(sorted_set)                                                                                       \
    FAMILY(sorted_range)                                                                                     \
    FAMILY(sorted_pop)                                                                                       \
    FAMILY(sorted_combine)                                                                                   \
    FAMILY(stream_add)                                                                                       \
    FAMILY(stream_remove)                                                                                    \
    FAMILY(stream_range)                                                                                     \
    FAMILY(stream_read)                                                                                      \
    FAMILY(stream_group)                                                                                     \
    FAMILY(stream_claim)                                                                                     \
    FAMILY(stream_info)                                                                                      \
    FAMILY(geo)                                                                                              \
    FAMILY(geo_search)                                                                                       \
    FAMILY(search)                                                                                           \
    FAMILY(aggregate)                                                                                        \
    FAMILY(cursor)                                                                                           \
    FAMILY(search_config)                                                                                    \
    FAMILY(index_alias)                                                                                      \
    FAMILY(index_create)                                                                                     \
    FAMILY(index_drop)                                                                                       \
    FAMILY(index_restore)                                                                                    \
    FAMILY(index_info)                                                                                       \
    FAMILY(json_document)                                                                                    \
    FAMILY(json_edit)                                                                                        \
    FAMILY(json_inspect)                                                                                     \
    FAMILY(hyperloglog)

#define BZS_DECLARE_FAMILY(name) extern const struct bzs_command bzs_commands_##name[];
BZS_FAMILIES(BZS_DECLARE_FAMILY)
#undef BZS_DECLARE_FAMILY

/** Registers all families for lookup. Call it before any thread runs commands. Later calls have no effect. */
void bzs_families_declare(void);

#endif
