# Groups in one thread, with simulated time, network and disks; world.h is the place to begin.
add_library(blitzdb_simulation OBJECT world.c disk.c history.c data.c machine_env.c gaps.c machine.c network.c client.c fate.c)
target_include_directories(blitzdb_simulation PUBLIC .)
target_link_libraries(blitzdb_simulation PUBLIC blitzdb_consensus blitzdb_test_support PRIVATE blitzdb_warnings)
foreach(name IN ITEMS blitzdb_agreed_lead blitzdb_agreed_follow blitzdb_agreed_clear blitzdb_agreed_snapshot
                      blitzdb_changes_apply bzs_journal_restart)
    target_link_options(blitzdb_simulation INTERFACE -Wl,--wrap=${name})
endforeach()

add_executable(simulate simulate.c)
target_link_libraries(simulate PRIVATE blitzdb_simulation blitzdb_warnings)
