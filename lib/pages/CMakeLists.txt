# What collections are made of: packed pages under a tree, shared until one side writes.
target_sources(
    blitzdb_internal
    PRIVATE heap.c
            integer_item.c
            intset.c
            page.c
            place.c
            shared_runs.c
            splice.c
            tree.c
            tree_balance.c
            tree_bulk.c
            tree_check.c
            tree_common.c
            tree_defrag.c
            tree_load.c
            tree_unshare.c)
