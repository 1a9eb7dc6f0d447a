# Background work: the thread pool, and opening, syncing and saving the database.
target_sources(blitzdb_server_core PRIVATE processors.c job_pool.c loader.c syncer.c keeper.c)
