#include "bzt_group.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"

enum { WORDS_MAX = 5, SILENCE_MS = 3000 };

static bool read_member(const char *text, struct bzt_member *member) {
    _Static_assert(sizeof member->address == 300 && sizeof member->role == 48, "the widths below");
    int found = sscanf(
        text, "address=%299[^,],role=%47[a-z],position=%" SCNu64 ",lag_bytes=%" SCNu64 ",silent_ms=%" SCNu64,
        member->address, member->role, &member->position, &member->lag_bytes, &member->silent_ms);
    member->address[strcspn(member->address, "@")] = '\0';
    return found == 5;
}

static void read_group(const char *info, struct bzt_group *group) {
    static const char prefix[] = "group_member";
    *group = (struct bzt_group){.term = bzt_info_number(info, "group_term"),
                                .lag_max_ms = bzt_info_number(info, "group_max_lag_ms")};
    bzt_info_text(info, "group_state", group->state, sizeof group->state);
    bzt_info_text(info, "group_id", group->id, sizeof group->id);
    bzt_info_text(info, "group_leader", group->leader, sizeof group->leader);
    group->leader[strcspn(group->leader, "@")] = '\0';
    for (struct bzt_info_line line; group->count < BZT_MEMBERS_MAX && bzt_info_next(&info, &line);)
        if (strncmp(line.name, prefix, sizeof prefix - 1) == 0 &&
            read_member(line.value, &group->members[group->count]))
            group->count++;
}

static void leave(struct bzt_visit *visit) {
    bzt_client_close(visit->client);
    visit->client = NULL;
}

bool bzt_visit_turn_to(struct bzt_visit *visit, const char *address) {
    leave(visit);
    return bzt_endpoint_turn_to(visit->endpoint, address, &visit->error);
}

struct bzt_reply *bzt_visit_call(struct bzt_visit *visit, const char *const words[]) {
    const char *all[WORDS_MAX] = {NULL};
    for (size_t i = 0; i < WORDS_MAX && words[i] != NULL; i++)
        all[i] = words[i];
    if (visit->client == NULL && (visit->client = bzt_client_open(visit->endpoint, &visit->error)) == NULL)
        return NULL;
    struct bzt_reply *reply =
        bzt_client_call(visit->client, &visit->error, all[0], all[1], all[2], all[3], all[4], NULL);
    if (reply == NULL) {
        leave(visit);
        return NULL;
    }
    if (reply->type != BZT_ERROR && bzt_type_has_text(reply->type))
        return reply;
    bzt_error_set(&visit->error, "%s: %s: %s", bzt_client_name(visit->client), all[0],
                  reply->type == BZT_ERROR ? reply->text : "the reply is not text");
    bzt_reply_destroy(reply);
    return NULL;
}

static void set_timeouts(struct bzt_visit *visit, unsigned connect_ms, unsigned read_ms) {
    visit->endpoint->connect_timeout_ms = connect_ms;
    visit->endpoint->read_timeout_ms = read_ms;
    if (visit->client != NULL)
        bzt_client_set_timeout(visit->client, read_ms);
}

bool bzt_visit_ask(struct bzt_visit *visit) {
    unsigned connect_ms = visit->endpoint->connect_timeout_ms, read_ms = visit->endpoint->read_timeout_ms;
    if (visit->group.count > 1)
        set_timeouts(visit, SILENCE_MS, SILENCE_MS);
    struct bzt_reply *reply = bzt_visit_call(visit, (const char *[]){"INFO", "replication", NULL});
    set_timeouts(visit, connect_ms, read_ms);
    if (reply == NULL)
        return false;
    read_group(reply->text, &visit->group);
    bzt_reply_destroy(reply);
    return true;
}

/** Chooses the next server to ask: the leader if one was named, and otherwise each member in turn. */
static bool move_on(struct bzt_visit *visit, bool has_answer, unsigned *turn) {
    const struct bzt_group *group = &visit->group;
    if (has_answer && group->leader[0] != '\0')
        return bzt_visit_turn_to(visit, group->leader);
    return group->count == 0 || bzt_visit_turn_to(visit, group->members[(*turn)++ % group->count].address);
}

bool bzt_visit_leader(struct bzt_visit *visit) {
    const struct bzt_group *group = &visit->group;
    unsigned timeout_ms = visit->endpoint->connect_timeout_ms;
    int64_t end_ms = timeout_ms > 0 ? bzs_clock_ms(CLOCK_MONOTONIC) + timeout_ms : INT64_MAX;
    struct bzt_error reason = {""};
    for (unsigned asked = 0, turn = 0;; asked++) {
        bool has_answer = bzt_visit_ask(visit);
        if (group->state[0] == '\0' || (has_answer && strcmp(group->state, "leader") == 0))
            return has_answer;
        if (!has_answer)
            bzt_error_set(&reason, " (%s)", visit->error.text);
        if (asked > 0 && (bzs_clock_ms(CLOCK_MONOTONIC) >= end_ms || bzt_interrupt_wait(BZT_GROUP_PAUSE_MS)))
            return bzt_error_set(&visit->error,
                                 "no leader was found: a group needs a majority of its members, and a new "
                                 "group needs all of them%s",
                                 reason.text);
        if (!move_on(visit, has_answer, &turn))
            return false;
    }
}
