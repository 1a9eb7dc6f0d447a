# JSON documents: their bytes, their text, their paths, then the calls of json.h.
target_sources(blitzdb_internal PRIVATE path_compile.c path_regex.c)
