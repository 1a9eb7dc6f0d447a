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
    bzt_place_init(&member->place, member->address);
    return found == 5;
}

static void read_group(const char *info, struct bzt_group *group) {
    static const char prefix[] = "group_member";
    *group = (struct bzt_group){.term = bzt_info_number(info, "group_term"),
                                .lag_max_ms = bzt_info_number(info, "group_max_lag_ms"),
                                .missing_founders = bzt_info_number(info, "group_missing_founders"),
                                .is_replica = bzt_info_number(info, "group_replica") != 0,
                                .is_disk_full = bzt_info_number(info, "group_disk_full") != 0,
                                .has_snapshot_failed = bzt_info_number(info, "group_image_failed") != 0};
    if (bzt_info_number(info, "group_disk_slow") != 0)
        group->slow_sync_ms = bzt_info_number(info, "group_sync_ms");
    bzt_info_text(info, "group_state", group->state, sizeof group->state);
    bzt_info_text(info, "group_id", group->id, sizeof group->id);
    bzt_info_text(info, "group_leader", group->leader, sizeof group->leader);
    group->leader[strcspn(group->leader, "@")] = '\0';
    for (struct bzt_info_line line; group->count < BZT_MEMBERS_MAX && bzt_info_next(&info, &line);) {
        struct bzt_member member = {.address = ""};
        if (strncmp(line.name, prefix, sizeof prefix - 1) == 0 && read_member(line.value, &member))
            group->members[group->count++] = member;
    }
}

static void read_places(const char *info, const struct bzt_endpoint *source, struct bzt_group *group) {
    static const char prefix[] = "group_endpoint";
    struct bzt_place place;
    for (struct bzt_info_line line; bzt_info_next(&info, &line);) {
        if (strncmp(line.name, prefix, sizeof prefix - 1) != 0 || !bzt_place_read(line.value, source, &place))
            continue;
        for (unsigned i = 0; i < group->count; i++)
            if (strcmp(group->members[i].address, place.address) == 0)
                group->members[i].place = place;
    }
}

static const struct bzt_place *find_place(const struct bzt_group *group, const char *address) {
    for (unsigned i = 0; i < group->count; i++)
        if (strcmp(group->members[i].address, address) == 0)
            return &group->members[i].place;
    return NULL;
}

static void leave(struct bzt_visit *visit) {
    bzt_client_close(visit->client);
    visit->client = NULL;
}

static bool turn_to_target(struct bzt_visit *visit) {
    leave(visit);
    return bzt_endpoint_turn_to(
        visit->endpoint, visit->goes_direct ? visit->target.direct : visit->target.endpoint, &visit->error);
}

bool bzt_visit_turn_to_place(struct bzt_visit *visit, const struct bzt_place *place) {
    visit->target = *place;
    return turn_to_target(visit);
}

bool bzt_visit_turn_to(struct bzt_visit *visit, const char *address) {
    const struct bzt_place *known = find_place(&visit->group, address);
    if (known != NULL)
        visit->target = *known;
    else
        bzt_place_init(&visit->target, address);
    return turn_to_target(visit);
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

/** Returns true if the member has two different addresses to try. */
static bool has_choice(const struct bzt_place *place) {
    return strcmp(place->endpoint, place->direct) != 0;
}

/**
 * Returns true if the tool runs inside the members' network. That is assumed if it has reached its first
 * member through a Unix socket or the direct address, instead of the announced endpoint.
 */
static bool is_inside(const struct bzt_visit *visit, const char *address) {
    char name[BZT_ENDPOINT_NAME_SIZE];
    const struct bzt_place *place = find_place(&visit->group, address);
    bzt_endpoint_name(visit->endpoint, name);
    return place != NULL && has_choice(place) &&
           (visit->endpoint->socket != NULL || strcmp(name, place->direct) == 0);
}

static bool ask_once(struct bzt_visit *visit) {
    char address[BZT_ENDPOINT_NAME_SIZE];
    struct bzt_reply *reply = bzt_visit_call(visit, (const char *[]){"INFO", "replication", NULL});
    if (reply == NULL)
        return false;
    bzt_info_text(reply->text, "group_address", address, sizeof address);
    bool is_target = !has_choice(&visit->target) || strcmp(address, visit->target.address) == 0;
    if (is_target) {
        read_group(reply->text, &visit->group);
        read_places(reply->text, visit->endpoint, &visit->group);
        if (visit->target.address[0] == '\0')
            visit->goes_direct = is_inside(visit, address);
    } else {
        bzt_error_set(&visit->error, "%s is not the member %s", bzt_client_name(visit->client),
                      visit->target.address);
        leave(visit);
    }
    bzt_reply_destroy(reply);
    return is_target;
}

/**
 * Tries the member's other address. If that fails too, the member is probably down, so the first error is
 * reported and the first address remains the preferred one.
 */
static bool ask_at_other_address(struct bzt_visit *visit) {
    const struct bzt_error first = visit->error;
    visit->goes_direct = !visit->goes_direct;
    if (turn_to_target(visit) && ask_once(visit))
        return true;
    visit->goes_direct = !visit->goes_direct;
    (void)turn_to_target(visit);
    visit->error = first;
    return false;
}

bool bzt_visit_ask(struct bzt_visit *visit) {
    unsigned connect_ms = visit->endpoint->connect_timeout_ms, read_ms = visit->endpoint->read_timeout_ms;
    if (visit->group.count > 1 || has_choice(&visit->target))
        set_timeouts(visit, SILENCE_MS, SILENCE_MS);
    bool has_answer = ask_once(visit) || (has_choice(&visit->target) && ask_at_other_address(visit));
    set_timeouts(visit, connect_ms, read_ms);
    return has_answer;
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
