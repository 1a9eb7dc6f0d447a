# The shards, each with its hash tables, memory and lock. Also keyspaces, watched keys and key events.
target_sources(
    blitzdb_internal
    PRIVATE watch.c
            deadlines.c
            defrag_schedule.c
            candidates.c
            dictionaries.c
            partition.c
            keyspaces.c
            ref_marks.c
            old_versions.c
            read_view.c
            shard.c
            shard_partitions.c
            shard_watch.c
            shard_deadlines.c
            attachment.c
            store.c
            flush.c
            read_view_access.c
            observer.c
            compressible.c
            dictionary_training.c
            compression.c
            tracked_key.c
            read_set.c
            patched.c
            apply.c apply_large.c
            run_entries.c
            compact.c
            key_events.c
            victim.c)
