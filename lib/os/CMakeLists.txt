# Files, clocks, memory and locks. Only the *_posix.c files make system calls.
target_sources(
    blitzdb_internal
    PRIVATE env_posix.c
            env_table.c
            directory.c
            event_posix.c
            fork_posix.c
            lock_posix.c
            mapping_posix.c
            symbols_posix.c
            rwlock.c
            spin_mutex.c
            path.c
            listing.c
            file_reader.c
            temporary.c)
