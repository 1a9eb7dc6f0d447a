# Secondary indexes. Each file depends only on those before it.
target_sources(
    blitzdb_internal
    PRIVATE pairs.c
            words.c
            json_field.c
            field.c
            declaration.c plain_values.c
            alias.c
            text_index.c
            filter.c
            vectors.c
            index.c
            prefix_table.c
            parallel_write.c
            unique.c
            build.c
            view.c
            guard.c
            indexes.c)
