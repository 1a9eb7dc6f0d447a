# Questions to an index, answered from a frozen view.
target_sources(blitzdb_internal PRIVATE distance.c)
