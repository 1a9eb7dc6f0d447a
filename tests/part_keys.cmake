# Tests of keys.
if(TEST integration/pushes)
    blitzdb_add_script(
        integration 600 hashes_and_sets ${BLITZDB_PYTHON} ${scripts}/hashes_and_sets.py $<TARGET_FILE:blitzdb-server>)
endif()
