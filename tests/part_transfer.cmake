# Tests of transfer.
if(TARGET fuzz_rdb)
    blitzdb_add_fuzz_target(rdb_file blitzdb_transfer)
endif()
