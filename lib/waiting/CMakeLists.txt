# How a call sleeps until a key has something for it; wait.h shows the way.
target_sources(blitzdb_internal PRIVATE closing.c db_cancel_token.c wait_queue.c wait.c)
