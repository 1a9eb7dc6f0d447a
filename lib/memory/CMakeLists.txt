# The arena allocator.
target_sources(
    blitzdb_internal
    PRIVATE arena_region.c
            arena_idle.c
            arena_drain.c
            arena_evacuate.c
            arena_cache.c
            arena_large.c
            arena.c
            arena_check.c)
