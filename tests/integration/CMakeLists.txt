# The integration tests run the library in a host process, and the server and the tools as users run them.
# Each subject has a folder, and support/ has what they share.
set(run ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run.py)

blitzdb_add_program(integration 300 embedding/env_fork)
blitzdb_add_program(integration 300 embedding/embedding)
target_sources(embedding PRIVATE embedding/embedding_calls.c)
# Flushing holds the locks of all 128 shards, and ThreadSanitizer's search for deadlocks follows 64 at most.
set_tests_properties(integration/embedding PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
blitzdb_add_program(integration 300 embedding/embedding_threads)
target_sources(embedding_threads PRIVATE embedding/embedding_calls.c)
set_tests_properties(integration/embedding_threads PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
blitzdb_add_program(integration 300 embedding/embedding_host $<TARGET_FILE:blitzdb>)
target_sources(embedding_host PRIVATE embedding/embedding_calls.c)
target_link_libraries(embedding_host PRIVATE ${CMAKE_DL_LIBS})
add_dependencies(embedding_host blitzdb)
set_tests_properties(integration/embedding_host PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
foreach(name IN ITEMS embedding_threads embedding_host)
    target_compile_definitions(${name} PRIVATE HAS_SANITIZER=$<NOT:$<EQUAL:${sanitizer_at},-1>>)
endforeach()
# The same test for a system that cannot wipe memory on a fork: the memory is mapped, used, and unloaded with the
# library.
set(embedding_host_arguments unload $<TARGET_FILE:blitzdb>)
foreach(name IN ITEMS env_fork embedding embedding_host)
    target_sources(${name} PRIVATE ${tests}/support/old_kernel.c)
    set_target_properties(${name} PROPERTIES ENABLE_EXPORTS ON)
    blitzdb_add_test(integration 300 ${name}_old_kernel ${name} ${${name}_arguments})
    set_tests_properties(
        integration/${name}_old_kernel PROPERTIES ENVIRONMENT "OLD_KERNEL=1;TSAN_OPTIONS=detect_deadlocks=0")
endforeach()

# A program that serves its database.
if(TARGET blitzdb::serve AND hiredis_FOUND)
    blitzdb_add_program(integration 300 embedding/serving_host)
    target_compile_definitions(serving_host PRIVATE HAS_LUA=$<BOOL:${BLITZDB_HAS_LUA}>)
    set_property(TARGET serving_host PROPERTY LINK_LIBRARIES ${serving_libraries})
endif()

# A program and the server, whose system calls fail. The leak detector traces its own process, and a process has one
# tracer at most.
if(TARGET blitzdb-server AND BLITZDB_PYTHON AND NOT CMAKE_CROSSCOMPILING AND thread_sanitizer_at EQUAL -1)
    add_executable(faults_program persistence/faults_program.c)
    target_link_libraries(faults_program PRIVATE blitzdb_static blitzdb_warnings Threads::Threads)
    set(faulty --program $<TARGET_FILE:faults_program> --server $<TARGET_FILE:blitzdb-server>)
    blitzdb_add_script(integration 600 faults_strace ${run} persistence/faults_strace.py ${faulty})
    blitzdb_add_script(integration 600 faults_disk ${run} persistence/faults_disk.py ${faulty})
    blitzdb_add_script(integration 300 bad_files ${run} persistence/bad_files.py ${faulty})
    set_tests_properties(
        integration/faults_strace integration/faults_disk PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_leaks=0)
endif()

# These tests use the server through its sockets, with third-party programs where they are installed. A client test ends
# with the exit status of the server, so that a sanitizer report in the server fails it.
if(TARGET blitzdb-server AND BLITZDB_PYTHON)
    set(server --server $<TARGET_FILE:blitzdb-server>)
    set(client ${run} clients/clients.py)

    # ThreadSanitizer runs every test that has more than one connection, and shorter versions of the long tests. A
    # sanitizer has its own allocator, so it does not matter there what the C library returns to the system.
    set(commands 70000)
    set(cases "")
    set(memory "")
    set(batches 60)
    if(NOT sanitizer_at EQUAL -1)
        set(memory --without-memory)
    endif()
    if(NOT thread_sanitizer_at EQUAL -1)
        set(commands 20000)
        set(cases --without loading_canceled --without huge_value)
        set(batches 200)
    endif()

    blitzdb_add_script(integration 600 redis-benchmark ${client} redis-benchmark ${server})
    blitzdb_add_script(integration 600 http ${run} monitoring/monitoring.py http ${server})
    if(TARGET blitzdb::serve AND sanitizer_at EQUAL -1 AND NOT CMAKE_CROSSCOMPILING) # Python loads the library
        blitzdb_add_script(
            integration 300 served_interfaces ${run} embedding/served_interfaces.py $<TARGET_FILE:blitzdb> users indexes
            $<$<BOOL:${BLITZDB_MICROHTTPD}>:http> $<$<BOOL:${BLITZDB_HAS_TLS}>:tls> $<$<BOOL:${BLITZDB_HAS_LUA}>:scripts>)
    endif()
    foreach(part requests remote)
        blitzdb_add_script(integration 600 console_${part} ${run} monitoring/console_http.py ${part} ${server})
    endforeach()
    if(sanitizer_at EQUAL -1 AND CMAKE_BUILD_TYPE STREQUAL "Debug")
        blitzdb_add_script(integration 600 console_browser ${run} monitoring/console_browser.py ${server}
                           --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    endif()
    blitzdb_add_script(
        integration 600 benchmark_tool ${run} tools/benchmark_tool.py ${server}
        --benchmark $<TARGET_FILE:blitzdb-benchmark>)
    blitzdb_add_script(
        integration 300 sweep_workloads ${run} tools/sweep_workloads.py ${server}
        --without $<IF:$<BOOL:${BLITZDB_HAS_LUA}>,none,scripting> --without $<IF:$<BOOL:${BLITZDB_HAS_GROUP}>,none,cluster>)
    # With --dir, blitzdb-cli runs the server's threads in its own process.
    if(TARGET blitzdb-cli)
        set(cli ${server} --cli $<TARGET_FILE:blitzdb-cli>)
        if(BLITZDB_HAS_GROUP)
            set(tool_cases usage ask directory group slots repeated_move)
            if(BLITZDB_MICROHTTPD)
                list(APPEND tool_cases metrics)
            endif()
            if(BLITZDB_HAS_TLS)
                list(APPEND tool_cases tls)
            endif()
            blitzdb_add_script(integration 300 group_tools ${run} replication/group_tools.py ${server} ${tool_cases})
            if(BLITZDB_HAS_LUA)
                blitzdb_add_script(
                    integration 300 transfer_groups ${run} tools/transfer_target.py ${server}
                    groups changes $<$<BOOL:${BLITZDB_HAS_TLS}>:tls>)
                blitzdb_add_script(
                    integration 300 transfer_new_group ${run} tools/transfer_overlaps.py ${server} new_group)
                blitzdb_add_script(
                    integration 600 import_follow ${run} tools/import_follow.py ${server}
                    --cli $<TARGET_FILE:blitzdb-cli> --builds ${PROJECT_SOURCE_DIR}/build)
            endif()
            blitzdb_add_script(
                integration 300 group_addresses ${run} replication/group_addresses.py ${server}
                replies tools differences $<$<BOOL:${BLITZDB_HAS_TLS}>:tls>)
        endif()
        blitzdb_add_script(integration 300 point_in_time ${run} persistence/point_in_time.py ${server} server events)
        if(BLITZDB_HAS_GROUP)
            blitzdb_add_script(
                integration 300 point_in_time_members ${run} persistence/point_in_time.py ${server} member shard
                uncommitted)
        endif()
        blitzdb_add_script(integration 300 aggregates ${run} commands/aggregates.py ${cli})
        blitzdb_add_script(integration 300 cli_tool ${run} tools/cli_tool.py ${cli})
        blitzdb_add_script(integration 300 cli_ends ${run} tools/cli_ends.py ${cli})
        blitzdb_add_script(
            integration 300 text_files ${run} configuration/text_files.py ${server} --cli $<TARGET_FILE:blitzdb-cli>)
    endif()
    # These modules are loaded into the server before the C library. With the first a test decides when a sync ends, and
    # how. With the second it simulates a suspend of the machine. The third is a module for Redis instead.
    foreach(name IN ITEMS sync_gate suspend_clock json_module)
        add_library(${name} MODULE support/${name}.c)
        target_compile_options(${name} PRIVATE -fno-sanitize=all)
        target_link_options(${name} PRIVATE -fno-sanitize=all)
        target_link_libraries(${name} PRIVATE blitzdb_warnings)
    endforeach()
    set(gate --gate $<TARGET_FILE:sync_gate>)
    blitzdb_add_script(
        integration 900 end_to_end ${run} end_to_end/end_to_end.py ${server} ${gate} ${cases})
    blitzdb_add_script(integration 600 introspection ${run} differential/introspection.py ${server})
    blitzdb_add_script(
        integration 600 stream_cases ${run} commands/stream_cases.py ${server}
        --scripts $<BOOL:${BLITZDB_SCRIPTS}>)
    blitzdb_add_script(
        integration 300 partial_writes ${run} commands/partial_writes.py ${server}
        --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
    blitzdb_add_script(integration 300 large_values ${run} commands/large_values.py ${server})
    if(TARGET blitzdb-cli)
        blitzdb_add_script(
            integration 600 compression ${run} commands/compression.py ${server} --cli $<TARGET_FILE:blitzdb-cli>)
    endif()
    blitzdb_add_script(integration 600 pushes ${run} commands/pushes.py ${server})
    blitzdb_add_script(
        integration 600 json_commands ${run} commands/json_commands.py ${server}
        --scripts $<BOOL:${BLITZDB_HAS_LUA}> --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    blitzdb_add_script(
        integration 600 json_kvrocks ${run} differential/json_kvrocks.py ${server}
        --kvrocks ${PROJECT_SOURCE_DIR}/build/kvrocks-2.14/bin/kvrocks)
    blitzdb_add_script(integration 600 ordered_scan ${run} commands/ordered_scan.py ${server})
    blitzdb_add_script(
        integration 600 search ${run} commands/search.py ${server}
        --scripts $<BOOL:${BLITZDB_HAS_LUA}> --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    if(BLITZDB_HAS_STEMMER)
        blitzdb_add_script(integration 600 search_ranking ${run} commands/search_ranking.py ${server})
    endif()
    if(TARGET blitzdb-cli)
        blitzdb_add_script(
            integration 600 search_schemas ${run} commands/search_schemas.py ${server}
            --cli $<TARGET_FILE:blitzdb-cli> --stemming $<BOOL:${BLITZDB_HAS_STEMMER}>)
    endif()
    blitzdb_add_script(
        integration 600 save_status ${run} persistence/save_status.py ${server} ${gate}
        --scripts $<BOOL:${BLITZDB_HAS_LUA}> --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    blitzdb_add_script(integration 600 info_values ${run} monitoring/info_fields.py ${server} ${memory})
    blitzdb_add_script(
        integration 600 info_names ${run} monitoring/info_fields.py ${server}
        --redis ${PROJECT_SOURCE_DIR}/build/redis-7.4/bin/redis-server)
    blitzdb_add_script(integration 600 background_commands ${run} commands/background_commands.py ${server} ${gate})
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_script(
            integration 600 group ${run} replication/group.py ${server}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}> --http $<BOOL:${BLITZDB_MICROHTTPD}>)
        blitzdb_add_script(
            integration 600 sentinel ${run} replication/sentinel.py ${server} --tls $<BOOL:${BLITZDB_HAS_TLS}>
            --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        blitzdb_add_script(
            integration 900 large_changes ${run} replication/large_changes.py ${server}
            --gate $<TARGET_FILE:sync_gate> --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
        blitzdb_add_script(integration 300 databases ${run} commands/databases.py ${server})
        blitzdb_add_script(
            integration 300 group_leases ${run} replication/group_leases.py ${server}
            --suspend $<TARGET_FILE:suspend_clock>)
        blitzdb_add_script(
            integration 300 group_reads ${run} replication/group_reads.py ${server} ${gate}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
        set(group_users ${run} replication/group_users.py ${server})
        if(TARGET blitzdb-cli)
            list(APPEND group_users --cli $<TARGET_FILE:blitzdb-cli>)
        endif()
        blitzdb_add_script(integration 600 group_users ${group_users} --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
        set(group_disks ${run} replication/group_disks.py ${server} ${gate})
        if(TARGET blitzdb-cli)
            list(APPEND group_disks --cli $<TARGET_FILE:blitzdb-cli>)
        endif()
        blitzdb_add_script(integration 300 group_disks ${group_disks})
        # A source archive or a shallow clone lacks the commit from which tests/run.sh builds the released server.
        execute_process(
            COMMAND git cat-file -e b03ebc2^{commit}
            WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
            RESULT_VARIABLE lacks_release
            OUTPUT_QUIET ERROR_QUIET)
        set(old_server --old=$<$<NOT:$<BOOL:${lacks_release}>>:${PROJECT_SOURCE_DIR}/build/released-0.1.1/bin/blitzdb-server>)
        if(TARGET blitzdb-cli)
            blitzdb_add_script(
                integration 300 full_disks ${run} replication/full_disks.py ${server} --cli $<TARGET_FILE:blitzdb-cli>)
            blitzdb_add_script(integration 300 backup_groups ${run} tools/backup.py ${server} members cut_off clusters)
            blitzdb_add_script(integration 300 backup_other_servers ${run} tools/backup.py ${server} ${old_server} other_servers)
            blitzdb_add_script(
                integration 300 json_documents ${run} persistence/json_documents.py ${server}
                --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
            blitzdb_add_script(integration 300 backup_campaign ${run} tools/backup_campaign.py ${server} --backups 3)
        endif()
        blitzdb_add_script(integration 600 conversion ${run} replication/conversion.py ${server} ${old_server})
        blitzdb_add_script(
            integration 300 follower_reads ${run} replication/follower_reads.py ${server} ${old_server}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}>)
        if(lacks_release)
            message(STATUS "BlitzDB: the history lacks release 0.1.1, so the test integration/upgrade is off")
        else()
            blitzdb_add_script(
                integration 600 upgrade ${run} replication/upgrade.py ${server}
                --old ${PROJECT_SOURCE_DIR}/build/released-0.1.1/bin/blitzdb-server)
            blitzdb_add_script(
                integration 300 sharding_old_target ${run} replication/sharding_large_keys.py ${server}
                --old ${PROJECT_SOURCE_DIR}/build/released-0.1.1/bin/blitzdb-server)
            set(old_leader --old ${PROJECT_SOURCE_DIR}/build/released-0.1.1/bin/blitzdb-server)
            blitzdb_add_script(
                integration 300 upgrade_users ${group_users} --scripts $<BOOL:${BLITZDB_HAS_LUA}>
                --old ${PROJECT_SOURCE_DIR}/build/released-0.1.1/bin/blitzdb-server)
        endif()
        blitzdb_add_script(
            integration 600 forwarding ${run} replication/forwarding.py ${server}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}> --tls $<BOOL:${BLITZDB_HAS_TLS}> ${old_leader})
        blitzdb_add_script(integration 600 drain ${run} replication/drain.py ${server})
        # A sanitizer sees each kind of fault once.
        blitzdb_add_script(
            integration 900 failover ${run} replication/failover.py ${server}
            --modules ${PROJECT_BINARY_DIR}/tests/clients --redis-py ${PROJECT_SOURCE_DIR}/build/redis-py
            --failovers $<IF:$<EQUAL:${sanitizer_at},-1>,20,5>)
    endif()
    if(BLITZDB_HAS_LUA)
        blitzdb_add_script(integration 600 script_concurrency ${run} scripting/script_concurrency.py ${server} ${gate})
    endif()
    if(BLITZDB_HAS_LUA AND thread_sanitizer_at EQUAL -1)
        blitzdb_add_script(
            integration 600 script_starvation ${run} scripting/script_concurrency.py ${server} ${gate} --starvation)
    endif()
    blitzdb_add_script(
        integration 600 hashes_and_sets ${run} commands/hashes_and_sets.py $<TARGET_FILE:blitzdb-server>)
    blitzdb_add_script(
        integration 900 differential ${run} differential/differential.py ${server} --commands ${commands})
    blitzdb_force_compression(server_compressed blitzdb-server 1)
    blitzdb_add_script(
        integration 900 differential_compressed ${run} differential/differential.py
        --server $<TARGET_FILE:server_compressed> --commands 15000)
    if(BLITZDB_HAS_LUA)
        set(scripting ${run} scripting/scripts.py $<TARGET_FILE:blitzdb-server>)
        blitzdb_add_script(integration 600 scripts ${scripting})
        blitzdb_add_script(integration 600 scripts_8 ${scripting} ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        blitzdb_add_script(integration 600 script_guards ${run} scripting/script_guards.py ${server})
        blitzdb_add_script(
            integration 600 script_differential ${run} scripting/script_differential.py ${server}
            --redis redis-server --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server --count 1000)
        blitzdb_add_script(
            integration 120 script_pause ${run} scripting/script_pause.py ${server}
            --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64") # Redis converts large numbers differently on other processors
            blitzdb_add_script(
                integration 120 script_numbers ${run} scripting/script_numbers.py ${server}
                --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        endif()
        blitzdb_add_script(integration 600 access_property ${run} security/access_property.py ${server})
        blitzdb_add_script(
            integration 600 access_differential ${run} security/access_differential.py ${server}
            --redis redis-server --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
    endif()
    blitzdb_add_script(integration 300 aggregate_peer ${run} commands/aggregate_peer.py ${server})
    blitzdb_add_script(integration 600 access_cases ${run} security/access_cases.py ${server})
    blitzdb_add_script(integration 600 access_round_trip ${run} security/access_round_trip.py ${server})
    blitzdb_add_script(integration 300 startup_cases ${run} configuration/startup_cases.py ${server})
    blitzdb_add_script(
        integration 300 socket_activation ${run} configuration/socket_activation.py ${server}
        --group $<BOOL:${BLITZDB_HAS_GROUP}> --tls $<BOOL:${BLITZDB_HAS_TLS}>)
    if(BLITZDB_HAS_LUA AND TARGET blitzdb-cli)
        blitzdb_add_script(
            integration 600 functions ${run} scripting/functions.py $<TARGET_FILE:blitzdb-server>
            $<TARGET_FILE:blitzdb-cli> redis-server)
    endif()
    blitzdb_add_script(integration 600 bad_inputs ${run} differential/bad_inputs.py ${server})
    blitzdb_add_script(integration 600 ignored_settings ${run} configuration/ignored_settings.py ${server}
                       --groups=$<BOOL:${BLITZDB_HAS_GROUP}>)
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_script(integration 600 sharding ${run} replication/sharding.py $<TARGET_FILE:blitzdb-server>)
        blitzdb_add_script(integration 600 sharding_large_keys ${run} replication/sharding_large_keys.py ${server})
        if(sanitizer_at EQUAL -1)
            blitzdb_add_script(integration 600 sharding_partitions ${run} replication/sharding_partitions.py
                               $<TARGET_FILE:blitzdb-server> --tls=$<BOOL:${BLITZDB_HAS_TLS}>)
        endif()
        blitzdb_add_script(integration 300 group_congestion ${run} replication/group_congestion.py
                           $<TARGET_FILE:blitzdb-server>)
        blitzdb_add_script(integration 300 group_links ${run} replication/group_links.py $<TARGET_FILE:blitzdb-server>
                           $<$<BOOL:${BLITZDB_HAS_TLS}>:tls>)
    endif()
    blitzdb_add_script(integration 600 attacks ${run} security/attacks.py ${server} ${memory})
    if(BLITZDB_HAS_TLS)
        blitzdb_add_script(integration 600 tls ${run} security/tls.py ${server})
        if(TARGET blitzdb-cli)
            blitzdb_add_script(integration 600 key_files ${run} security/key_files.py ${server}
                               --libcrypto=$<BOOL:${BLITZDB_HAS_LIBCRYPTO}>)
        endif()
        blitzdb_add_script(
            integration 600 attacks_tls ${run} security/attacks.py ${server} ${memory} --tls slowloris
            unfinished_values never_reading reset_in_a_reply unread_farewell terminated_under_attack)
    endif()
    blitzdb_add_script(
        integration 600 crossfire ${run} load/crossfire.py ${server} --batches ${batches})
    blitzdb_add_script(integration 600 balance ${run} load/balance.py ${server} --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    # Two seconds of the soak test show leaked descriptors. Memory and latency need a run of an hour.
    blitzdb_add_script(
        integration 600 soak_descriptors ${run} load/soak.py ${server} --seconds 2 --interval 1
        --descriptors-only)

    # systemd_unit.sh is not here: it is run by hand, because it needs root and a systemd of its own.

    # ThreadSanitizer has nothing to find in tests with one connection or one thread.
    if(thread_sanitizer_at EQUAL -1)
        # What Redis 7.0 lacks is compared with the Redis 8 that tests/run.sh installs.
        set(newer ${server} --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        blitzdb_add_script(
            integration 900 differential_8 ${run} differential/differential.py ${newer} --commands 30000)
        blitzdb_add_script(integration 600 introspection_8 ${run} differential/introspection.py ${newer})
        blitzdb_add_script(
            integration 600 encodings ${run} differential/encodings_and_order.py ${newer}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}> --group $<BOOL:${BLITZDB_HAS_GROUP}>)
        blitzdb_add_script(integration 600 newer_strings ${run} differential/newer_strings.py ${newer})
        if(BLITZDB_HAS_LUA)
            set(page ${run} differential/compatibility.py)
            blitzdb_add_script(integration 600 compatibility ${page} ${server})
            blitzdb_add_script(integration 600 compatibility_8 ${page} ${newer})
        endif()
        blitzdb_add_script(integration 600 redis-cli ${client} redis-cli ${server})
        blitzdb_add_script(integration 600 python3-redis ${client} python3-redis ${server})
        foreach(language php ruby perl lua)
            blitzdb_add_script(integration 600 ${language} ${client} ${language} ${server})
        endforeach()
        set(modules --modules ${PROJECT_BINARY_DIR}/tests/clients)
        blitzdb_add_script(integration 600 ioredis ${client} ioredis ${server} ${modules})
        blitzdb_add_script(integration 600 node-redis ${client} node-redis ${server} ${modules})
        if(BLITZDB_HAS_TLS)
            foreach(name redis-cli redis-benchmark python3-redis php ioredis node-redis redigo)
                blitzdb_add_script(integration 600 ${name}_tls ${client} ${name} ${server} ${modules} --tls)
            endforeach()
        endif()
        if(BLITZDB_HAS_TLS AND TARGET blitzdb-cli AND TARGET blitzdb-top)
            set(tools ${PROJECT_SOURCE_DIR}/server/tools)
            add_executable(benchmark_without_tls ${tools}/benchmark/benchmark.c ${tools}/common/bzt_tls_none.c)
            target_link_libraries(benchmark_without_tls PRIVATE blitzdb_benchmark_core blitzdb_warnings)
            blitzdb_add_script(
                integration 600 tools_tls ${run} tools/tools_tls.py ${server}
                --without-tls $<TARGET_FILE:benchmark_without_tls>)
        endif()
        if(hiredis_FOUND)
            add_executable(client_hiredis clients/client_hiredis.c)
            target_link_libraries(client_hiredis PRIVATE PkgConfig::hiredis blitzdb_warnings)
            set(program --program $<TARGET_FILE:client_hiredis>)
            blitzdb_add_script(integration 600 hiredis ${client} hiredis ${server} ${program})
            # The hiredis of Debian 12 has no TLS. redis-cli and redis-benchmark get TLS from their bundled hiredis.
            pkg_check_modules(hiredis_ssl QUIET IMPORTED_TARGET hiredis_ssl)
            target_compile_definitions(client_hiredis PRIVATE HAS_SSL=$<BOOL:${hiredis_ssl_FOUND}>)
            if(hiredis_ssl_FOUND)
                target_link_libraries(client_hiredis PRIVATE PkgConfig::hiredis_ssl)
            endif()
            if(hiredis_ssl_FOUND AND BLITZDB_HAS_TLS)
                blitzdb_add_script(integration 600 hiredis_tls ${client} hiredis ${server} ${program} --tls)
            endif()
        endif()
        if(TARGET blitzdb-cli)
            blitzdb_add_script(integration 300 cli_terminal ${run} tools/cli_terminal.py ${cli})
            blitzdb_add_script(integration 600 transfer ${run} tools/transfer.py ${cli})
            if(BLITZDB_HAS_LUA)
                blitzdb_add_script(integration 300 transfer_target ${run} tools/transfer_target.py ${server})
            endif()
            blitzdb_add_script(
                integration 300 transfer_overlaps ${run} tools/transfer_overlaps.py ${server}
                early_interrupt same_state_file lost_temporary_key)
            blitzdb_add_script(
                integration 600 transfer_8 ${run} tools/transfer.py ${cli}
                --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server unknown_type stream_payloads)
            set(builds --builds ${PROJECT_SOURCE_DIR}/build)
            if(BLITZDB_HAS_LUA)
                blitzdb_add_script(integration 600 rdb_out ${run} tools/rdb_out.py ${cli} ${builds})
            endif()
            if(BLITZDB_HAS_LUA AND BLITZDB_HAS_GROUP)
                blitzdb_add_script(integration 600 rdb_sync ${run} tools/rdb_sync.py ${cli} ${builds})
            endif()
            blitzdb_add_script(
                integration 300 transfer_json ${run} tools/transfer_json.py ${cli} ${builds}
                --module $<TARGET_FILE:json_module>)
            blitzdb_add_script(integration 300 backup ${run} tools/backup.py ${server})
            if(BLITZDB_HAS_TLS)
                blitzdb_add_script(integration 300 backup_tls ${run} tools/backup.py ${server} tls)
            endif()
            if(BLITZDB_HAS_LUA)
                blitzdb_add_script(integration 600 import_sources ${run} tools/import_sources.py ${cli} ${builds})
            endif()
            add_executable(link_probe tools/link_probe.c)
            target_link_libraries(link_probe PRIVATE blitzdb_transfer blitzdb_warnings)
            set(probe ${run} tools/replica_link.py ${server} --cli $<TARGET_FILE:link_probe> ${builds})
            blitzdb_add_script(integration 600 replica_link ${probe})
            if(BLITZDB_HAS_TLS)
                blitzdb_add_script(integration 600 replica_link_tls ${probe} tls)
            endif()
        endif()
        blitzdb_add_script(
            integration 600 check_tool ${run} tools/check_tool.py ${server}
            --check $<TARGET_FILE:blitzdb-check>)
        if(NOT CMAKE_CROSSCOMPILING AND thread_sanitizer_at EQUAL -1)
            blitzdb_add_script(integration 300 interruptions ${run} tools/interruptions.py ${server})
        endif()
        if(TARGET blitzdb-top)
            blitzdb_add_script(
                integration 600 top_tool ${run} tools/top_tool.py ${server}
                --top $<TARGET_FILE:blitzdb-top>)
        endif()
        set(pages)
        if(TARGET manual_pages)
            set(pages --library-pages ${PROJECT_BINARY_DIR}/docs/man3)
        endif()
        blitzdb_add_script(integration 300 manuals ${run} configuration/manuals.py ${server} ${pages})
        blitzdb_add_script(integration 600 promtool ${run} monitoring/monitoring.py promtool ${server})
        blitzdb_add_script(integration 600 error_codes ${run} monitoring/monitoring.py error_codes ${server})
        if(BLITZDB_HAS_LUA AND BLITZDB_MICROHTTPD)
            blitzdb_add_script(integration 600 busy_not_ready ${run} monitoring/monitoring.py busy ${server})
        endif()
        blitzdb_add_script(integration 600 redis_exporter ${run} monitoring/monitoring.py exporter ${server})
    endif()
endif()
