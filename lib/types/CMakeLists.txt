# The data types, with one file for each, and their encodings as entries in memory and as records in files.
target_sources(
    blitzdb_internal
    PRIVATE entry.c
            string_blob.c
            string_buffer.c
            edit.c
            type_hash.c
            type_list.c
            integer_set.c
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
            value_lookup.c
            value_replay.c
            record.c
            string.c)
