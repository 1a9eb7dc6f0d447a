# Third-party programs run their jobs on the server. They all use scripts.
if(NOT TARGET blitzdb-server OR NOT BLITZDB_PYTHON OR NOT BLITZDB_HAS_LUA OR NOT thread_sanitizer_at EQUAL -1)
    return()
endif()

set(application ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run.py --server $<TARGET_FILE:blitzdb-server>)
foreach(name bullmq rq redlock rate-limiter-flexible php-sessions socket-io redis-om)
    blitzdb_add_script(application 600 ${name} ${application} ${name})
endforeach()
if(BLITZDB_HAS_GROUP)
    blitzdb_add_script(application 600 bullmq_group ${application} --group bullmq)
    blitzdb_add_script(
        application 600 sentinel_clients ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/failover.py
        --server $<TARGET_FILE:blitzdb-server> --way sentinel-only redis-py ioredis)
endif()
blitzdb_add_script(example 600 job_queue ${application} ${PROJECT_SOURCE_DIR}/examples/job_queue.mjs)
