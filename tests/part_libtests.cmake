# These belong into support_sources.
set(more_support support/model_rows.c support/operation_elements.c support/operation_rows.c)
target_sources(blitzdb_test_support PRIVATE ${more_support})
if(TARGET sync_mutants)
    target_sources(sync_mutants PRIVATE ${more_support})
endif()
