# The write path. The files are listed in the order of their dependencies: sections, the log, reclaiming memory,
# admission of writes, transactions, and background maintenance.
target_sources(
    blitzdb_internal
    PRIVATE fast_path.c
            core.c
            section.c
            optimistic.c
            txn_log.c
            reclaim.c
            evict.c
            admit.c
            txn_edit.c
            txn_events.c
            txn.c
            patch.c
            parts_log.c
            assignment.c
            large_string.c
            distinct.c
            striped.c
            change.c
            direct_write.c
            expire.c sweep.c
            upkeep.c)
