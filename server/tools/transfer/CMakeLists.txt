# The subcommands of blitzdb-cli that move data. They know the library's public headers, the client, for `check` what
# blitzdb-check prints, for `import --aof` the server's playback.h, and its base/ and rdb/.
add_library(
    blitzdb_transfer STATIC
    # bytes, files, what is said to the user
    failure.c
    byte_buffer.c
    text_encoding.c
    file_in.c
    file_out.c
    tally.c
    transfer_progress.c
    resume_state.c
    # sources and sinks
    entry.c
    entry_commands.c
    library_entry.c
    library_versions.c
    stream_entry.c
    json_entry.c
    json_line.c
    stream_json.c
    dump_writer.c
    dump_reader.c
    export_sink.c
    rdb_export/rdb_sink.c
    rdb_export/seen_keys.c
    json_source.c
    put_mode.c
    database_door.c
    server_reply.c
    server_keyspaces.c
    server_source.c
    server_sink.c
    rdb_source.c
    aof_reader.c
    aof_command.c
    aof_damage.c
    aof_files.c
    aof_source.c
    copy.c
    # the masters of a Redis, and the replication link to each
    replica/servers.c
    replica/cluster_nodes.c
    replica/topology.c
    replica/topology_cluster.c
    replica/topology_sentinel.c
    replica/topology_source.c
    replica/change_watch.c
    replica/spool.c
    replica/psync_parser.c
    replica/rdb_stream.c
    replica/command_stream.c
    replica/receiver.c
    replica/link.c
    # the target of import and restore
    source_stats.c
    target/deployment.c
    target/evictions.c
    target/target_check.c
    target/pipeline.c
    target/routing_sink.c
    target/masters.c
    target/preflight.c
    # --verify
    verify/fingerprint.c
    verify/server_side.c
    verify/directory_side.c
    verify/library_comparison.c
    verify/verify.c
    # --follow
    follow/batch_writer.c
    follow/left_out.c
    follow/list_mirror.c
    follow/full_sync.c
    follow/cross_slot.c
    follow/stream_command.c
    follow/follower.c
    follow/follow.c
    # backups of one point in time
    backup/dump_stream.c
    backup/exact_source.c
    backup/index_restore.c
    # subcommands
    manifest_text.c
    transfer_options.c
    transfer_work.c
    transfer_move.c
    transfer_info.c
    transfer_check.c
    transfer.c)
target_include_directories(blitzdb_transfer PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_transfer
    PUBLIC blitzdb_tools_common blitzdb::blitzdb_static
    PRIVATE blitzdb_check_core blitzdb_server_core blitzdb_warnings blitzdb_hardening)
