# Indexes and queries are compared with a model, in one thread, so there is nothing for ThreadSanitizer to see.
if(NOT thread_sanitizer_at EQUAL -1)
    return()
endif()

add_library(blitzdb_things STATIC queries.c results.c things.c writes.c)
target_link_libraries(blitzdb_things PRIVATE blitzdb_test_support blitzdb_warnings m)
blitzdb_add_program(crash 900 index_model)
target_link_libraries(index_model PRIVATE blitzdb_things -Wl,--wrap=bzd_arena_alloc)
blitzdb_add_program(crash 300 index_damage)
target_link_libraries(index_damage PRIVATE blitzdb_things)
blitzdb_add_program(crash 900 document_model)
target_sources(document_model PRIVATE documents.c expressions.c pipelines.c rankings.c searches.c)
target_link_libraries(document_model PRIVATE m)
