# Keys in order: a tree with shared prefixes for each keyspace that wants one.
target_sources(blitzdb_internal PRIVATE key_node.c key_tree.c orders.c)
