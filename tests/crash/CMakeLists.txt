# Power losses and faults on the simulated disk, and killed processes. The simulations have one thread each, so there is
# nothing for ThreadSanitizer to see in them.
if(thread_sanitizer_at EQUAL -1)
    blitzdb_add_program(crash 900 model_test)
    blitzdb_add_program(crash 600 read_view_model)
    # The sweeps try all sequences up to these lengths, and a different part of their cases in each run;
    # crash/whole_sweeps.sh tries all cases. AddressSanitizer is slower, and sees the same paths.
    set(lengths 2 3)
    set(fault_share 1)
    set(growth_share 3)
    set(corruption_share 5)
    set(images 4)
    if(NOT sanitizer_at EQUAL -1)
        set(lengths 1 1)
        set(fault_share 5)
        set(growth_share 11)
        set(corruption_share 29)
        set(images 1)
    endif()
    blitzdb_add_program(crash 1800 power_loss gate ${lengths})
    # Replay the seeds that once failed, and run the script for long campaigns briefly.
    file(GLOB seeds CONFIGURE_DEPENDS ${tests}/regress/seeds/power_loss*.txt)
    blitzdb_add_script(crash 300 power_loss_seeds $<TARGET_FILE:power_loss> replay ${seeds})
    blitzdb_add_script(
        crash 300 power_campaign sh ${CMAKE_CURRENT_SOURCE_DIR}/power_campaign.sh $<TARGET_FILE:power_loss> 2)
    blitzdb_add_program(crash 900 backup_loss ${images})
    blitzdb_add_program(crash 900 copy_loss)
    blitzdb_add_program(crash 900 fault_sweep ${fault_share})
    blitzdb_add_compressed(crash 900 model_test)
    blitzdb_add_compressed(crash 600 read_view_model)
    math(EXPR compressed_share "4 * ${fault_share} + 1")
    blitzdb_add_compressed(crash 900 fault_sweep ${compressed_share})
    blitzdb_add_program(crash 900 call_sweep ${fault_share})
    target_link_options(call_sweep PRIVATE -Wl,--wrap=bzd_arena_alloc)
    blitzdb_add_program(crash 900 growth_sweep ${growth_share})
    blitzdb_add_program(crash 900 corruption_sweep ${corruption_share})
    # This program breaks the order of the library's file calls. It uses the shared library, whose addresses distinguish
    # the call paths. The tests that must notice the change are linked into it.
    add_executable(sync_mutants sync_mutants.c ${support_sources})
    foreach(program IN ITEMS backup_loss copy_loss)
        add_library(${program}_part OBJECT ${program}.c)
        target_include_directories(${program}_part PRIVATE $<TARGET_PROPERTY:blitzdb,INTERFACE_INCLUDE_DIRECTORIES>)
        target_compile_definitions(${program}_part PRIVATE main=${program}_main)
        target_link_libraries(${program}_part PRIVATE blitzdb_warnings)
        target_compile_options(
            ${program}_part PRIVATE -include ${tests}/support/program_parts.h)
        target_sources(sync_mutants PRIVATE $<TARGET_OBJECTS:${program}_part>)
    endforeach()
    target_link_libraries(sync_mutants PRIVATE blitzdb blitzdb_warnings Threads::Threads)
    # A sanitizer would find nothing more here. Each run tries some cases, and crash/whole_sweeps.sh tries all.
    if(sanitizer_at EQUAL -1 AND BLITZDB_PYTHON AND NOT CMAKE_CROSSCOMPILING)
        blitzdb_add_script(
            crash 900 sync_mutants ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sync_mutants.py
            --program $<TARGET_FILE:sync_mutants> --library $<TARGET_FILE:blitzdb> --source ${PROJECT_SOURCE_DIR}
            --share 36)
    endif()
    if(TARGET blitzdb_server_core)
        blitzdb_add_program(crash 300 raft_log_loss)
        target_link_libraries(raft_log_loss PRIVATE blitzdb_raft_storage)
        blitzdb_add_program(crash 900 command_sweep)
        target_link_libraries(command_sweep PRIVATE blitzdb_server_core)
        blitzdb_add_program(crash 300 serve_sweep)
        target_sources(serve_sweep PRIVATE ${PROJECT_SOURCE_DIR}/server/process/library/serve.c)
        target_link_libraries(serve_sweep PRIVATE blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
        foreach(name malloc calloc realloc strdup strndup)
            target_link_options(command_sweep PRIVATE -Wl,--wrap=${name})
        endforeach()
    endif()
    blitzdb_add_script(
        crash 60 call_sweep_is_complete sh ${CMAKE_CURRENT_SOURCE_DIR}/check_call_sweep.sh
        ${tests}/package/symbols.txt ${CMAKE_NM} $<TARGET_OBJECTS:call_sweep>)
endif()

# Kill the real server under load, fewer times if a sanitizer makes every start slow.
if(TARGET blitzdb-crashtest AND NOT CMAKE_CROSSCOMPILING)
    set(kill sh ${CMAKE_CURRENT_SOURCE_DIR}/kill_campaign.sh $<TARGET_FILE:blitzdb-crashtest>)
    if(sanitizer_at EQUAL -1)
        blitzdb_add_script(crash 600 kill ${kill} --kills 60)
    elseif(thread_sanitizer_at EQUAL -1)
        blitzdb_add_script(crash 600 kill ${kill} --kills 20)
    else()
        blitzdb_add_script(crash 600 kill ${kill} --kills 10)
    endif()
    blitzdb_add_script(
        crash 300 kill_notices_loss sh ${CMAKE_CURRENT_SOURCE_DIR}/kill_notices_loss.sh
        $<TARGET_FILE:blitzdb-crashtest>)
endif()
