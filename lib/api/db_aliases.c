/** The functions that were renamed after version 0.1.1, under their former names. */
#include <blitzdb/blitzdb.h>

blitzdb_status blitzdb_ask(blitzdb *db, const blitzdb_query *query, blitzdb_row_fn fn, void *user) {
    return blitzdb_query_execute(db, query, fn, user);
}

blitzdb_status blitzdb_section_begin_tentative(blitzdb *db, const blitzdb_section_options *options,
                                               blitzdb_section **section_out) {
    return blitzdb_section_begin_optimistic(db, options, section_out);
}

blitzdb_status blitzdb_section_reach(blitzdb_section *section, const blitzdb_key *keys, size_t count) {
    return blitzdb_section_add_keys(section, keys, count);
}

blitzdb_status blitzdb_section_confirm(blitzdb_section *section) {
    return blitzdb_section_validate(section);
}

blitzdb_status blitzdb_section_abort(blitzdb_section *section) {
    return blitzdb_section_rollback(section);
}

blitzdb_status blitzdb_agreed_lead(blitzdb *db) {
    return blitzdb_consensus_lead(db);
}

blitzdb_status blitzdb_agreed_follow(blitzdb *db) {
    return blitzdb_consensus_follow(db);
}

blitzdb_status blitzdb_agreed_clear(blitzdb *db) {
    return blitzdb_consensus_clear(db);
}

blitzdb_status blitzdb_agreed_propose(blitzdb *db, void *buffer, size_t size, size_t *size_out,
                                      uint64_t *position_out) {
    return blitzdb_consensus_propose(db, buffer, size, size_out, position_out);
}

blitzdb_status blitzdb_agreed_commit(blitzdb *db, uint64_t position) {
    return blitzdb_consensus_commit(db, position);
}

blitzdb_status blitzdb_agreed_snapshot(blitzdb *db, blitzdb_changes_fn fn, void *user, uint64_t *begin_out,
                                       uint64_t *end_out) {
    return blitzdb_consensus_snapshot(db, fn, user, begin_out, end_out);
}

blitzdb_status blitzdb_changes_take_over(blitzdb *db) {
    return blitzdb_replica_promote(db);
}
