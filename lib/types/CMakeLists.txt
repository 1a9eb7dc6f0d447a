# What a key can hold, a file a type, and how it lies as an entry in memory and as a record in files.
target_sources(
    blitzdb_internal
    PRIVATE entry.c
            string_blob.c
            string_buffer.c
            edit.c
            type_hash.c
            type_list.c
            type_set.c
            name_index.c
            type_sorted_set.c
            type_stream.c
            compressed.c
            value.c
            plain.c
            load.c
            value_diff.c
            value_load.c
            value_replay.c
            record.c
            string.c)
