# The call of sort.h.
target_sources(blitzdb_internal PRIVATE db_sort.c)
