#include "backup/index_restore.h"

#include <stdio.h>
#include <string.h>

#include <blitzdb/alias.h>
#include <blitzdb/blitzdb.h>

#include "server_reply.h"

static void leave_out(const struct bzs_listed_index *listed, const char *reason, struct bzx_tally *tally) {
    (void)fprintf(stderr, "an index of database %u was not created: %.200s\n", listed->keyspace, reason);
    bzx_tally_skip_index(tally, listed->index.name, bzs_index_list_alias_of(listed) != NULL);
}

/**
 * Sends SELECT and FT._RESTORE for an index. Returns the reply to FT._RESTORE, or the error reply to SELECT.
 * If there is no reply, sets `failure` and returns NULL.
 */
static struct bzt_reply *send_index(struct bzt_client *client, const struct bzs_listed_index *listed,
                                    bool keeps_existing, struct bzx_failure *failure) {
    const struct bzt_slice argv[] = {
        {"FT._RESTORE", 11}, {listed->bytes.data, listed->bytes.size}, {"REPLACE", 7}};
    char number[16];
    (void)snprintf(number, sizeof number, "%u", listed->keyspace);
    if (!bzt_client_append_words(client, "SELECT", number, NULL)) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    struct bzt_reply *selected = bzx_server_read_any(client, failure);
    if (selected == NULL || selected->type == BZT_ERROR)
        return selected;
    bzt_reply_destroy(selected);
    if (bzt_client_append(client, keeps_existing ? 2 : 3, argv))
        return bzx_server_read_any(client, failure);
    (void)bzx_fail_memory(failure);
    return NULL;
}

bool bzx_index_restore_on_server(struct bzx_deployment *deployment, const struct bzs_listed_index *listed,
                                 bool keeps_existing, struct bzx_tally *tally, struct bzx_failure *failure) {
    struct bzt_client *client = bzx_deployment_connect(deployment, 0, failure);
    struct bzt_reply *reply = client != NULL ? send_index(client, listed, keeps_existing, failure) : NULL;
    bzt_client_close(client);
    if (reply == NULL)
        return false;
    if (reply->type != BZT_ERROR)
        tally->indexes += bzs_index_list_alias_of(listed) == NULL;
    else if (strstr(reply->text, "unknown command") != NULL)
        leave_out(listed, "the target is not BlitzDB 0.1.2 or later", tally);
    else if (strcmp(reply->text, "Index already exists") != 0)
        leave_out(listed, reply->text, tally);
    bzt_reply_destroy(reply);
    return true;
}

void bzx_index_restore_in_database(blitzdb *db, const struct bzs_listed_index *listed, bool keeps_existing,
                                   struct bzx_tally *tally) {
    blitzdb_index index = listed->index;
    blitzdb_error error = {0};
    index.flags = keeps_existing ? 0 : BLITZDB_INDEX_REPLACE;
    blitzdb_status status = blitzdb_keyspace(db, listed->keyspace, &db);
    const char *target = bzs_index_list_alias_of(listed);
    if (status == BLITZDB_OK)
        status = target != NULL ? blitzdb_alias_set(db, index.name, target, index.flags)
                                : blitzdb_index_create(db, &index, &error);
    if (status == BLITZDB_OK)
        tally->indexes += bzs_index_list_alias_of(listed) == NULL;
    else if (status != BLITZDB_CONDITION_FAILED)
        leave_out(listed, error.text[0] != '\0' ? error.text : blitzdb_status_text(status), tally);
}
