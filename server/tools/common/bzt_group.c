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
    bzt_addresses_init(&member->addresses, member->address);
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

static void read_addresses(const char *info, const struct bzt_endpoint *source, struct bzt_group *group) {
    static const char prefix[] = "group_endpoint";
    struct bzt_addresses addresses;
    for (struct bzt_info_line line; bzt_info_next(&info, &line);) {
        if (strncmp(line.name, prefix, sizeof prefix - 1) != 0 ||
            !bzt_addresses_read(line.value, source, &addresses))
            continue;
        for (unsigned i = 0; i < group->count; i++)
            if (strcmp(group->members[i].address, addresses.address) == 0)
                group->members[i].addresses = addresses;
    }
}

static const struct bzt_addresses *find_addresses(const struct bzt_group *group, const char *address) {
    for (unsigned i = 0; i < group->count; i++)
        if (strcmp(group->members[i].address, address) == 0)
            return &group->members[i].addresses;
    return NULL;
}

static void disconnect(struct bzt_group_client *self) {
    bzt_client_close(self->client);
    self->client = NULL;
}

static bool select_target(struct bzt_group_client *self) {
    disconnect(self);
    return bzt_endpoint_turn_to(
        self->endpoint, self->goes_direct ? self->target.direct : self->target.endpoint, &self->error);
}

bool bzt_group_client_select(struct bzt_group_client *self, const struct bzt_addresses *addresses) {
    self->target = *addresses;
    return select_target(self);
}

bool bzt_group_client_select_member(struct bzt_group_client *self, const char *address) {
    const struct bzt_addresses *known = find_addresses(&self->group, address);
    if (known != NULL)
        self->target = *known;
    else
        bzt_addresses_init(&self->target, address);
    return select_target(self);
}

struct bzt_reply *bzt_group_client_call(struct bzt_group_client *self, const char *const words[]) {
    const char *all[WORDS_MAX] = {NULL};
    for (size_t i = 0; i < WORDS_MAX && words[i] != NULL; i++)
        all[i] = words[i];
    if (self->client == NULL && (self->client = bzt_client_open(self->endpoint, &self->error)) == NULL)
        return NULL;
    struct bzt_reply *reply =
        bzt_client_call(self->client, &self->error, all[0], all[1], all[2], all[3], all[4], NULL);
    if (reply == NULL) {
        disconnect(self);
        return NULL;
    }
    if (reply->type != BZT_ERROR && bzt_type_has_text(reply->type))
        return reply;
    bzt_error_set(&self->error, "%s: %s: %s", bzt_client_name(self->client), all[0],
                  reply->type == BZT_ERROR ? reply->text : "the reply is not text");
    bzt_reply_destroy(reply);
    return NULL;
}

static void set_timeouts(struct bzt_group_client *self, unsigned connect_ms, unsigned read_ms) {
    self->endpoint->connect_timeout_ms = connect_ms;
    self->endpoint->read_timeout_ms = read_ms;
    if (self->client != NULL)
        bzt_client_set_timeout(self->client, read_ms);
}

/** Returns true if the member has two different addresses to try. */
static bool has_two_addresses(const struct bzt_addresses *addresses) {
    return strcmp(addresses->endpoint, addresses->direct) != 0;
}

/**
 * Returns true if the tool runs inside the members' network. That is assumed if it has reached its first
 * member through a Unix socket or the direct address, instead of the announced endpoint.
 */
static bool is_inside(const struct bzt_group_client *self, const char *address) {
    char name[BZT_ENDPOINT_NAME_SIZE];
    const struct bzt_addresses *addresses = find_addresses(&self->group, address);
    bzt_endpoint_name(self->endpoint, name);
    return addresses != NULL && has_two_addresses(addresses) &&
           (self->endpoint->socket != NULL || strcmp(name, addresses->direct) == 0);
}

static bool ask_once(struct bzt_group_client *self) {
    char address[BZT_ENDPOINT_NAME_SIZE];
    struct bzt_reply *reply = bzt_group_client_call(self, (const char *[]){"INFO", "replication", NULL});
    if (reply == NULL)
        return false;
    bzt_info_text(reply->text, "group_address", address, sizeof address);
    bool is_target = !has_two_addresses(&self->target) || strcmp(address, self->target.address) == 0;
    if (is_target) {
        read_group(reply->text, &self->group);
        read_addresses(reply->text, self->endpoint, &self->group);
        if (self->target.address[0] == '\0')
            self->goes_direct = is_inside(self, address);
    } else {
        bzt_error_set(&self->error, "%s is not the member %s", bzt_client_name(self->client),
                      self->target.address);
        disconnect(self);
    }
    bzt_reply_destroy(reply);
    return is_target;
}

/**
 * Tries the member's other address. If that fails too, the member is probably down, so the first error is
 * reported and the first address remains the preferred one.
 */
static bool ask_at_other_address(struct bzt_group_client *self) {
    const struct bzt_error first = self->error;
    self->goes_direct = !self->goes_direct;
    if (select_target(self) && ask_once(self))
        return true;
    self->goes_direct = !self->goes_direct;
    (void)select_target(self);
    self->error = first;
    return false;
}

bool bzt_group_client_refresh(struct bzt_group_client *self) {
    unsigned connect_ms = self->endpoint->connect_timeout_ms, read_ms = self->endpoint->read_timeout_ms;
    if (self->group.count > 1 || has_two_addresses(&self->target))
        set_timeouts(self, SILENCE_MS, SILENCE_MS);
    bool has_answer = ask_once(self) || (has_two_addresses(&self->target) && ask_at_other_address(self));
    set_timeouts(self, connect_ms, read_ms);
    return has_answer;
}

/** Chooses the next server to ask: the leader if one was named, and otherwise each member in turn. */
static bool select_next_member(struct bzt_group_client *self, bool has_answer, unsigned *turn) {
    const struct bzt_group *group = &self->group;
    if (has_answer && group->leader[0] != '\0')
        return bzt_group_client_select_member(self, group->leader);
    return group->count == 0 ||
           bzt_group_client_select_member(self, group->members[(*turn)++ % group->count].address);
}

bool bzt_group_client_find_leader(struct bzt_group_client *self) {
    const struct bzt_group *group = &self->group;
    unsigned timeout_ms = self->endpoint->connect_timeout_ms;
    int64_t end_ms = timeout_ms > 0 ? bzs_clock_ms(CLOCK_MONOTONIC) + timeout_ms : INT64_MAX;
    struct bzt_error reason = {""};
    for (unsigned asked = 0, turn = 0;; asked++) {
        bool has_answer = bzt_group_client_refresh(self);
        if (group->state[0] == '\0' || (has_answer && strcmp(group->state, "leader") == 0))
            return has_answer;
        if (!has_answer)
            bzt_error_set(&reason, " (%s)", self->error.text);
        if (asked > 0 && (bzs_clock_ms(CLOCK_MONOTONIC) >= end_ms || bzt_interrupt_wait(BZT_GROUP_PAUSE_MS)))
            return bzt_error_set(&self->error,
                                 "no leader was found: a group needs a majority of its members, and a new "
                                 "group needs all of them%s",
                                 reason.text);
        if (!select_next_member(self, has_answer, &turn))
            return false;
    }
}
