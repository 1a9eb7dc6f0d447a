#include "server_keyspaces.h"

#include <stdio.h>

#include "bzt_info.h"
#include "server_reply.h"

static void read_line(struct bzx_server_keyspaces *keyspaces, const struct bzt_info_line *line) {
    struct bzx_keyspace found;
    if (bzt_info_is(line, "run_id"))
        (void)sscanf(line->value, "%63[0-9a-zA-Z]", keyspaces->run_id);
    else if (bzt_info_keyspace(line, &found.number, &found.keys) && found.keys > 0 &&
             keyspaces->count < BZX_KEYSPACES_MAX) {
        keyspaces->list[keyspaces->count++] = found;
        keyspaces->keys += found.keys;
    }
}

void bzx_server_keyspaces_parse(struct bzx_server_keyspaces *keyspaces, const char *info) {
    struct bzt_info_line line;
    *keyspaces = (struct bzx_server_keyspaces){.run_id = "-"};
    while (bzt_info_next(&info, &line))
        read_line(keyspaces, &line);
}

static bool ask_cluster(struct bzx_server_keyspaces *keyspaces, struct bzt_client *client, uint64_t members,
                        struct bzx_failure *failure) {
    if (!bzt_client_append_words(client, "CLUSTER", "INFO", NULL))
        return bzx_fail_memory(failure);
    struct bzt_reply *reply = bzx_server_read(client, "CLUSTER INFO", failure);
    if (reply == NULL)
        return false;
    const char *info = bzt_type_has_text(reply->type) ? reply->text : "";
    keyspaces->is_shard =
        bzt_info_number(info, "cluster_known_nodes") > members || bzt_info_number(info, "cluster_size") > 1;
    bzt_reply_destroy(reply);
    return true;
}

bool bzx_server_keyspaces_ask(struct bzx_server_keyspaces *keyspaces, struct bzt_client *client,
                              struct bzx_failure *failure) {
    if (!bzt_client_append_words(client, "INFO", NULL))
        return bzx_fail_memory(failure);
    struct bzt_reply *reply = bzx_server_read(client, "INFO", failure);
    if (reply == NULL)
        return false;
    bool has_text = reply->type == BZT_BULK || reply->type == BZT_VERBATIM;
    bzx_server_keyspaces_parse(keyspaces, has_text ? reply->text : "");
    uint64_t members = has_text ? bzt_info_number(reply->text, "group_members") : 0;
    bzt_reply_destroy(reply);
    return members == 0 || ask_cluster(keyspaces, client, members, failure);
}
