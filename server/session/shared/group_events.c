#include "session/shared/group_events.h"

#include <string.h>

#include "raft/group/group.h"
#include "settings/config_change.h"
#include "settings/config_events.h"

static void apply_latest(struct bzs_server *server) {
    struct bzs_config_change change;
    char letters[BZS_EVENTS_TEXT_SIZE];
    pthread_mutex_lock(&server->change_mutex);
    bzs_events_show(server->forwarding.received_events, letters);
    const struct bzs_slice pair[] = {bzs_slice_of(BZS_EVENTS_SETTING), bzs_slice_of(letters)};
    if (bzs_config_change_begin(&change, server->config, 1, pair) == BZS_CHANGE_OK) {
        bzs_hub_watch_events(&server->hub, change.staged.notify_events != 0);
        bzs_config_change_commit(&change);
    }
    bzs_config_change_end(&change);
    pthread_mutex_unlock(&server->change_mutex);
}

/** A job applies a received change, because CONFIG REWRITE holds `change_mutex` while it writes its file. */
static void apply_received(struct bzs_job *job) {
    struct bzs_server *server = BZS_LINK_OWNER(job, struct bzs_server, forwarding.events_job);
    apply_latest(server);
    bzs_say(server->messages, BZS_NOTICE,
            "a client of another member changed the setting '" BZS_EVENTS_SETTING "'");
}

void bzs_group_events_apply(struct bzs_server *server, int64_t events) {
    server->forwarding.received_events = events; /* A job that is still queued must not undo the change. */
    apply_latest(server);
}

void bzs_group_events_init(struct bzs_server *server) {
    server->forwarding.events_job = (struct bzs_job){.run = apply_received};
}

void bzs_group_events_send(struct bzs_server *server) {
    struct bzs_group_view view;
    char letters[BZS_EVENTS_TEXT_SIZE];
    if (server->group == NULL || !server->config->group.forwards)
        return;
    bzs_events_show(server->config->notify_events, letters);
    bzs_raft_status_view(server->raft_status, &view);
    for (unsigned i = 0; i < view.count; i++)
        if (view.peers[i].id != view.id)
            bzs_group_send_bus(server->group, view.peers[i].address, BZS_BUS_EVENTS, bzs_slice_of(letters));
}

bool bzs_group_events_parse(struct bzs_slice value, int64_t *events_out) {
    char letters[BZS_EVENTS_TEXT_SIZE] = "";
    if (value.size >= sizeof(letters))
        return false;
    if (value.size > 0)
        memcpy(letters, value.data, value.size);
    return strlen(letters) == value.size && bzs_events_parse(letters, events_out);
}

void bzs_group_events_receive(struct bzs_server *server, struct bzs_slice message) {
    int64_t events;
    if (!bzs_group_events_parse(message, &events))
        return;
    server->forwarding.received_events = events;
    (void)bzs_job_pool_submit(&server->jobs, BZS_JOB_COMMAND, &server->forwarding.events_job);
}
