# Kills the server again and again and looks for what it had acknowledged. It knows the protocol only.
blitzdb_add_tool(blitzdb-crashtest crashtest.c blitzdb_tools_common Threads::Threads)
target_sources(
    blitzdb-crashtest
    PRIVATE crashtest_campaign.c
            crashtest_collection.c
    crashtest_folder.c
            crashtest_ledger.c
            crashtest_process.c
            crashtest_value.c
            crashtest_verify.c
            crashtest_wire.c
            crashtest_writer.c)
target_include_directories(blitzdb-crashtest PRIVATE ${version_folder})
add_dependencies(blitzdb-crashtest blitzdb-server)
