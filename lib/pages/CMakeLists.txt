# The copy-on-write B+trees of packed pages in which collections are stored.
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
            tree_prefetch.c
            tree_statistics.c
            tree_unshare.c)
