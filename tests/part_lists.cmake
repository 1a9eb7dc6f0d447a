# Tests of lists.
if(TARGET sync_gate)
    blitzdb_add_script(integration 600 errands ${BLITZDB_PYTHON} ${scripts}/errands.py ${server} ${gate})
endif()
