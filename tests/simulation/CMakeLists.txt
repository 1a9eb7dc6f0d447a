# The simulation runs Raft groups in one thread, with simulated time, network and disks. Start reading at world.h.
add_library(
    blitzdb_simulation OBJECT
    world.c disk.c history.c data.c machine_env.c interleave.c invariants.c machine.c network.c client.c nemesis.c
    single.c)
target_include_directories(blitzdb_simulation PUBLIC .)
target_link_libraries(blitzdb_simulation PUBLIC blitzdb_consensus blitzdb_test_support PRIVATE blitzdb_warnings)
set(wrapped blitzdb_consensus_lead blitzdb_consensus_follow blitzdb_consensus_clear blitzdb_consensus_snapshot blitzdb_changes_apply
         blitzdb_format_limit blitzdb_stats bzd_pace_step bzs_raft_log_reset)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
target_link_options(blitzdb_simulation INTERFACE ${wrapped})

set(runs 2000)
if(NOT sanitizer_at EQUAL -1)
    set(runs 200)
endif()
blitzdb_add_program(crash 900 simulate --seed 1 --runs ${runs})
foreach(name IN ITEMS scenarios slow_members slow_networks role_scenarios)
    blitzdb_add_program(crash 300 ${name})
    target_link_libraries(${name} PRIVATE blitzdb_simulation)
endforeach()
# The log of users is in a library, so that mistakes.py can replace it.
add_library(blitzdb_simulated_users STATIC users.c ${PROJECT_SOURCE_DIR}/server/acl/user_log.c)
target_link_libraries(blitzdb_simulated_users PRIVATE blitzdb_consensus blitzdb_test_support blitzdb_warnings)
target_link_libraries(simulate PRIVATE blitzdb_simulation blitzdb_simulated_users)

if(CMAKE_CROSSCOMPILING OR NOT BLITZDB_PYTHON OR CMAKE_C_FLAGS MATCHES "-fsanitize=|--coverage")
    return()
endif()
blitzdb_add_script(crash 300 simulate_campaign sh ${CMAKE_CURRENT_SOURCE_DIR}/campaign.sh $<TARGET_FILE:simulate> 60 20 1)

# mistakes.py uses this recipe to build the program with one source replaced: a name, followed by the command.
set(recipe
    $<TARGET_FILE:simulate> ${CMAKE_C_COMPILER} -D_GNU_SOURCE -I${PROJECT_SOURCE_DIR}/lib
    "-I$<JOIN:$<TARGET_PROPERTY:blitzdb_consensus,INCLUDE_DIRECTORIES>,$<SEMICOLON>-I>" ${wrapped} $<TARGET_OBJECTS:simulate>
    $<TARGET_OBJECTS:blitzdb_simulation> $<TARGET_FILE:blitzdb_simulated_users> $<TARGET_FILE:blitzdb_consensus>
    $<TARGET_FILE:blitzdb_raft_storage> $<TARGET_FILE:blitzdb_server_base>
    $<TARGET_FILE:blitzdb_test_support> $<TARGET_FILE:blitzdb_static> ${BLITZDB_RAFT} -pthread)
file(GENERATE OUTPUT recipe.txt CONTENT "${recipe}")
blitzdb_add_script(crash 900 simulate_mistakes ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/mistakes.py ${PROJECT_BINARY_DIR})
