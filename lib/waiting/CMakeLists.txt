# Blocking calls, which sleep until a key has data for them. Start with wait.h.
target_sources(blitzdb_internal PRIVATE closing.c db_cancel_token.c wait_queue.c wait.c)
