# The public calls, a file a topic.
target_sources(
    blitzdb_internal
    PRIVATE db_options.c
            db_open.c
            db_string.c
            db_read.c
            db_read_many.c
            db_read_packed.c
            db_write.c
            db_batch.c
            db_txn.c
            db_value.c
            db_rename.c
            db_derive.c
            db_combine.c
            db_section.c
            db_scan.c
            db_order.c
            db_keyspace.c
            db_index.c
            db_upkeep.c
            db_format.c
            db_changes.c
            db_copy.c
            db_agreed.c
            db_key_events.c
            db_check.c)
