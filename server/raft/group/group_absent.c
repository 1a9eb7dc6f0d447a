/**
 * @file
 * @brief Replaces group.c in programs that are built without libraft. No group can start there, so the other
 * functions are never called.
 */
#include <stdio.h>

#include "raft/group/group.h"

bool bzs_group_recover(struct bzs_config *config, struct bzs_messages *messages, blitzdb_error *error) {
    (void)config, (void)messages;
    error->status = BLITZDB_INVALID;
    snprintf(error->text, sizeof(error->text),
             "only a blitzdb-server that is built with libraft can join a Raft group");
    return false;
}

struct bzs_group_thread *bzs_group_start(const struct bzs_group_context *context, blitzdb *db,
                                         blitzdb_error *error) {
    (void)db;
    bzs_group_recover(context->config, context->messages, error);
    return NULL;
}

void bzs_group_stop(struct bzs_group_thread *group) {
    (void)group;
}

const char *bzs_group_address(const struct bzs_group_thread *group) {
    (void)group;
    return "";
}

void bzs_group_propose(struct bzs_group_thread *group, unsigned clients) {
    (void)clients;
    (void)group;
}

void bzs_group_await_applied(struct bzs_group_thread *group, uint64_t position) {
    (void)group, (void)position;
}

void bzs_group_history(const struct bzs_group_thread *group, int64_t *since_ms_out, uint64_t *bytes_out) {
    (void)group;
    *since_ms_out = 0;
    *bytes_out = 0;
}

void bzs_group_save(struct bzs_group_thread *group) {
    (void)group;
}

const char *bzs_group_admin_request(struct bzs_group_thread *group, enum bzs_admin_op op,
                                    const char *address) {
    (void)group, (void)op, (void)address;
    return "there is no group";
}

void bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                        struct bzs_slice message) {
    (void)group, (void)address, (void)kind, (void)message;
}
