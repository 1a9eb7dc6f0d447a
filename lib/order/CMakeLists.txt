# The optional tree of sorted keys. Each ordered keyspace has a B+tree with prefix compression.
target_sources(blitzdb_internal PRIVATE key_node.c key_tree.c orders.c)
