# The hash table from keys to entries. It uses no locks, files or clocks.
target_sources(
    blitzdb_internal
    PRIVATE table_overflow.c
            table_places.c
            table.c
            table_grow.c
            table_scan.c
            table_clock.c)
