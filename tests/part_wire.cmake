if(TARGET blitzdb-server AND BLITZDB_PYTHON AND thread_sanitizer_at EQUAL -1)
    # What Redis 7.0 lacks is compared with the Redis 8 that tests/run.sh installs.
    set(newer ${server} --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
    blitzdb_add_script(
        integration 900 differential_8 ${BLITZDB_PYTHON} ${scripts}/differential.py ${newer} --commands 30000)
    blitzdb_add_script(integration 600 introspection_8 ${BLITZDB_PYTHON} ${scripts}/introspection.py ${newer})
endif()
