# Declared indexes, in the order in which the files build on each other.
target_sources(
    blitzdb_internal
    PRIVATE pairs.c
            words.c
            field.c
            declaration.c
            index.c
            unique.c
            build.c
            view.c
            guard.c
            indexes.c)
